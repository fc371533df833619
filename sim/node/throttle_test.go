package node_test

import (
	"context"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/wlm"
)

// As in OpenSearch's WlmNodeThrottlingIT, a limit of 1 throttles a second concurrent search. Once the
// first search has finished, the next one is admitted.
func TestASecondSearchInFlightIsRefused(t *testing.T) {
	for _, profile := range []string{wlm.ProfileReviewed, wlm.Profile310} {
		t.Run(profile, func(t *testing.T) {
			withHTTPCluster(t, "m1 d1", profile, 1, nil, func(hc *httpCluster) {
				disconnect, first := hc.startRequest("m1", http.MethodPost, "/logs/_search", bodyWithServiceTime("10s"))
				defer disconnect()
				before := hc.nodes["m1"].Coordinator().Running()
				r := hc.send("m1", http.MethodPost, "/logs/_search", "")
				require.Equal(t, http.StatusTooManyRequests, r.status)
				require.Equal(t, uint64(1), hc.throttledCount("m1", hc.groupID))
				require.Equal(t, before, hc.nodes["m1"].Coordinator().Running(), "a throttled search must not count as running")
				require.Equal(t, http.StatusOK, (<-first).status)
				require.Equal(t, http.StatusOK, hc.send("m1", http.MethodPost, "/logs/_search", "").status)
				require.Zero(t, hc.nodes["m1"].Coordinator().Running())
				require.Contains(t, hc.send("d1", http.MethodGet, "/_nodes/m1/stats", "").body, `"search_response_status":{"success":2,"user_error":1,"system_failure":0}`)
			})
		})
	}
}

// Guards against a permit that leaks when its client disconnects. Within a second of the disconnect,
// the permit is released and the data nodes stop working. The search counts as cancelled.
func TestClientDisconnectReleasesItsPermit(t *testing.T) {
	withCluster(t, "m1 m2 m3", nil, func(tc *testCluster) {
		tc.createLogsIndex(3)
		g := tc.createGroup("m1", "analytics", cluster.ByUsername, 2)
		c := tc.newHTTPClient()
		defer c.transport.CloseIdleConnections()
		ctx, disconnect := context.WithCancel(tc.t.Context())
		var clients sync.WaitGroup
		for range 2 {
			clients.Go(func() { _, _ = c.search(ctx, "m1", "u1", g, "1h") })
		}
		time.Sleep(time.Second)
		require.Equal(tc.t, 2, tc.permitsHeld("m1", g))
		for _, name := range tc.names {
			require.Equal(tc.t, 2, tc.nodes[name].Data().Stats().Active, name)
		}
		disconnect()
		time.Sleep(time.Second)
		require.Zero(tc.t, tc.permitsHeld("m1", g))
		for _, name := range tc.names {
			require.Zero(tc.t, tc.nodes[name].Data().Stats().Active, name)
		}
		status, err := c.search(tc.t.Context(), "m1", "u1", g, "0ms")
		require.NoError(tc.t, err)
		require.Equal(tc.t, http.StatusOK, status)
		clients.Wait()
		for _, o := range tc.nodes["m1"].Coordinator().Outcomes() {
			if o.Group == g {
				require.EqualValues(tc.t, 2, o.Cancelled)
				require.EqualValues(tc.t, 1, o.Completed)
				require.Zero(tc.t, o.Throttled+o.Failed)
			}
		}
		require.Zero(tc.t, tc.throttledCount("m1", g))
	})
}

// Guards against a permit that is released to the wrong bucket. A group is deleted and recreated under
// the same name while a search holds a permit. Releasing that permit frees none in the new group.
func TestOldPermitIsNotReleasedToARecreatedGroup(t *testing.T) {
	withCluster(t, "m1", nil, func(tc *testCluster) {
		tc.createLogsIndex(1)
		old := tc.createGroup("m1", "analytics", cluster.ByGroup, 2)
		cancelA, doneA := tc.startSlowSearch("m1", "a", old)
		tc.mustPropose("m1", &cluster.DeleteGroup{Name: "analytics"})
		recreated := tc.createGroup("m1", "analytics", cluster.ByGroup, 2)
		require.NotEqual(tc.t, old, recreated)
		cancelB, doneB := tc.startSlowSearch("m1", "b", recreated)
		cancelA()
		<-doneA
		require.Equal(tc.t, 1, tc.permitsHeld("m1", recreated))
		cancelC, doneC := tc.startSlowSearch("m1", "c", recreated)
		require.Empty(tc.t, doneC)
		require.True(tc.t, isThrottled(tc.search(tc.t.Context(), "m1", "d", recreated, 0).err))
		cancelB()
		cancelC()
		<-doneB
		<-doneC
		tc.requireNoPermitsHeld()
	})
}

// Guards against a check and an increment that are not atomic. With a limit of 3, exactly 3 of 200
// simultaneous searches are admitted.
func TestBurstAdmitsExactlyTheLimit(t *testing.T) {
	withCluster(t, "m1", nil, func(tc *testCluster) {
		tc.createLogsIndex(1)
		g := tc.createGroup("m1", "analytics", cluster.ByUsername, 3)
		for round := range testenv.Iterations(20, 500) {
			ctx, disconnect := context.WithCancel(tc.t.Context())
			start := make(chan struct{})
			var all sync.WaitGroup
			var mu sync.Mutex
			throttled := 0
			for range 200 {
				all.Go(func() {
					<-start
					_, err := tc.nodes["m1"].Search(wlm.WithPrincipal(ctx, wlm.Principal{User: "u"}),
						coordinator.Request{Index: "logs", GroupHeader: g, ServiceTime: time.Hour, Query: []byte("{}")})
					if isThrottled(err) {
						mu.Lock()
						defer mu.Unlock()
						throttled++
					}
				})
			}
			close(start)
			synctest.Wait()
			require.Equal(tc.t, 3, tc.nodes["m1"].Data().Stats().Active, "round %d", round)
			require.Equal(tc.t, 3, tc.permitsHeld("m1", g))
			disconnect()
			all.Wait()
			require.Equal(tc.t, 197, throttled)
			require.EqualValues(tc.t, 197*(round+1), tc.throttledCount("m1", g))
		}
		tc.requireNoPermitsHeld()
	})
}
