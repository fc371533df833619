package rest_test

import (
	"net/http"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/coordinator/documents"
	"github.com/wlmsim/wlmsim/coordinator/rest"
	"github.com/wlmsim/wlmsim/internal/breaker"
)

// Parsing an update copies its documents. Wherever the breaker trips, that copy is not made.
func TestUpdateIsNotParsedAfterTheBreakerTrips(t *testing.T) {
	const size = 200_000
	w, b := smallWorld(t)
	body := `{"upsert":{"t":"` + strings.Repeat("x", size) + `"}}` // invalid once parsed, for lack of a doc
	update := func() (status int, allocated uint64) {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		status = w.do("POST", "/a/_update/1", body).Code
		runtime.ReadMemStats(&after)
		return status, after.TotalAlloc - before.TotalAlloc
	}

	status, parsed := update()
	require.Equal(t, http.StatusBadRequest, status)

	other := breaker.Account{Breaker: b}
	for other.Reserve("other", size/2) == nil {
		var allocated uint64
		if status, allocated = update(); status == http.StatusTooManyRequests {
			require.Less(t, allocated, parsed-size/2)
		}
	}
	require.Equal(t, http.StatusTooManyRequests, status)
}

// deletingCluster deletes the index a just after it has returned a state for the nth time.
type deletingCluster struct {
	*fakeCluster
	n      int
	delete func()
}

func (c *deletingCluster) State() *cluster.State {
	state := c.fakeCluster.State()
	if c.n--; c.n == 0 {
		c.delete()
	}
	return state
}

func TestWriteDuringAnIndexDeletionLeavesNothing(t *testing.T) {
	for n, raced := 1, true; raced; n++ {
		store, c := documents.NewStore(documents.Capacity), &deletingCluster{}
		w := newWorld(t, func(config *rest.Config) {
			c.fakeCluster = config.Cluster.(*fakeCluster)
			config.Cluster, config.Documents = c, store
		})
		require.Equal(t, http.StatusCreated, w.do("PUT", "/a/_doc/1", `{}`).Code)
		x := w.cluster.State().Index("a")
		c.n, c.delete = n, func() { require.Equal(t, http.StatusOK, w.do("DELETE", "/a", "").Code) }

		w.doConcurrently("PUT", "/a/_doc/2", `{}`)

		raced = c.n <= 0
		require.Equal(t, raced, store.Get(x, "2", "") == nil, "deleted after read %d of the state", n)
	}
}
