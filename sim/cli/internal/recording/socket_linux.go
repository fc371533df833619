package recording

import (
	"net"

	"golang.org/x/sys/unix"
)

// isClosed reports whether either end has closed a connection, even if some of its data is still unread.
func isClosed(conn *net.TCPConn) (closed bool) {
	raw, err := conn.SyscallConn()
	if err != nil {
		return true
	}
	err = raw.Control(func(fd uintptr) {
		ready, _ := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLRDHUP}}, 0) // After an error, ready is -1.
		closed = ready > 0
	})
	return closed || err != nil
}
