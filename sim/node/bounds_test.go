package node_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/gossip"
	"github.com/wlmsim/wlmsim/coordinator/rest"
	"github.com/wlmsim/wlmsim/sim/node"
	"github.com/wlmsim/wlmsim/wlm"
)

// sized is the body of a search that has so many bytes.
func sized(bytes int) string {
	const head, tail = `{"query":{"match":{"a":"`, `"}}}`
	return head + strings.Repeat("a", bytes-len(head)-len(tail)) + tail
}

// The requests for its shards are small: five of its size would not fit into the queue to a node.
func TestTheLargestQueryIsSearchedOnEveryNode(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	smallMessages := func(c *node.Config) { c.Gossip.Bounds = gossip.Bounds{MessageBytes: 10_000} }
	inSurface(t, "m1 d1 d2", wlm.Profile310, 9, smallMessages, func(s *surface) {
		require.Zero(t, s.page(t, s.do("m1", http.MethodPost, "/logs/_search", sized(rest.MaxBody))).Shards.Failed)
	})
}
