package world_test

import (
	"fmt"
	"testing"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// A restart waits for the goroutines of the crashed node, so none of them may sleep on.
func TestCrashEndsInjectedDelays(t *testing.T) {
	steps := []probe.Step{scenario.DiskWrites, scenario.ShardSearches}
	for _, step := range append(steps, testenv.Sample(probe.Steps())...) {
		t.Run(string(step), func(t *testing.T) {
			holds(t, run(t, fmt.Sprintf(`
cluster: {managers: 1, data: 1}
groups: {g: {node_limit: 1, shared_limit: 1}}
steps:
  - {at: 1s, delay: %s, node: all, by: 1m, for: 1s}
  - {at: 1s, search: slow, group: g, scroll: 1s, every: 1ms, times: 3, expect: took < 3s}
  - {at: 1s, put_group: other, expect: took < 3s}
  - {at: 3s, crash: all, for: 1s}
  - {at: 15s, search: later, expect: [200, shards.failed == 0]}
`, step)))
		})
	}
}

func TestLeaveEndsInjectedDelays(t *testing.T) {
	holds(t, run(t, `
cluster: {managers: 1, data: 1, coordinators: 1}
steps:
  - {at: 1s, delay: coordinator.merge, node: c1, by: 1m, for: 1s}
  - {at: 1s, search: slow}
  - {at: 3s, leave: c1, for: 2s}
  - {at: 15s, search: later, expect: 200}
`))
}
