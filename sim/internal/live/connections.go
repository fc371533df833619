package live

import (
	"net"
	"slices"
	"sync"

	"golang.org/x/net/netutil"
)

// maxPortConnections bounds the connections to a Raft or control port. On a gossip port, it bounds
// each of three kinds separately: those of members, of other clusters, and of peers that have not
// identified themselves yet. The value allows five connections for each of [MaxNodes] nodes. A
// connection to Raft takes 256 KiB of memory even before its peer has authenticated.
const maxPortConnections = 512

// limitConnections returns a listener that accepts at most [maxPortConnections] concurrent
// connections. Further connections wait until one is closed.
func limitConnections(l net.Listener) net.Listener {
	return netutil.LimitListener(l, maxPortConnections)
}

// connectionBudget bounds one kind of connection to the gossip port, so that no kind can lock
// another out. It allows [maxPortConnections].
type connectionBudget struct {
	mu   sync.Mutex
	open []net.Conn // oldest first
}

// add counts a connection until remove is called. If the budget is used up, add closes the oldest
// connection instead of rejecting the new one. That way, idle connections cannot lock a member out.
// A member whose connection is closed simply dials again.
func (b *connectionBudget) add(conn net.Conn) {
	b.mu.Lock()
	var oldest net.Conn
	if len(b.open) == maxPortConnections {
		oldest = b.open[0]
		b.open = slices.Delete(b.open, 0, 1)
	}
	b.open = append(b.open, conn)
	b.mu.Unlock()
	if oldest != nil {
		_ = oldest.Close() // The goroutine that reads from it gets an error.
	}
}

func (b *connectionBudget) remove(conn net.Conn) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.open = slices.DeleteFunc(b.open, func(other net.Conn) bool { return other == conn })
}
