package coordinator_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/wire"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
)

// Scrolls and points in time stay open until they expire, also if their client
// disconnects.
func TestAScrollOutlivesItsClient(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := buildWorld(t, options{})
		defer w.close()

		client, disconnect := context.WithCancel(t.Context())
		scroll := coordinator.Request{ID: "scroll", Index: "logs", Size: 1, Scroll: time.Minute}
		first := requireCompleted(t, w.search(client, scroll))
		point, err := w.c.OpenPoint(client, coordinator.PointRequest{Index: "logs", KeepAlive: time.Minute})
		require.NoError(t, err)
		disconnect()

		page := coordinator.Request{ID: "page", ScrollID: first.ScrollID, Scroll: time.Minute}
		in := coordinator.Request{ID: "in", PointID: point.ID}
		time.Sleep(time.Minute - 1)
		requireCompleted(t, w.search(t.Context(), page))
		requireCompleted(t, w.search(t.Context(), in))

		time.Sleep(time.Minute)
		for _, r := range []coordinator.Request{page, in} {
			_, err := w.c.Search(t.Context(), r)
			require.Equal(t, wire.ContextMissing, causeOf(t, err), r.ID)
		}
	})
}

// The client has no ID to free, so no data node keeps a context, whether it has responded or not.
func TestAClientThatDisconnectsWhileItsScrollOpens(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := buildWorld(t, options{dataNodes: 2, peers: func(next coordinator.Peers) coordinator.Peers {
			return peers(func(ctx context.Context, node string, r *wire.SearchRequest) (*wire.SearchAnswer, error) {
				if node == "d2" && r.Phase == wire.OpenScroll {
					slow := *r
					slow.ServiceTime = time.Minute
					return next.Search(ctx, node, &slow)
				}
				return next.Search(ctx, node, r)
			})
		}})
		defer w.close()

		client, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		_, err := w.c.Search(client, coordinator.Request{ID: "scroll", Index: "logs", Scroll: time.Hour})
		require.ErrorIs(t, err, context.DeadlineExceeded)

		synctest.Wait()
		freed, err := w.c.ClearScrolls(t.Context(), nil)
		require.NoError(t, err)
		require.Zero(t, freed)
		w.requireIdle()
	})
}
