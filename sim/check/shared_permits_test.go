package check_test

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

// atSecond returns events that happen some seconds into the run.
func atSecond(second int, parts ...any) []history.Event {
	all := events(parts...)
	for i := range all {
		all[i].At = time.Duration(second) * time.Second
	}
	return all
}

func TestSharedWindowsExcuseOnlyWhatOpenSearchDoes(t *testing.T) {
	started := func(node string) history.Event { return history.Event{Kind: history.NodeStarted, Node: node} }
	crashed := func(node string) history.Event { return history.Event{Kind: history.NodeCrashed, Node: node} }
	healed := history.Event{Kind: history.FaultEnd, Detail: "cut"}
	slowDisk := history.Event{Kind: history.FaultBegin, Detail: "disk of m2 slow"}
	restart := events(crashed("m1"), answered("a", 0), started("m1"))
	lostRelease := events(cut, ends("a"), healed)
	released := events(ends("a"), returns("d1", "a"))
	full := events(asks("b"), hears("b", wlm.SharedFull))
	unavailable := events(asks("b"), hears("b", wlm.SharedSilent), at(probe.Rejected, "b", bucket(9)))
	const excused, failed = check.ExpectedFailure, check.Failed

	for _, row := range []struct {
		name      string
		invariant scenario.Invariant
		cause     []history.Event // at second 1, while search a holds the only permit
		second    int
		effect    []history.Event
		want      check.Verdict
	}{
		{"just restarted", scenario.RejectionJustified, restart, 2, full, excused},
		{"restarted", scenario.RejectionJustified, restart, 15, full, failed},
		{"release never sent", scenario.RejectionJustified, ends("a"), 15, full, failed},
		{"release lost", scenario.RejectionJustified, lostRelease, 290, full, excused},
		{"release lost and never checked", scenario.RejectionJustified, lostRelease, 400, full, failed},
		{"a dead owner counts nothing", scenario.RejectionJustified, events(crashed("d1"), ends("a")), 2, full, failed},
		{"owner just crashed", scenario.RejectionJustified, events(released, crashed("d1")), 5, unavailable, excused},
		{"owner never replaced", scenario.RejectionJustified, events(released, crashed("d1")), 40, unavailable, failed},
		{"no quorum to replace it", scenario.RejectionJustified, events(released, crashed("d1"), crashed("m2"), crashed("m3")), 99, unavailable, excused},
		{"partition long healed", scenario.RejectionJustified, events(released, cut, healed), 99, unavailable, failed},
		{"stranded by a restart", scenario.PermitsReturn, restart, 2, nil, failed},
		{"a disk loses no release", scenario.PermitsReturn, events(slowDisk, ends("a")), 2, nil, failed},
		{"nor does a third node", scenario.PermitsReturn, events(crashed("d3"), ends("a")), 2, nil, failed},
		{"nor a later partition", scenario.PermitsReturn, ends("a"), 20, events(cut), failed},
		{"two owners without a cause", scenario.PermitsBounded, nil, 2, gets("d2", "b"), failed},
		{"an owner joins", scenario.PermitsBounded, events(started("d2")), 99, gets("d2", "b"), excused},
		{"the new owner grants too many", scenario.PermitsBounded, events(started("d2")), 2, events(gets("d2", "b"), gets("d2", "c")), failed},
		{"freed when a third node crashes", scenario.PermitsBounded, events(crashed("d3"), returns("d1", "a")), 2, gets("d1", "b"), failed},
	} {
		all := slices.Concat(atSecond(0, started("m1"), started("m2"), started("m3"), gets("d1", "a")), atSecond(1, row.cause), atSecond(row.second, row.effect))
		owner := facts(check.Incarnation{Node: "d1", Number: 1, Permits: []wlm.GroupPermits{{Group: "g", Shared: 1}}})
		checks := check.NewSet(released310(t), row.invariant)
		for _, e := range all {
			checks.Observe(e)
		}
		r := checks.Finish(owner)[0]
		require.Equal(t, row.want, r.Verdict, "%s: %s", row.name, r.Message)
	}
}
