package node_test

import (
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/node"
)

func TestPanicInOneShardRequestFailsOnlyItsShard(t *testing.T) {
	type passage struct {
		from, to string
		node.Passage
	}
	for name, at := range map[string]passage{
		"the request":  {"m1", "d1", node.Sent},
		"the response": {"d1", "m1", node.Received},
	} {
		t.Run(name, func(t *testing.T) {
			var armed atomic.Bool
			logged := make(chan string, 1)
			withCluster(t, "m1 d1 d2", func(c *node.Config) {
				c.Log = check.PanicLog(nil, func(what string) { logged <- what })
				c.OnMessage = func(m node.Message, p node.Passage) {
					if at == (passage{m.From, m.To, p}) && armed.Swap(false) {
						panic("injected")
					}
				}
			}, func(tc *testCluster) {
				tc.createLogsIndex(2)
				group := tc.createGroup("m1", "g", cluster.ByGroup, 1)
				armed.Store(true)
				for _, failed := range []int{1, 0} {
					got := tc.search(tc.t.Context(), "m1", "a", group, 0)
					require.NoError(tc.t, got.err)
					require.Equal(tc.t, failed, got.response.Shards.Failed)
					require.Equal(tc.t, 2-failed, got.response.Shards.Successful)
					tc.requireNoPermitsHeld()
				}
				require.Len(tc.t, logged, 1)
				require.Contains(tc.t, <-logged, "injected")
			})
		})
	}
}
