package world_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/result"
)

// The coordinator gives up on d1, which never learns of that and finishes its work.
func TestOrphanedShardSearchIsNoLeak(t *testing.T) {
	testenv.Slow(t)
	for _, c := range []struct{ name, steps string }{
		{"long", "{at: 1s, search: s, takes: 3m}"},
		{"with a scroll", "{at: 1s, search: s, takes: 2m, scroll: 30s}"},
		{"queued", "{at: 1s, search: s, takes: 3s, every: 1ms, times: 70}"},
		{"delayed", "{at: 1s, delay: datanode.context_used, node: d1, by: 3m, for: 1s}, {at: 1s, search: s, scroll: 1s}"},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := run(t, `
generated: true
cluster: {managers: 1, data: 1, coordinators: 1, workers: 1, failure_detection: opensearch}
steps: [`+c.steps+`, {at: 2s, link: [d1, rest], loss: 1, for: 50s}]`)
			holds(t, r)
			require.Contains(t, r.Checks, result.Check{Name: "idle gauges", Verdict: check.Passed})
		})
	}
}
