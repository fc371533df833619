//go:build !linux

package recording

import "net"

// isClosed always returns false, because the check is implemented only for Linux. On other systems, only a
// request's context shows that its client has disconnected.
func isClosed(*net.TCPConn) bool { return false }
