package explore_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/explore"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

func TestProgressCountsSchedulesAndEachSearchListsEveryLimitItMet(t *testing.T) {
	f, err := scenario.Parse("race.yaml", []byte(`groups: {g: {node_limit: 1}}
explore:
  node: m1
  preemptions: 0
  actors:
    update: [{put_group: g, node_limit: 2}]
    client: [{search: s, group: g}]`))
	require.NoError(t, err)
	calls := 0
	r, err := explore.Run(f, explore.Options{Progress: func(schedules int) {
		calls++
		require.Equal(t, calls, schedules)
	}})
	require.NoError(t, err)
	require.Equal(t, r.Exploration.Schedules, calls)

	var met []string
	for _, m := range r.Exploration.Searches[0].Met {
		met = append(met, m.Description)
	}
	require.Equal(t, []string{"g: 1 per node", "g: 2 per node"}, met)
}
