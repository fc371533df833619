package explore_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/explore"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/result"
)

// A step number that is read back from the text of a duration is lost from 1,000 on, which prints as 1µs.
func TestALateViolationNamesItsStep(t *testing.T) {
	var searches strings.Builder
	for i := range 100 {
		fmt.Fprintf(&searches, "{search: w%d, group: other}, ", i)
	}
	f := parse(t, `
switches: {missing_counters: default_group}
groups: {other: {node_limit: 1}}
explore:
  node: m1
  actors:
    update: [`+searches.String()+`{put_group: late, node_limit: 1}]
    first: [{search: first, group: late, hold: true}]
    second: [{search: second, group: late}]
`)
	r := run(t, f, explore.Options{Schedule: schedule(t, "update×1002 applier×2 first×6 second×7 applier×5")})
	c := r.Checks[slices.IndexFunc(r.Checks, func(c result.Check) bool { return c.Name == "rejection_attribution" })]
	require.Equal(t, 1015, c.Step)
	require.Zero(t, c.At)
	require.Contains(t, c.Message, "in step 1015")
}

func TestStepOfAPutGroupNamesItsGroup(t *testing.T) {
	f := parse(t, "explore: {node: m1, actors: {update: [{put_group: night jobs, node_limit: 1}, {search: s}]}}")
	steps := run(t, f, explore.Options{}).Exploration.Outcomes[0].Steps
	i := slices.IndexFunc(steps, func(s result.Step) bool { return s.Kind == history.WriteBegin })
	require.Equal(t, "night jobs", steps[i].Group)
}
