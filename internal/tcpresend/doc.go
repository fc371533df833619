// Package tcpresend says for how long Linux resends the bytes of a closed TCP socket. Everything that imitates a
// partition follows this one rule:
//
//	if senderHasClosed && time.Since(firstUnacknowledgedWrite) > tcpresend.AfterClose {
//		return // The partition has healed too late, and the bytes are lost.
//	}
//
// `make real-tcp` measures the rule with real sockets, and sim/netsim/testdata/linux-tcp.jsonl has the results.
package tcpresend

import "time"

// AfterClose is how long a partition may hold up the bytes of a socket that is closed during it. If the partition
// heals within this time, all bytes still arrive, and otherwise none do. The time counts from the oldest write that
// is not acknowledged, and not from the close. The end of the socket's process counts as a close.
//
// Linux doubles its wait before each retransmission. It sends one about 53 s after the write, and gives up a closed
// socket instead of sending the next. An open socket keeps trying for about 15 minutes.
const AfterClose = 53 * time.Second
