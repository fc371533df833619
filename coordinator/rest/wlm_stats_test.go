package rest_test

import (
	"context"
	"fmt"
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

func TestRoleFiltersSelectNodesInOrder(t *testing.T) {
	for _, row := range []struct {
		filter string
		total  int
	}{{"data:true", 2}, {"coordinating_only:true", 0}, {"_all,cluster_manager:false", 1}, {"cluster_manager:false,_all", 2}} {
		r := newWorld(t).do(http.MethodGet, "/_wlm/"+row.filter+"/stats", "")
		require.Contains(t, r.Body.String(), fmt.Sprintf(`"_nodes":{"total":%d,`, row.total), row.filter)
	}
}
