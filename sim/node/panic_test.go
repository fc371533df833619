package node_test

import (
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/node"
)

func TestPanicAboutOneShardRequestFailsOnlyItsShard(t *testing.T) {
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
			inLab(t, "m1 d1 d2", func(c *node.Config) {
				c.Log = check.PanicLog(nil, func(what string) { logged <- what })
				c.OnMessage = func(m node.Message, p node.Passage) {
					if at == (passage{m.From, m.To, p}) && armed.Swap(false) {
						panic("injected")
					}
				}
			}, func(l *lab) {
				l.index(2)
				group := l.group("m1", "g", cluster.ByGroup, 1)
				armed.Store(true)
				for _, failed := range []int{1, 0} {
					got := l.search(l.t.Context(), "m1", "a", group, 0)
					require.NoError(l.t, got.err)
					require.Equal(l.t, failed, got.response.Shards.Failed)
					require.Equal(l.t, 2-failed, got.response.Shards.Successful)
					l.requireNoPermit()
				}
				require.Len(l.t, logged, 1)
				require.Contains(l.t, <-logged, "injected")
			})
		})
	}
}
