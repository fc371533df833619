package explore_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/explore"
)

// changeBesideFault is a file in which m3 forwards a change to the leader m1. Its parameters are the failure
// detection, the operator's actions, and the fault.
const changeBesideFault = `
cluster: {managers: 3, data: 1%s}
groups: {bi: {node_limit: 9}}
explore:
  actors:
    operator: [%s]
    failure: [%s]
  observe: {change: change.status, timed_out: change.took >= 30s}
`

const update = "{put_group: bi, node_limit: 2, via: m3, id: change}"

// A change that is sent again can still find no leader within its 30 s. Two election steps can use up 20 s of those
// before the crash, and the election that follows sometimes takes over 10 s.
func TestExploredChangeIsSentAgainOnlyAsInARun(t *testing.T) {
	for _, row := range []struct{ name, detection, change, fault, expect string }{
		{"update", "", update, "{crash: m1}", "change == 200 or timed_out"},
		{"deletion", "", "{delete_group: bi, via: m3, id: change}", "{crash: m1}", "'change in [200, 404] or timed_out'"},
		{"fast", ", failure_detection: fast", update, "{crash: m1}", "{sometimes: change == 503 and not timed_out}"},
		{"creation", "", "{put_group: new, via: m3, id: change}", "{crash: m1}", "{sometimes: change == 503 and not timed_out}"},
		{"living leader", "", update, "{link: [m1, rest], loss: 1}", "{sometimes: change == 503}"},
	} {
		t.Run(row.name, func(t *testing.T) {
			text := fmt.Sprintf(changeBesideFault+"expect: [%s]", row.detection, row.change, row.fault, row.expect)
			r := run(t, parse(t, text), explore.Options{Schedules: 40})
			require.Equal(t, check.Passed, r.Verdict, problems(r))
		})
	}
}

// With fast, a crashed leader fails the update, as it always did in 0.20.0. The operator's next step then comes at
// a point where the default is still sending the update again.
func TestScheduleOfAnUpdateThatFailedInACrashGetsAVerdict(t *testing.T) {
	const actions = update + ", {get_groups: read, via: m3, local: true}"
	file := func(detection string) string {
		return fmt.Sprintf(changeBesideFault+"expect: [change == 200]", detection, actions, "{crash: m1}")
	}
	saved, err := explore.ParseSchedule("operator m3>m1.gossip failure m1>m2.raft m1>m3.raft m1>d1.raft operator")
	require.NoError(t, err)

	r := run(t, parse(t, file(", failure_detection: fast")), explore.Options{Schedule: saved})
	require.Equal(t, check.Failed, r.Verdict)

	r = run(t, parse(t, file("")), explore.Options{Schedule: saved})
	require.Equal(t, check.Passed, r.Verdict, problems(r))
	require.Contains(t, fmt.Sprint(r.Notes), "the replay skipped")

	// A step that does not fit is still an error if no change has been lost before it.
	_, err = explore.Run(parse(t, file("")), explore.Options{Schedule: explore.Schedule{"failure", "failure"}})
	require.ErrorIs(t, err, explore.ErrUsage)
}
