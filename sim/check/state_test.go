package check_test

import (
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/internal/rarepath"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

func published(v uint64) history.Event { return at(probe.ApplierPublished, "", version(v)) }
func notified(v uint64) history.Event  { return at(probe.ApplierNotified, "", version(v)) }
func notify(v uint64, name string) history.Event {
	return at(probe.ApplierNotify, "", version(v), listener(name))
}

// applied returns all events of a version.
func applied(v uint64) []history.Event {
	return []history.Event{published(v), notify(v, "wlm"), notify(v, "stats"), notified(v)}
}

func cleanVersions() []history.Event { return events(applied(0), applied(1), applied(2)) }

func TestVersionsForward(t *testing.T) {
	const back = "a node published an older cluster state version: "
	const skipped = "a listener skipped a version: "
	const order = "the order of listener notifications changed: "
	const wrong = "a listener was notified of a version that is not the published one: "
	testAll(t, scenario.VersionsForward, []testCase{
		{name: "one after the other", events: cleanVersions(), want: check.Passed},
		{name: "a snapshot skips versions", events: events(applied(0), applied(9)), want: check.Passed},
		{name: "an incarnation that ends while it notifies", events: events(applied(0), published(1), notify(1, "wlm")), want: check.Passed},
		{name: "a new incarnation", events: events(applied(5), at(probe.ApplierPublished, "", version(0), inIncarnation(2))), want: check.Passed},
		{name: "back", events: events(applied(0), applied(2), applied(1)), want: check.Failed, message: back + "node m1 went from version 2 to version 1"},
		{name: "the same again", events: events(applied(0), applied(0)), want: check.Failed, message: back},
		{name: "published while listeners wait", events: events(applied(0), published(1), notify(1, "wlm"), applied(2)), want: check.Failed, message: skipped},
		{name: "a listener is left out", events: events(applied(0), published(1), notify(1, "wlm"), notified(1)), want: check.Failed, message: skipped},
		{name: "another listener is left out", events: events(applied(0), published(1), notify(1, "stats"), notified(1)), want: check.Failed, message: order},
		{name: "in another order", events: events(applied(0), published(1), notify(1, "stats"), notify(1, "wlm"), notified(1)), want: check.Failed, message: order},
		{name: "an additional listener", events: events(applied(0), published(1), notify(1, "wlm"), notify(1, "stats"), notify(1, "more"), notified(1)), want: check.Failed, message: order},
		{name: "notified of an older version", events: events(applied(0), published(2), notify(1, "wlm")), want: check.Failed, message: wrong},
		{name: "notified before the publication", events: events(notify(1, "wlm"), published(1)), want: check.Failed, message: wrong},
		{name: "notified after the version was applied", events: events(applied(0), notify(0, "wlm")), want: check.Failed, message: wrong},
		{name: "applied twice", events: events(applied(0), notified(0)), want: check.Failed, message: skipped},
	})
}

func apply(t testing.TB, commands ...cluster.Command) *cluster.State {
	t.Helper()
	s := cluster.Empty()
	for _, c := range commands {
		next, err := cluster.Apply(s, c)
		require.NoError(t, err)
		s = next
	}
	return s
}

func TestStatesEqual(t *testing.T) {
	one, two := create("late", "1"), create("late", "2")
	settled := &check.Settle{Bound: time.Minute}
	of := func(states ...*cluster.State) *check.Facts {
		f := &check.Facts{Settle: settled}
		for i, s := range states {
			f.States = append(f.States, check.NodeState{Node: string(rune('a' + i)), State: s})
		}
		return f
	}
	unsettled := of(apply(t, one), cluster.Empty())
	unsettled.Settle = &check.Settle{Err: errors.New("no leader")}
	waited := of(cluster.Empty())
	waited.Settle = nil
	testAll(t, scenario.StatesEqual, []testCase{
		{name: "equal", facts: of(apply(t, one), apply(t, one), apply(t, one)), want: check.Passed},
		{name: "one node", facts: of(apply(t, one)), want: idle},
		{name: "a group differs", facts: of(apply(t, one), apply(t, one), apply(t, two)), want: check.Failed,
			message: "two nodes have different states: a has version 1, c has version 1; differences: group " + one.Group.ID + " (only on the first), group " + two.Group.ID + " (only on the second)"},
		{name: "the version differs", facts: of(apply(t, one), apply(t, one, two2(), &cluster.DeleteGroup{Name: "other"})), want: check.Failed,
			message: "two nodes have different states: a has version 1, b has version 3; differences: only the version"},
		{name: "facts are missing", facts: &check.Facts{Settle: settled}, want: check.NotChecked, message: "the nodes' states were not read"},
		{name: "the run did not wait", facts: waited, want: check.NotChecked, message: "the run did not wait for the cluster to settle"},
		{name: "not settled", facts: unsettled, want: check.Inconclusive, message: "the cluster did not settle, so its states may differ: no leader"},
	})
}

// The final states are equal in both cases.
func TestStatesEqualSeesADivergenceThatWasRepaired(t *testing.T) {
	committed := []cluster.Command{create("a", "1"), create("b", "2"), create("c", "3")}
	last := apply(t, committed...)
	facts := &check.Facts{Settle: &check.Settle{}, States: []check.NodeState{{Node: "m1", State: last}, {Node: "m2", State: last}}}
	for first, want := range map[cluster.Command]check.Verdict{committed[0]: check.Passed, create("uncommitted", "4"): check.Failed} {
		set := check.NewSet(wlm.Switches{}, scenario.StatesEqual)
		before, restarted := set.Witness("m1", 1), set.Witness("m1", 2) // even if the same node applied the right state earlier
		for i := range committed {
			before.Applying(apply(t, committed[:i+1]...))
		}
		restarted.Applying(apply(t, first))
		restarted.Applying(last)
		require.Equal(t, want, set.Finish(facts)[0].Verdict)
	}

	stopped := []history.Event{{Kind: history.ReplicaEvent, Node: "m2", Incarnation: 1, Detail: rarepath.Diverged}}
	require.Contains(t, runCheck(wlm.Switches{}, scenario.StatesEqual, stopped, facts).Message, "a replica stopped because it has diverged")
}

func TestStatesEqualDoesNotPassWithoutTwoFinalStates(t *testing.T) {
	first, last := create("a", "1"), apply(t, create("a", "1"), create("b", "2"), create("c", "3"))
	set := check.NewSet(wlm.Switches{}, scenario.StatesEqual)
	set.Witness("m1", 1).Applying(apply(t, first))
	leaving := set.Witness("d1", 1)
	leaving.Applying(apply(t, first))
	leaving.Applying(last) // Skipping a version causes a comparison.
	r := set.Finish(&check.Facts{Settle: &check.Settle{}, States: []check.NodeState{{Node: "m1", State: last}}})[0]
	require.Equal(t, check.NotChecked, verdictOf(r))
}

func two2() *cluster.CreateGroup { return create("other", "3") }

func TestStatesEqualListsAllDifferences(t *testing.T) {
	a := apply(t, create("late", "1"), &cluster.PutNode{Node: cluster.Node{Name: "d1", ID: "x", Roles: []cluster.Role{cluster.Data}}})
	b := apply(t,
		&cluster.PutNode{Node: cluster.Node{Name: "d1", ID: "y", Roles: []cluster.Role{cluster.Data}}},
		&cluster.CreateIndex{Name: "logs", UUID: "u", Shards: 1},
		&cluster.PutSettings{Persistent: map[string]*string{cluster.SettingMode: new("enabled")}},
	)
	r := runCheck(wlm.Switches{}, scenario.StatesEqual, nil, &check.Facts{Settle: &check.Settle{}, States: []check.NodeState{{Node: "a", State: a}, {Node: "b", State: b}}})
	require.Equal(t, check.Failed, r.Verdict)
	require.Contains(t, r.Message, `differences: settings (persistent: null vs {"wlm.workload_group.mode":"enabled"}), group `+create("late", "1").Group.ID+
		` (only on the first), index logs (only on the second), node d1 (id: "x" vs "y")`)
}

func TestStatesEqualNamesANestedField(t *testing.T) {
	limited := func(limit int64) *cluster.State {
		c := create("late", "1")
		c.Group.Throttling = &cluster.Throttling{NodeLimit: &limit}
		return apply(t, c)
	}
	r := runCheck(wlm.Switches{}, scenario.StatesEqual, nil, &check.Facts{Settle: &check.Settle{}, States: []check.NodeState{{Node: "a", State: limited(1)}, {Node: "b", State: limited(12)}}})
	require.Contains(t, r.Message, " (throttling.node_limit: 1 vs 12)")
}

func TestPrincipalStays(t *testing.T) {
	testAll(t, scenario.PrincipalStays, []testCase{
		{name: "no name found", facts: &check.Facts{Wire: &check.Wire{}}, want: check.Passed},
		{name: "names found", facts: &check.Facts{Wire: &check.Wire{Sightings: 2, First: "m1 -> d1"}}, want: check.Failed,
			message: "a user or role name left its node: m1 -> d1 (user and role names found in all messages between nodes: 2)"},
		{name: "no search for names", want: check.NotChecked, message: "no search with a user or role sent a request to another node"},
	})
}

func TestSettles(t *testing.T) {
	testAll(t, scenario.Settles, []testCase{
		{name: "in time", facts: &check.Facts{Settle: &check.Settle{Bound: 2, Took: 2}}, want: check.Passed},
		{name: "not settled", facts: &check.Facts{Settle: &check.Settle{Bound: 2, Took: 3, Err: errors.New("two leaders")}}, want: check.Failed,
			message: "the cluster did not settle: two leaders (gave up after 3ns; the limit is 2ns)"},
		{name: "too late", facts: &check.Facts{Settle: &check.Settle{Bound: 2, Took: 3}}, want: check.Failed, message: "the cluster settled too late: after 3ns; the limit is 2ns"},
		{name: "the run did not wait", want: check.NotChecked, message: "the run did not wait for the cluster to settle"},
	})
}
