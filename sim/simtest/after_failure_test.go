package simtest

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/explore"
)

// The first schedule decides each expectation, and the limit is lowered so that the test is quick.
func TestOnlyWhatFailsTheTestEndsAnExploration(t *testing.T) {
	const (
		node    = "explore: {node: m1, actors: {one: [{search: one}], two: [{search: two}]}}\n"
		cluster = "cluster: {managers: 1, data: 1}\nexplore: {actors: {one: [{search: one}]}}\n"
		limit   = 3
		budget  = 6
	)
	rows := []struct {
		name, scenario string
		failOnExpected bool
		want           int
	}{
		{"a failure", node + "expect: [never: one == 200]", false, 1 + limit},
		{"a failure of a whole cluster", cluster + "expect: [never: one == 200]", false, 1 + limit},
		{"an expected failure", node + "expect: [fails: one == 500]", false, budget},
		{"an expected failure that fails the test", node + "expect: [fails: one == 500]", true, 1 + limit},
		{"a missing outcome", node + "expect: [sometimes: one == 500]", true, budget},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			f, err := parseText(row.scenario, nil)
			require.NoError(t, err)
			f = f.Exploration()
			for _, workers := range []int{1, 4} {
				o := explore.Options{Context: t.Context(), Schedules: budget, Workers: workers}
				o, end := stopAfterFailure(f, o, row.failOnExpected)
				end.schedules = limit
				r, err := explore.Run(f, o)
				require.NoError(t, err)
				require.Equal(t, row.want, r.Exploration.Schedules)
			}
		})
	}
}
