package check_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/cluster/task"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

func TestCancellationBeforeArrivalExcusesOnlyTheItemsOfThatTask(t *testing.T) {
	for _, row := range []struct {
		name        string
		incarnation int    // of the node that cancelled the task; the search runs on the first
		number      uint64 // of the cancelled task; the search's multi-search has 1
		want        check.Verdict
	}{
		{"its multi-search", 1, 1, check.Passed},
		{"another task with the same X-Opaque-Id", 1, 2, check.Failed},
		{"a task with the same ID in another process", 2, 1, check.Failed},
	} {
		t.Run(row.name, func(t *testing.T) {
			set := check.NewSet(wlm.Switches{}, scenario.ClientsIsolated)
			processes := map[int]*check.Witness{1: set.Witness("m1", 1), 2: set.Witness("m1", 2)}
			observe := func(e history.Event) {
				e.At = time.Second
				set.Observe(e)
			}
			ctx, multiSearch := task.New("id").Begin(t.Context(), task.Spec{OpaqueID: "mine"})
			defer multiSearch.End()

			processes[row.incarnation].TasksCancelled([]task.Info{{ID: task.ID{Node: "id", Number: row.number}, OpaqueID: "mine"}})
			observe(history.Event{Kind: history.RequestSent, Node: "m1", Search: "s"})
			done := processes[1].Searching(ctx, coordinator.Request{ID: "s", OpaqueID: "mine"})
			observe(at(probe.CoordinatorRead, "s", ofGroup(cluster.DefaultGroupID)))
			done(nil, task.NewCancelled("by user request"))
			observe(answered("s", 500))

			r := set.Finish(&check.Facts{})[0]
			require.Equal(t, row.want, r.Verdict, r.Message)
		})
	}
}
