package live

import "syscall"

// tcpUserTimeout is the option TCP_USER_TIMEOUT, which package syscall lacks on some architectures.
const tcpUserTimeout = 0x12

// limitRetransmission makes the kernel close a socket whose data has not been acknowledged for
// [unacknowledgedTimeout].
func limitRetransmission(_, _ string, socket syscall.RawConn) error {
	return socket.Control(func(fd uintptr) {
		timeoutMillis := int(unacknowledgedTimeout.Milliseconds())
		// An emulated kernel may lack the option. The connection works without it.
		_ = syscall.SetsockoptInt(int(fd), syscall.IPPROTO_TCP, tcpUserTimeout, timeoutMillis)
	})
}
