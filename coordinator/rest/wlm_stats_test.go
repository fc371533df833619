package rest_test

import (
	"context"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/coordinator/rest"
	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
)

// heldStats is a cluster whose nodes send their statistics only once release is closed.
type heldStats struct {
	rest.Cluster
	release chan struct{}
}

func (h heldStats) NodeStats(ctx context.Context, nodes, groups []string) ([]rest.NodeStats, []rest.NodeFailure) {
	select {
	case <-h.release:
		return h.Cluster.NodeStats(ctx, nodes, groups)
	case <-ctx.Done():
		return nil, []rest.NodeFailure{{Node: "d1", Err: cluster.Errorf(cluster.IllegalState, "%v", ctx.Err())}}
	}
}

// Guards against work that equal requests share, and that ends when the first client disconnects.
func TestOverlappingStatsRequestsAreIndependent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		release := make(chan struct{})
		w := newWorld(t, func(c *rest.Config) { c.Cluster = heldStats{c.Cluster, release} })
		startRequest := func(ctx context.Context) <-chan string {
			body := make(chan string, 1)
			go func() {
				response := httptest.NewRecorder()
				w.handler.ServeHTTP(response, httptest.NewRequestWithContext(ctx, http.MethodGet, "/_wlm/stats", nil))
				body <- bodyOf(response)
			}()
			synctest.Wait()
			return body
		}

		ctx, disconnect := context.WithCancel(t.Context())
		first := startRequest(ctx)
		second := startRequest(t.Context())

		disconnect()
		<-first
		close(release)

		require.Contains(t, <-second, `"_nodes":{"total":2,"successful":2,"failed":0}`)
	})
}
