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

// bodyOfSize returns a search body of exactly the given size.
func bodyOfSize(bytes int) string {
	const head, tail = `{"query":{"match":{"a":"`, `"}}}`
	return head + strings.Repeat("a", bytes-len(head)-len(tail)) + tail
}

// Shard requests must stay small however large the query is. Five requests of this query's size would
// not fit into the send queue for a node.
func TestMaximumSizeQuerySucceedsOnEveryShard(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	smallMessages := func(c *node.Config) { c.Gossip.Bounds = gossip.Bounds{MessageBytes: 10_000} }
	withHTTPCluster(t, "m1 d1 d2", wlm.Profile310, 9, smallMessages, func(hc *httpCluster) {
		require.Zero(t, hc.requirePage(t, hc.send("m1", http.MethodPost, "/logs/_search", bodyOfSize(rest.MaxBody))).Shards.Failed)
	})
}
