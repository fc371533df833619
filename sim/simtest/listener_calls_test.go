package simtest_test

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/applier"
	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/simtest"
)

// The manual lists this among the differences from OpenSearch.
func TestWhichCrashesReachAnotherNodesListener(t *testing.T) {
	testenv.Slow(t)
	rows := []struct {
		name, limit, crash string
		called             bool
	}{
		{"kill and restart", "node_limit: 1", "d2", false},
		{"election", "node_limit: 1", "leader", false},
		{"lost disk", "node_limit: 1", "d2, disk: lost", true},
		{"shared limit", "shared_limit: 1", "d2", true},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			var calls atomic.Int64
			o := simtest.Options{Scenario: "cluster: {data: 2, failure_detection: opensearch}\ngroups: {g: {" + row.limit + "}}"}
			o.Plugin = func(_ context.Context, node string) simtest.Plugin {
				count := func(_, _ *cluster.State) error {
					if node == "d1" {
						calls.Add(1)
					}
					return nil
				}
				return simtest.Plugin{Listeners: []applier.Listener{{Name: "count", Change: count}}}
			}

			simtest.Run(t, o, func(c *simtest.Cluster) {
				before := calls.Load()
				c.Begin("crash: " + row.crash + ", for: 10s")
				time.Sleep(30 * time.Second)
				require.Equal(t, row.called, calls.Load() > before)
			})
		})
	}
}
