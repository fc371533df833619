package timeline_test

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/internal/goruntime/exact"
	"github.com/wlmsim/wlmsim/sim/explore"
	"github.com/wlmsim/wlmsim/sim/internal/report"
	"github.com/wlmsim/wlmsim/sim/internal/report/page/timeline"
	"github.com/wlmsim/wlmsim/sim/result"
)

// replay explores one schedule of a scenario.
func replay(t *testing.T, text, profile, schedule string) *result.Result {
	t.Helper()
	parsed, err := explore.ParseSchedule(schedule)
	require.NoError(t, err)
	r, err := explore.Run(parse(t, text), explore.Options{Profile: profile, Schedule: parsed})
	require.NoError(t, err)
	return r
}

// describeSchedule returns a line for each row of an exploration's first outcome, and for each note about a lag.
func describeSchedule(r *result.Result) (lines []string) {
	for _, row := range timeline.OfExploration(r)[r.Exploration.Outcomes[0].Schedule].Rows {
		if row.LagNote != "" {
			lines = append(lines, "lag: "+row.LagNote)
		}
		lines = append(lines, describeRow(row.Row))
	}
	return lines
}

const recreation = `groups: {g: {node_limit: 1}}
explore:
  node: m1
  actors:
    admin: [{delete_group: g}, {put_group: g, node_limit: 1}]
    first: [{search: first, group: g, hold: true}]
    second: [{search: second, group: g, hold: true}]
`

const searchesInTheSecondLag = "admin×2 applier×7 admin×2 applier×4 first×7 second×10 applier×3"

func TestScheduleTellsADeletedGroupFromItsSuccessor(t *testing.T) {
	requireLines(t, describeSchedule(replay(t, recreation, "submitted", searchesInTheSecondLag)), []string{
		`^admin deletes group g .* g: counters true, throttled 0, \[\] limit 1 \| g#2: counters false`,
		`^lag: searches read the new state`,
		`^applier deletes the counters of group "g" .* g: counters false.* g#2: counters false`,
		`^lag: searches can see group "g#2"`,
		`^second is over the limit, but is admitted .*g#2: counters false, throttled 0, \[first\] limit 1$`,
		`^applier creates the counters of group "g#2"`,
	}, `is throttled|can see group "g",`)
}

func TestSearchOfTheSetupHoldsItsPermitAndHasItsName(t *testing.T) {
	r := replay(t, `groups: {g: {shared_limit: 1}}
explore:
  node: m1
  before: [{search: holder, group: g, hold: true}]
  actors: {client: [{search: one, group: g}]}
`, "", "client")
	requireLines(t, describeSchedule(r), []string{`^client finds the shared bucket full .*\[holder\] shared limit 1$`, `^holder .*gets 200`}, "")
	require.Regexp(t, `(?s)finds the shared bucket full.*gets 429\s+search "holder": .*gets\s+200`, report.Steps(r))
}

func TestCrashedNodeTakesNoStep(t *testing.T) {
	if !exact.Enabled {
		t.Skip("the schedule of a cluster fits only the deterministic build")
	}
	r := replay(t, small+`groups: {other: {node_limit: 1}}
explore:
  actors:
    update: [{put_group: late, node_limit: 1, via: m1, id: put}, {search: after, via: d2, group: late}]
    crash: [{crash: d1}]
  observe: {put: put.status}
`, "", "update×2 m1>d1.raft d1.applier×3 crash")
	requireLines(t, describeSchedule(r), []string{`^d1 publishes state v1`, `^d1 crashes \| d1 is down`}, `^d1 (creates|finishes)`)
	require.Regexp(t, `└ d1 +d1 crashes`, report.Steps(r))
}

func TestScheduleShowsNoResponseBeforeItIsSent(t *testing.T) {
	if !exact.Enabled {
		t.Skip("the schedule of a cluster fits only the deterministic build")
	}
	r := replay(t, `cluster: {managers: 1, data: 1, indices: {logs: {takes: 0s}}}
explore:
  actors:
    client: [{search: one, via: m1}]
    fault: [{crash: d1}]
  observe: {status: one.status}
`, "", "client×2 m1>d1.gossip client fault")
	want := []string{`reaches d1, which is about to respond`, `d1 crashes`, `gets 500`}
	requireLines(t, describeSchedule(r), want, `gets a response`)
	requireLines(t, []string{report.Steps(r)}, want, `gets a response`)

	// Earlier releases have stored these words, and wlmsim merge prints their results.
	steps := r.Exploration.Outcomes[0].Steps
	steps[slices.IndexFunc(steps, func(s result.Step) bool { return s.Kind == string(probe.DataNodeAnswer) })].Words = "gets a response from d1"
	requireLines(t, []string{report.Steps(r)}, want, `gets a response`)
}

func TestScheduleTellsANestedSearchFromItsParent(t *testing.T) {
	r := replay(t, `cluster: {indices: {terms: {}}}
groups: {g: {node_limit: 2}}
explore:
  node: m1
  actors:
    outer: [{search: outer, group: g, lookups: [terms]}]
`, "reviewed", "outer")
	requireLines(t, describeSchedule(r), []string{
		`^outer acquires permit 1 of 2`, `^outer/1 \(nested search\) acquires permit 2 of 2`,
		`^outer/1 \(nested search\) .*releases its permit .*\[outer\] limit 2$`, `^outer .*releases its permit.*\[\] limit 2$`,
	}, `^outer acquires permit 2`)
	requireLines(t, []string{report.Steps(r)}, []string{
		`● +acquires permit 1 of 2`, `● +nested search "outer/1": acquires permit 2 of 2`,
		`● +nested search "outer/1": .*releases its permit`, `● +releases its permit`,
	}, `● +acquires permit 2`)

	for _, row := range timeline.OfExploration(r)[r.Exploration.Outcomes[0].Schedule].Rows {
		require.Equal(t, slices.Contains(row.Panel[0].Groups[0].Buckets[0].Names, "outer"), row.Holds, "step %d", row.Number)
	}
}
