package live

import (
	"context"
	"net"
	"time"
)

// unacknowledgedTimeout is how long a connection to another node lasts if that node's kernel
// acknowledges nothing. It applies only on Linux, and only if faults are not allowed, since a
// [livenet.Host] dials without it.
//
// Without this timeout, a connection would stay silent for almost a minute after a one-minute
// partition has healed, because TCP doubles its backoff with each retransmission. If the connection
// is closed instead, the next message opens a new one.
//
// The value is a little below the time after which OpenSearch's failure detection removes a node.
// So both ends have given up their connections by the time of the removal, even the end that has
// not heard of it. A paused node keeps its connections while their buffers have room, since its
// kernel still acknowledges data.
const unacknowledgedTimeout = 30 * time.Second

// dialTCP opens a connection for gossip, raft or another cluster.
func dialTCP(ctx context.Context, address string) (net.Conn, error) {
	dialer := net.Dialer{Control: limitRetransmission}
	return dialer.DialContext(ctx, "tcp", address)
}
