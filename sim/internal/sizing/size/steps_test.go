package size_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/sizing/size"
)

const (
	stepsLoad  = "load: {web: {via: m1, index: logs, burst: 4, from: 6s}}\n"
	laterGroup = stepsLoad + `steps: [{at: 0s, put_group: g, node_limit: 2}, {at: 1s, put_rule: r, group: g, indices: [logs]}]`
	laterRule  = stepsLoad + `groups: {g: {node_limit: 2}}
steps: [{at: 0s, put_rule: r, group: g, indices: [logs]}]`
	laterLimit = stepsLoad + `groups: {g: {}}
rules: {r: {group: g, indices: [logs]}}
steps: [{at: 0s, put_group: g, node_limit: 2}]`
)

func TestSummarySaysWhyTheFileThrottlesNothing(t *testing.T) {
	rows := []struct {
		name, file  string
		goals       []string
		wantSummary string
	}{
		{"group", laterGroup, []string{"web.throttled < 1%"}, `group "g" of step 1 does not exist`},
		{"rule", laterRule, nil, `rule "r" of step 1 does not exist`},
		{"limit", laterLimit, nil, `"as in the file" is for the limits that the file starts with. The file's steps were not simulated`},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			s := answer(t, writeFile(t, row.file), size.Options{Goals: row.goals, Runs: 1}).Sizing
			require.Contains(t, strings.Join(s.Answer[:s.Summary], "\n"), row.wantSummary)
		})
	}

	s := answer(t, writeFile(t, laterLimit), goal("web.throttled < 1%")).Sizing
	require.Nil(t, s.Recommended, "the step's limit of 2 throttles half of the burst, whatever the initial limit")
	require.Contains(t, s.Answer, `In the full runs, step 1 replaces the limit of group "g" with its own.`)
}

func TestErrorSaysWhatOnlyAStepCreates(t *testing.T) {
	rows := []struct {
		name, file string
		options    size.Options
		want       string
	}{
		{"goal on the group", laterGroup, goal("g.throttled < 1%"), `group "g" of step 1 does not exist`},
		{"limit of the group", laterGroup, goal("web.throttled < 1%", oneOrNine), `group "g" of step 1 does not exist`},
		{"no search reaches the group", laterRule, goal("web.throttled < 1%"), `rule "r" of step 1 does not exist`},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			_, err := size.Read(writeFile(t, row.file), row.options)
			require.ErrorContains(t, err, row.want)
			require.NotContains(t, err.Error(), "set steps.")
		})
	}
}

func TestUnrelatedErrorDoesNotMentionSteps(t *testing.T) {
	for _, o := range []size.Options{
		goal("wbe.throttled < 1%"),
		goal("web.throtled < 1%"),
		goal("web.throttled < 1%", "cluster.ndoes=3"),
	} {
		_, err := size.Read(writeFile(t, laterGroup), o)
		require.Error(t, err)
		require.NotContains(t, err.Error(), "without the steps")
	}
}
