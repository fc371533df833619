package coordinator_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/task"
	"github.com/wlmsim/wlmsim/cluster/wire"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
)

func TestEveryOperationIsACancellableChildTaskWhileItRuns(t *testing.T) {
	inBubble(t, options{}, func(t *testing.T, w *tracedWorld) {
		scroll, point := w.openScroll(), w.openPoint("logs").ID
		errorOf := func(_ any, err error) error { return err }
		ctx, parent := task.New("n2-id").Begin(t.Context(), task.Spec{})
		defer parent.End()
		w.inject(delayed(time.Second))

		const searchDescription = `indices[logs], search_type[QUERY_THEN_FETCH], source[{"query":q}]`
		page := coordinator.Request{ScrollID: scroll}
		rows := []struct {
			name                string
			run                 func() error
			action, description string
		}{
			{"search", func() error { return w.search(ctx, searchLogs()).err }, coordinator.ActionSearch, searchDescription},
			{"next page", func() error { return w.search(ctx, page).err }, coordinator.ActionScroll, "scrollId[" + scroll + "]"},
			{"open a point", func() error { return errorOf(w.c.OpenPoint(ctx, coordinator.PointRequest{})) }, coordinator.ActionOpenPoint, ""},
			{"list the points", func() error { return errorOf(w.c.Points(ctx)) }, coordinator.ActionListPoints, ""},
			{"free a point", func() error { return errorOf(w.c.FreePoints(ctx, []string{point})) }, coordinator.ActionFreePoints, ""},
			{"free all points", func() error { return errorOf(w.c.FreePoints(ctx, nil)) }, coordinator.ActionFreePoints, ""},
			{"clear a scroll", func() error { return errorOf(w.c.ClearScrolls(ctx, []string{scroll})) }, coordinator.ActionClearScroll, ""},
		}

		for _, row := range rows {
			done := make(chan error)
			go func() { done <- row.run() }()
			synctest.Wait()

			listed := w.tasks.Cancel(ctx, task.Filter{Parent: parent.ID()}, "enough", false)

			require.ErrorContains(t, <-done, "cancelled task with reason: enough", row.name)
			require.Len(t, listed, 1)
			require.Equal(t, []string{row.action, row.description}, []string{listed[0].Action, listed[0].Description})
			require.Zero(t, w.tasks.Len())
		}
	})
}

func TestCancelledTaskFailsInThePhaseThatOpenSearchReports(t *testing.T) {
	inBubble(t, options{}, func(t *testing.T, w *tracedWorld) {
		cause := task.NewCancelled("enough")
		w.inject(delayed(time.Hour).on(wire.Query))
		failed := searchError(t, w.cancelled(searchLogs()))
		require.Equal(t, []string{"query", coordinator.AllShardsFailed}, []string{failed.Phase, failed.Reason})
		require.Len(t, failed.Failures, 6)
		for _, f := range failed.Failures {
			require.Equal(t, cause, f.Error)
		}

		w.inject(delayed(time.Hour).on(wire.Query, "d2"))
		failed = searchError(t, w.cancelled(searchLogs()))
		require.Equal(t, &coordinator.SearchError{Phase: "fetch", Cause: cause}, failed, "some shards have responded")
		require.EqualError(t, failed, cause.Reason)
		require.Equal(t, task.Cancelled, cluster.KindOf(failed))

		w.inject(delayed(time.Hour).on(wire.Fetch))
		require.EqualError(t, w.cancelled(searchLogs()), "search [n1:3] was cancelled: "+cause.Reason)
		require.EqualValues(t, 3, w.outcomesOf(cluster.DefaultGroupID).Cancelled)
	})
}

func TestCloseInterruptsSearchesAndRejectsOperationsOnContexts(t *testing.T) {
	inBubble(t, options{}, func(t *testing.T, w *tracedWorld) {
		w.inject(delayed(time.Hour).on(wire.Query))
		done := w.start(context.Background(), searchLogs())
		synctest.Wait()

		require.Zero(t, elapsed(w.c.Close))
		require.Zero(t, w.c.Running())
		require.EqualError(t, (<-done).err, "search [n1:1] was cancelled: node [n1] is closing")

		_, err := w.c.Points(t.Context())
		require.EqualError(t, err, "node [n1] is closing")
		require.Error(t, w.search(t.Context(), searchLogs()).err)
		want := []coordinator.GroupOutcomes{{Group: cluster.DefaultGroupID, Failed: 1, Cancelled: 1}}
		require.Equal(t, want, w.c.Outcomes())
	})
}
