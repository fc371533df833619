package explore_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/explore"
)

func TestBoundOnAnObservedGaugeIsInconclusive(t *testing.T) {
	const file = `
groups: {g: {node_limit: 2}}
explore:
  node: m1
  actors: {a: [{search: a, group: g}], b: [{search: b, group: g}]}
  observe:
    held: permits.m1.g.held
    free: 2 - permits.m1.g.held
    over: permits.m1.g.held > state.m1.groups.g.node_limit
    peak: permits.m1.g.peak
expect:
  - `
	for _, row := range []struct {
		expectation string
		want        check.Verdict
	}{
		{"never: held > 1", check.Inconclusive},
		{"held <= 1", check.Inconclusive},
		{"sometimes: held <= 1", check.Inconclusive},
		{"never: over", check.Inconclusive},
		{"never: 3 - free > 1", check.Passed},
		{"never: held > 0", check.Passed},
		{"free == 2", check.Passed},
		{"peak <= 2 and held == 0", check.Passed},
	} {
		t.Run(row.expectation, func(t *testing.T) {
			require.Equal(t, row.want, run(t, parse(t, file+row.expectation), explore.Options{Schedules: 5}).Verdict)
		})
	}
}
