//go:build !linux

package live

import "syscall"

// limitRetransmission does nothing on this system, whose own defaults decide when to give up a
// connection.
func limitRetransmission(string, string, syscall.RawConn) error { return nil }
