//go:build !linux

package live

import "syscall"

// limitRetransmission leaves it to the system when to give up a connection.
func limitRetransmission(string, string, syscall.RawConn) error { return nil }
