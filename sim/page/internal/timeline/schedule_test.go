package timeline_test

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/exact"
	"github.com/wlmsim/wlmsim/sim/explore"
	"github.com/wlmsim/wlmsim/sim/page/internal/timeline"
	"github.com/wlmsim/wlmsim/sim/report"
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

func TestScheduleOfAnEarlierReleaseHasNoGuessedState(t *testing.T) {
	r := replay(t, recreation, "submitted", searchesInTheSecondLag)
	r.Exploration.Setup = nil
	steps := r.Exploration.Outcomes[0].Steps
	steps[slices.IndexFunc(steps, func(s result.Step) bool { return s.Kind == string(probe.Rejected) })].Words = "is throttled"

	want := []string{`m1 has the initial state$`, `^second is over the limit, but is admitted.*m1 has state v2$`}
	requireLines(t, describeSchedule(r), want, `counters (true|false)|can see group|is throttled`)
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
