package check_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

// create returns a command that creates a group. The group's ID ends with id.
func create(name, id string) *cluster.CreateGroup {
	return &cluster.CreateGroup{Group: cluster.Group{
		ID: strings.Repeat("x", 21) + id, Name: name, ResiliencyMode: cluster.Enforced, ResourceLimits: map[string]float64{"cpu": 0.1},
	}}
}

// limit returns a command that changes a group's CPU share. The tests tell versions of
// a group apart by it.
func limit(name string, cpu float64) *cluster.UpdateGroup {
	return &cluster.UpdateGroup{Name: name, ResourceLimits: map[string]float64{"cpu": cpu}}
}

func remove(name string) *cluster.DeleteGroup { return &cluster.DeleteGroup{Name: name} }

// op returns a write that succeeded.
func op(call, back time.Duration, c cluster.Command) check.Operation {
	return check.Operation{Node: "m1", Call: call, Return: back, Command: c}
}

// fails returns the operation with an error.
func fails(o check.Operation, err error) check.Operation {
	o.Err = err
	return o
}

var errGone = cluster.Errorf(cluster.OutcomeUnknown, "outcome unknown")

// refusal returns the error of a command after other commands.
func refusal(t testing.TB, c cluster.Command, after ...cluster.Command) error {
	t.Helper()
	_, err := cluster.Apply(apply(t, after...), c)
	require.Error(t, err)
	return err
}

// list returns a read that shows the groups after some commands.
func list(t testing.TB, call, back time.Duration, made ...cluster.Command) check.Operation {
	t.Helper()
	return check.Operation{Node: "m2", Call: call, Return: back, Groups: apply(t, made...).Groups()}
}

func operations(ops ...check.Operation) *check.Facts { return &check.Facts{Operations: ops} }

func TestHistoryLinearizable(t *testing.T) {
	const none = "group writes and leader reads are not linearizable: group late, "
	late, again, other := create("late", "1"), create("late", "2"), create("other", "3")
	exists := refusal(t, again, late)
	missing := refusal(t, remove("late"))
	withAnswer := op(4, 5, limit("late", 0.2))
	withAnswer.Group = apply(t, late, limit("late", 0.2)).GroupNamed("late")
	staleAnswer := withAnswer
	staleAnswer.Group = apply(t, late).GroupNamed("late")

	testAll(t, scenario.HistoryLinearizable, []testCase{
		{name: "operations were not recorded", want: check.NotChecked, message: "group operations were not recorded"},
		{name: "no operations", facts: &check.Facts{Operations: []check.Operation{}}, want: idle},
		{name: "one after the other", facts: operations(op(1, 2, late), list(t, 3, 4, late), op(5, 6, limit("late", 0.2)),
			list(t, 7, 8, late, limit("late", 0.2)), op(9, 10, remove("late")), list(t, 11, 12)), want: check.Passed},
		{name: "a stale read", facts: operations(op(1, 2, late), op(3, 4, limit("late", 0.2)), list(t, 5, 6, late)), want: check.Failed,
			message: none + "3 operations; the first operation that cannot be linearized is a read of the groups on node m2 from 5ns to 6ns: {"},
		{name: "a read of a deleted group", facts: operations(op(1, 2, late), op(3, 4, remove("late")), list(t, 5, 6, late)), want: check.Failed, message: none},
		{name: "a lost write", facts: operations(op(1, 2, late), list(t, 3, 4)), want: check.Failed,
			message: none + "2 operations; the first operation that cannot be linearized is a read of the groups on node m2 from 3ns to 4ns: no such group"},
		{name: "a read of a group that was never created", facts: operations(list(t, 1, 2, late)), want: check.Failed, message: none},
		{name: "a read during a write sees the old or the new value", facts: operations(op(1, 5, late), list(t, 2, 3), list(t, 2, 3, late)), want: check.Passed},
		{name: "a later read sees an older value", facts: operations(op(1, 9, late), list(t, 2, 3, late), list(t, 4, 5)), want: check.Failed, message: none},
		{name: "two creations of one name", facts: operations(op(1, 2, late), op(3, 4, again)), want: check.Failed,
			message: none + "2 operations; the first operation that cannot be linearized is create_group on node m1 from 3ns to 4ns: done"},
		{name: "the second is refused", facts: operations(op(1, 2, late), fails(op(3, 4, again), exists)), want: check.Passed},
		{name: "refused although nothing was there", facts: operations(fails(op(1, 2, again), exists)), want: check.Failed,
			message: none + "1 operations; the first operation that cannot be linearized is create_group on node m1 from 1ns to 2ns: WorkloadGroup with name late already exists"},
		{name: "a deletion finds nothing although it is there", facts: operations(op(1, 2, late), fails(op(3, 4, remove("late")), missing)), want: check.Failed, message: none},
		{name: "unknown and done", facts: operations(fails(op(1, 2, late), errGone), list(t, 9, 10, late)), want: check.Passed},
		{name: "unknown and not done", facts: operations(fails(op(1, 2, late), errGone), list(t, 9, 10)), want: check.Passed},
		{name: "unknown and done later", facts: operations(fails(op(1, 2, late), errGone), list(t, 3, 4), list(t, 9, 10, late)), want: check.Passed},
		{name: "unknown and done before it was sent", facts: operations(list(t, 1, 2, late), fails(op(3, 4, late), errGone)), want: check.Failed, message: none},
		{name: "unknown and done twice", facts: operations(fails(op(1, 2, late), errGone), op(3, 4, remove("late")), list(t, 5, 6), list(t, 7, 8, late)), want: check.Failed, message: none},
		{name: "another error is an unknown outcome", facts: operations(fails(op(1, 2, late), context.Canceled), list(t, 9, 10, late)), want: check.Passed},
		{name: "a write that failed has no effect", facts: operations(fails(op(1, 2, late), cluster.Errorf(cluster.NotDiscovered, "no leader")), list(t, 9, 10, late)),
			want: check.Failed, message: none},
		{name: "rejected because of all groups together", facts: operations(fails(op(1, 2, late), cluster.Errorf(cluster.IllegalArgument, "the sum")), list(t, 3, 4)), want: check.Passed},
		{name: "a failed read", facts: operations(op(1, 2, late), fails(list(t, 3, 4), errGone)), want: check.Passed},
		{name: "an update returns the new group", facts: operations(op(1, 2, late), withAnswer), want: check.Passed},
		{name: "an update returns the old group", facts: operations(op(1, 2, late), staleAnswer), want: check.Failed, message: none},
		{name: "names are apart", facts: operations(op(1, 2, late), op(1, 2, other), list(t, 3, 4, late, other), op(5, 6, remove("other")), list(t, 7, 8, late)), want: check.Passed},
		{name: "a write and a read at the same time", facts: operations(op(1, 2, late), list(t, 2, 3)), want: check.Passed},
	})
}

func TestHistoryLinearizableNamesTheContradictedWrites(t *testing.T) {
	late := create("late", "1")
	ops := []check.Operation{
		op(1, 2, late), // The next write has replaced it.
		op(3, 4, limit("late", 0.2)),
		op(3, 4, create("other", "2")),
		fails(op(5, 6, limit("late", 0.3)), errGone),
		fails(op(5, 6, limit("late", 0.4)), cluster.Errorf(cluster.NotDiscovered, "no leader")),
		op(7, 20, remove("late")),
		list(t, 8, 9, late, create("other", "2")),
		op(30, 31, create("late", "3")),
	}
	r := runCheck(wlm.Switches{}, scenario.HistoryLinearizable, nil, operations(ops...))
	_, writes, _ := strings.Cut(r.Message, "\n")
	require.Equal(t, `the writes that directly precede or overlap it:
update_group on node m1 from 3ns to 4ns: done
update_group on node m1 from 5ns: outcome unknown
update_group on node m1 from 5ns to 6ns: no leader
delete_group on node m1 from 7ns to 20ns: done`, writes)

	for range 6 {
		ops = append(ops, fails(op(2, 3, limit("late", 0.5)), errGone))
	}
	r = runCheck(wlm.Switches{}, scenario.HistoryLinearizable, nil, operations(ops...))
	require.Contains(t, r.Message, "from 3ns to 4ns: done")
	require.Contains(t, r.Message, "\nand 5 more")
}

func TestHistoryLinearizableNamesAFailedWriteThatTookEffect(t *testing.T) {
	late := create("late", "1")
	r := runCheck(wlm.Switches{}, scenario.HistoryLinearizable, nil, operations(
		fails(op(1, 2, late), cluster.Errorf(cluster.NotDiscovered, "no leader")),
		list(t, 3, 4, late),
	))
	require.Contains(t, r.Message, "\ncreate_group on node m1 from 1ns to 2ns: no leader")
}

// Many concurrent writes and a read that contradicts them have too many orders.
func TestHistoryLinearizableIsInconclusiveBeyondItsBounds(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	f := operations(op(1, 2, create("late", "1")))
	for i := range 40 {
		f.Operations = append(f.Operations, op(3, 90, limit("late", 0.1+float64(i)/100)))
	}
	f.Operations = append(f.Operations, list(t, 95, 96, create("late", "2")))
	r := runCheck(wlm.Switches{}, scenario.HistoryLinearizable, nil, f)
	require.Equal(t, check.Inconclusive, r.Verdict)
	require.Equal(t, "the 42 operations on group late could not be checked within 100000 steps", r.Message)

	f = &check.Facts{}
	for range check.MaxOperations + 1 {
		f.Operations = append(f.Operations, op(1, 2, remove("late")))
	}
	r = runCheck(wlm.Switches{}, scenario.HistoryLinearizable, nil, f)
	require.Equal(t, check.Inconclusive, r.Verdict)
	require.Equal(t, "group late has 10001 operations; at most 10000 can be checked", r.Message)
}

func TestAnOperationThatIsNotOnAGroupPanics(t *testing.T) {
	require.PanicsWithValue(t, "check: command delete_index is not about a group", func() {
		runCheck(wlm.Switches{}, scenario.HistoryLinearizable, nil, operations(op(1, 2, &cluster.DeleteIndex{Name: "logs"})))
	})
}

// The operations are those of one writer during an hour.
func BenchmarkLinearizable(b *testing.B) {
	f := operations(op(0, 1, create("late", "1")))
	for i := range 1000 {
		at := time.Duration(10 * (i + 1))
		f.Operations = append(f.Operations, op(at, at+1, limit("late", 0.1+float64(i%10)/100)), list(b, at+2, at+3, create("late", "1"), limit("late", 0.1+float64(i%10)/100)))
	}
	for b.Loop() {
		if r := runCheck(wlm.Switches{}, scenario.HistoryLinearizable, nil, f); r.Verdict != check.Passed {
			b.Fatal(r.Message)
		}
	}
}
