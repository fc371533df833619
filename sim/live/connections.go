package live

import (
	"net"

	"golang.org/x/net/netutil"
)

// maxPortConnections bounds the connections to a raft, gossip or control port. It allows five for
// each of [MaxNodes]. One to raft takes 256 KiB before its peer has authenticated.
const maxPortConnections = 512

// limitConnections makes further connections wait until one is closed.
func limitConnections(l net.Listener) net.Listener {
	return netutil.LimitListener(l, maxPortConnections)
}
