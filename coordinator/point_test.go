package coordinator_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/wire"
	"github.com/wlmsim/wlmsim/coordinator"
)

// If some shards failed, the id of the point lists the others. Its searches are
// complete, and it can be listed and closed.
func TestPointInTimeHasShardsThatResponded(t *testing.T) {
	w := newWorld(t, options{peers: func(next coordinator.Peers) coordinator.Peers {
		return peers(func(ctx context.Context, node string, r *wire.SearchRequest) (*wire.SearchAnswer, error) {
			if node == "d2" {
				return nil, errors.New("the node is gone")
			}
			return next.Search(ctx, node, r)
		})
	}})
	ctx := t.Context()

	_, err := w.c.OpenPoint(ctx, coordinator.PointRequest{Index: "logs", KeepAlive: time.Minute})
	var failure *coordinator.SearchError
	require.ErrorAs(t, err, &failure)
	require.Equal(t, coordinator.PartialFailure, failure.Reason)
	list, err := w.c.Points(ctx)
	require.NoError(t, err)
	require.Empty(t, list, "no context is left")

	point, err := w.c.OpenPoint(ctx, coordinator.PointRequest{Index: "logs", KeepAlive: time.Minute, AllowPartial: true})
	require.NoError(t, err)
	require.Equal(t, coordinator.ShardSummary{Total: 6, Successful: 4, Failed: 2, Failures: point.Shards.Failures}, point.Shards)
	var missing []int
	for _, f := range point.Shards.Failures {
		missing = append(missing, f.Shard)
	}
	require.Equal(t, []int{1, 4}, missing)

	r := requireCompleted(t, w.search(ctx, coordinator.Request{ID: "one", PointID: point.ID, Size: 5}))
	require.Equal(t, coordinator.ShardSummary{Total: 4, Successful: 4}, r.Shards)

	list, err = w.c.Points(ctx)
	require.NoError(t, err)
	require.Len(t, list, 1)
	require.Equal(t, point.ID, list[0].ID)

	freed, err := w.c.FreePoints(ctx, nil)
	require.NoError(t, err)
	require.Equal(t, []coordinator.FreedPoint{{ID: point.ID, Successful: true}}, freed)
	_, err = w.c.Search(ctx, coordinator.Request{ID: "two", PointID: point.ID})
	require.Equal(t, cluster.Kind("search_context_missing_exception"), causeOf(t, err))
}

// causeOf returns the kind of a search's first shard failure.
func causeOf(t *testing.T, err error) cluster.Kind {
	var failed *coordinator.SearchError
	require.ErrorAs(t, err, &failed)
	require.NotEmpty(t, failed.Failures)
	return failed.Failures[0].Kind
}
