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
	"github.com/wlmsim/wlmsim/internal/synctest"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/wlm"
)

// WlmNodeThrottlingIT: what a second search in flight meets, and what is left.
func TestASecondSearchInFlightIsRefused(t *testing.T) {
	for _, profile := range []string{wlm.ProfileReviewed, wlm.Profile310} {
		t.Run(profile, func(t *testing.T) {
			inSurface(t, "m1 d1", profile, 1, nil, func(s *surface) {
				leave, first := s.start("m1", http.MethodPost, "/logs/_search", costs("10s"))
				defer leave()
				before := s.nodes["m1"].Coordinator().Running()
				r := s.do("m1", http.MethodPost, "/logs/_search", "")
				require.Equal(t, http.StatusTooManyRequests, r.status)
				require.Equal(t, uint64(1), s.throttledCount("m1", s.group))
				require.Equal(t, before, s.nodes["m1"].Coordinator().Running(), "the refused one is no search in flight")
				require.Equal(t, http.StatusOK, (<-first).status)
				require.Equal(t, http.StatusOK, s.do("m1", http.MethodPost, "/logs/_search", "").status)
				require.Zero(t, s.nodes["m1"].Coordinator().Running())
				require.Contains(t, s.do("d1", http.MethodGet, "/_nodes/m1/stats", "").body, `"search_response_status":{"success":2,"user_error":1,"system_failure":0}`)
			})
		})
	}
}

// Guards against a permit that leaks when its client disconnects. A client that closes its
// connection gives its permit back within a second, its data nodes stop, and the search counts as
// cancelled.
func TestAClientThatGoesAwayKeepsNoPermit(t *testing.T) {
	inLab(t, "m1 m2 m3", nil, func(l *lab) {
		l.index(3)
		g := l.group("m1", "analytics", cluster.ByUsername, 2)
		c := l.client()
		defer c.transport.CloseIdleConnections()
		ctx, leave := context.WithCancel(l.t.Context())
		var clients sync.WaitGroup
		for range 2 {
			clients.Go(func() { _, _ = c.search(ctx, "m1", "u1", g, "1h") })
		}
		time.Sleep(time.Second)
		require.Equal(l.t, 2, l.held("m1", g))
		for _, name := range l.names {
			require.Equal(l.t, 2, l.nodes[name].Data().Stats().Active, name)
		}
		leave()
		time.Sleep(time.Second)
		require.Zero(l.t, l.held("m1", g))
		for _, name := range l.names {
			require.Zero(l.t, l.nodes[name].Data().Stats().Active, name)
		}
		status, err := c.search(l.t.Context(), "m1", "u1", g, "0ms")
		require.NoError(l.t, err)
		require.Equal(l.t, http.StatusOK, status)
		clients.Wait()
		for _, o := range l.nodes["m1"].Coordinator().Outcomes() {
			if o.Group == g {
				require.EqualValues(l.t, 2, o.Cancelled)
				require.EqualValues(l.t, 1, o.Completed)
				require.Zero(l.t, o.Throttled+o.Failed)
			}
		}
		require.Zero(l.t, l.throttledCount("m1", g))
	})
}

// Guards against a permit that is released to the wrong bucket. A permit goes back to the counter
// that it was taken from, also when its group was deleted and made again meanwhile.
func TestAReleaseFindsItsOwnGroupAfterItWasMadeAgain(t *testing.T) {
	inLab(t, "m1", nil, func(l *lab) {
		l.index(1)
		old := l.group("m1", "analytics", cluster.ByGroup, 2)
		leaveA, doneA := l.hold("m1", "a", old)
		l.mustPropose("m1", &cluster.DeleteGroup{Name: "analytics"})
		again := l.group("m1", "analytics", cluster.ByGroup, 2)
		require.NotEqual(l.t, old, again)
		leaveB, doneB := l.hold("m1", "b", again)
		leaveA()
		<-doneA
		require.Equal(l.t, 1, l.held("m1", again))
		leaveC, doneC := l.hold("m1", "c", again)
		require.Empty(l.t, doneC)
		require.True(l.t, throttled(l.search(l.t.Context(), "m1", "d", again, 0).err))
		leaveB()
		leaveC()
		<-doneB
		<-doneC
		l.requireNoPermit()
	})
}

// Guards against a check and an increment that are not atomic. Of 200 searches at once in a bucket
// of three, three get in.
func TestOfManySearchesAtOnceExactlyTheLimitGetsIn(t *testing.T) {
	inLab(t, "m1", nil, func(l *lab) {
		l.index(1)
		g := l.group("m1", "analytics", cluster.ByUsername, 3)
		for round := range testenv.Iterations(20, 500) {
			ctx, leave := context.WithCancel(l.t.Context())
			fire := make(chan struct{})
			var all sync.WaitGroup
			var mu sync.Mutex
			refused := 0
			for range 200 {
				all.Go(func() {
					<-fire
					_, err := l.nodes["m1"].Search(wlm.WithPrincipal(ctx, wlm.Principal{User: "u"}),
						coordinator.Request{Index: "logs", GroupHeader: g, ServiceTime: time.Hour, Query: []byte("{}")})
					if throttled(err) {
						mu.Lock()
						defer mu.Unlock()
						refused++
					}
				})
			}
			close(fire)
			synctest.Wait()
			require.Equal(l.t, 3, l.nodes["m1"].Data().Stats().Active, "round %d", round)
			require.Equal(l.t, 3, l.held("m1", g))
			leave()
			all.Wait()
			require.Equal(l.t, 197, refused)
			require.EqualValues(l.t, 197*(round+1), l.throttledCount("m1", g))
		}
		l.requireNoPermit()
	})
}
