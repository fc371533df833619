//go:build !linux

package recording

import "net"

// isClosed cannot tell on this system, so only a request's context shows that its client has left.
func isClosed(*net.TCPConn) bool { return false }
