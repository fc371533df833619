package simtest_test

import (
	"testing"

	"github.com/wlmsim/wlmsim/sim/simtest"
)

func TestExplorationObservesThatNoUpdateIsLost(t *testing.T) {
	simtest.Explore(t, simtest.Exploration{FailOnWarning: true, Preemptions: new(1), Failures: t.TempDir(), Scenario: `
groups: {g: {node_limit: 1}}
explore:
  node: m1
  actors:
    raise: [{put_group: g, node_limit: 5}]
    split: [{put_group: g, by: username}]
  observe:
    limit: state.m1.groups.g.node_limit
    by: state.m1.groups.g.by
expect:
  - limit == 5 and by == "username"
`})
}
