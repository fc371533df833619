package check_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

func released310(t *testing.T) wlm.Switches {
	s, err := wlm.SwitchesOf(wlm.Profile310)
	require.NoError(t, err)
	return s
}

// testVerdicts is testAll without the messages.
func testVerdicts(t *testing.T, invariant scenario.Invariant, rows []testCase) {
	for _, row := range rows {
		r := runCheck(row.switches, invariant, row.events, &check.Facts{})
		require.Equal(t, row.want, verdictOf(r), "%s: %s", row.name, r.Message)
	}
}

// These are the events of a search that asks d1 for a permit of a bucket with a shared
// limit of 1.
func asks(search string) []history.Event {
	return []history.Event{
		sent(search), at(probe.CoordinatorRead, search, detail("group shared=1")),
		at(probe.SharedAsk, search, bucket(9), fill(0, 1), detail("group")),
	}
}

func grants(owner, search string, held int) history.Event {
	e := at(probe.SharedGrant, search, onNode(owner), bucket(9), fill(held, 1), detail("m1"))
	e.Values.Permit = search
	return e
}

func hears(search, said string) history.Event {
	return at(probe.SharedAnswered, search, bucket(9), fill(0, 1), detail(said))
}

func gets(owner, search string) []history.Event {
	return events(asks(search), grants(owner, search, 1), requests(owner, search, responded),
		hears(search, wlm.SharedGranted), at(probe.FannedOut, search, bucket(9)))
}

func ends(search string) []history.Event {
	return []history.Event{at(probe.Merged, search, bucket(9)), at(probe.Released, search, bucket(9)), answered(search, 200)}
}

func returns(owner, search string) history.Event {
	e := at(probe.SharedReturn, search, onNode(owner), bucket(9), fill(0, 1), detail("m1"))
	e.Values.Permit = search
	return e
}

var cut = history.Event{Kind: history.FaultBegin, Fault: history.Fault{Kind: history.LinkLoss, Nodes: "m1|d1"}}

func TestPermitsBoundedOfASharedBucket(t *testing.T) {
	s := released310(t)
	testVerdicts(t, scenario.PermitsBounded, []testCase{
		{name: "one after the other", switches: s, events: events(gets("d1", "a"), ends("a"), returns("d1", "a"), gets("d1", "b"), ends("b")), want: check.Passed},
		{name: "the owner counts too many", switches: s, events: events(asks("a"), grants("d1", "a", 2)), want: check.Failed},
		{name: "nobody has counted it", switches: s, events: events(asks("a"), hears("a", wlm.SharedGranted)), want: check.Failed},
		{name: "the node of the first one crashed", switches: s, events: events(gets("d1", "a"), answered("a", 0), gets("d1", "b"), ends("b")), want: check.Passed},
	})
}

func TestRejectionJustifiedByASharedBucket(t *testing.T) {
	s := released310(t)
	testVerdicts(t, scenario.RejectionJustified, []testCase{
		{name: "it is full", switches: s, events: events(gets("d1", "a"), asks("b"), hears("b", wlm.SharedFull)), want: check.Passed},
	})
}

func TestPermitsReturnToTheOwner(t *testing.T) {
	s := released310(t)
	owner := facts(check.Incarnation{Node: "d1", Number: 1, Permits: []wlm.GroupPermits{{Group: "g", Shared: 1}}})
	for _, row := range []struct {
		events []history.Event
		want   check.Verdict
	}{
		{events(gets("d1", "a"), ends("a")), check.Failed},
		{events(gets("d1", "a"), cut, releases("d1", "a", dropped), ends("a")), check.ExpectedFailure},
		{events(gets("d1", "a"), ends("a"), at(probe.Step(history.NodeCrashed), "", onNode("d1"))), check.Passed},
	} {
		r := runCheck(s, scenario.PermitsReturn, row.events, owner)
		require.Equal(t, row.want, r.Verdict, r.Message)
	}
}

// A window of the release is no excuse for anything else: once a listener has seen a
// limit, a search without a permit is a failure.
func TestPermitsRequiredUnderRelease310(t *testing.T) {
	s := released310(t)
	on, limited := modeComes(cluster.Enabled), string(cluster.Enabled)+probe.Limited
	seen := at(probe.ApplierNotified, "", detail(limited))
	removal := at(probe.ApplierNotify, "", detail("enabled"))
	removal.Version = 1 // The search reads version 0.
	shared := []history.Event{sent("a"), at(probe.CoordinatorRead, "a", detail("group shared=5"))}
	ownerless := detail(string(cluster.Enabled) + probe.NoOwner + probe.Limited)
	ownersLeave := []history.Event{at(probe.ApplierNotify, "", ownerless), at(probe.ApplierNotified, "", ownerless)}
	testVerdicts(t, scenario.PermitsRequired, []testCase{
		{name: "all limits are gone meanwhile", switches: s, events: events(on, seen, reads("a", "bob", nil, "group"), removal, runs("a")), want: check.Passed},
		{name: "a shared limit alone", switches: s, events: events(on, seen, shared, runs("a")), want: check.Failed},
		{name: "a shared limit that no node can own", switches: s, events: events(on, seen, ownersLeave, shared, runs("a")), want: idle},
		{name: "the last owner leaves meanwhile", switches: s, events: events(on, seen, shared, ownersLeave[:1], runs("a")), want: check.Passed},
		{name: "the last owner leaves another node's view", switches: s, events: events(on, seen, shared, at(probe.ApplierNotify, "", onNode("m2"), ownerless), runs("a")), want: check.Failed},
		{name: "an owner is back", switches: s, events: events(on, ownersLeave, seen, shared, runs("a")), want: check.Failed},
		{name: "a limit of the node needs no owner", switches: s, events: events(on, seen, ownersLeave, reads("a", "bob", nil, "group shared=5"), runs("a")), want: check.Failed},
		{name: "a shared permit", switches: s, events: events(on, seen, shared, hears("a", wlm.SharedGranted), runs("a")), want: check.Passed},
	})
}
