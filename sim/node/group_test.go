package node_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/node"
	"github.com/wlmsim/wlmsim/wlm"
)

// Guards against rules that outlive their group. A group that a rule points to is not deleted, and
// the refusal names the rule.
func TestAGroupThatRulesPointToIsNotDeleted(t *testing.T) {
	inSurface(t, "m1", wlm.ProfileReviewed, 1, nil, func(s *surface) {
		rule := s.nodes["m1"].NewID()
		s.mustPropose("m1", &cluster.CreateRule{Rule: cluster.Rule{ID: rule, Description: "u1 goes to g", WorkloadGroup: s.group, Usernames: []string{"u1"}}})
		s.nodes["m1"].Coordinator().RefreshRules()
		ctx, none := s.lab.t.Context(), []string{"X-Opaque-Id", "x"}
		leaving, leave := context.WithCancel(ctx)
		held := make(chan reply, 1)
		go func() { held <- s.as(leaving, "u1", "m1", http.MethodPost, "/logs/_search", costs("1h"), none...) }()
		time.Sleep(100 * time.Millisecond)
		require.Equal(t, 1, s.held("m1", s.group))

		r := s.do("m1", http.MethodDelete, "/_wlm/workload_group/g", "")
		require.GreaterOrEqual(t, r.status, 400, r.body)
		require.Contains(t, r.body, rule, "the refusal names the rules")
		r = s.do("m1", http.MethodGet, "/_rules/workload_group", "")
		require.Equal(t, http.StatusOK, r.status)
		require.Contains(t, r.body, rule)
		require.Equal(t, http.StatusTooManyRequests, s.as(ctx, "u1", "m1", http.MethodPost, "/logs/_search", "", none...).status, "the group is still there")
		leave()
		<-held
		time.Sleep(time.Second)
		require.Zero(t, s.held("m1", s.group))

		require.Equal(t, http.StatusOK, s.do("m1", http.MethodDelete, "/_rules/workload_group/"+rule, "").status)
		require.Equal(t, http.StatusOK, s.do("m1", http.MethodDelete, "/_wlm/workload_group/g", "").status)
		require.Equal(t, http.StatusOK, s.as(ctx, "u1", "m1", http.MethodPost, "/logs/_search", "", none...).status, "the view of the rules is older: untagged")
		again := s.newGroup("g", cluster.ByGroup, 1)
		require.NotEqual(t, s.group, again)
		stats, err := s.nodes["m1"].Throttle().Stats([]string{again})
		require.NoError(t, err)
		require.Equal(t, wlm.GroupStats{ID: again}, stats[0], "its counters start at 0")
	})
}

// Guards against a race between group changes and reads of the counters. Groups come and go through
// the leader while a follower refuses searches in a full group and its stats are read.
func TestTheRegistryHoldsWhileGroupsComeAndGo(t *testing.T) {
	warnings := &recorder{}
	inLab(t, "m1 m2 m3", func(c *node.Config) { c.Log = slog.New(warnings) }, func(l *lab) {
		l.index(3)
		leader, follower := l.leader(), l.follower()
		g := l.group(leader, "full", cluster.ByGroup, 1)
		release, done := l.hold(follower, "holder", g)

		ctx, stop := context.WithCancel(l.t.Context())
		var load sync.WaitGroup
		var refused, others [32]int
		for i := range refused {
			load.Go(func() {
				for ctx.Err() == nil {
					if throttled(l.search(ctx, follower, fmt.Sprint(i), g, 0).err) {
						refused[i]++
					} else {
						others[i]++
					}
					time.Sleep(time.Millisecond)
				}
			})
		}
		for range 4 {
			load.Go(func() {
				for ctx.Err() == nil {
					_, err := l.nodes[follower].Throttle().Stats(nil)
					require.NoError(l.t, err)
					time.Sleep(time.Millisecond)
				}
			})
		}
		for i := range testenv.Iterations(120, 5000) {
			name := fmt.Sprintf("g%d", i/2%50)
			if i%2 == 0 {
				l.group(leader, name, cluster.ByGroup, 1)
			} else {
				l.mustPropose(leader, &cluster.DeleteGroup{Name: name})
			}
		}
		stop()
		load.Wait()
		release()
		<-done
		for i := range refused {
			require.Positive(l.t, refused[i])
			require.Zero(l.t, others[i], "a search in the full group was not refused")
		}
		for name, n := range l.nodes {
			stats, err := n.Throttle().Stats(nil)
			require.NoError(l.t, err)
			require.ElementsMatch(l.t, []string{cluster.DefaultGroupID, g}, idsOf(stats), name)
		}
		l.requireNoPermit()
	})
	require.Empty(t, warnings.matching("listener"), "no listener failed")
}

// Guards against lenient or lossy parsing of JSON numbers and keys. Over HTTP, the greatest limit
// is taken, and reads back the same on every node; one more is refused, and no version moves.
func TestTheGreatestLimitReadsBackTheSameOnEveryNode(t *testing.T) {
	inLab(t, "m1 m2 m3", nil, func(l *lab) {
		c := l.client()
		defer c.transport.CloseIdleConnections()
		send := func(method, name, path, body string) (int, string) {
			request, err := http.NewRequestWithContext(l.t.Context(), method, c.url(name)+path, strings.NewReader(body))
			require.NoError(l.t, err)
			request.Header.Set("Content-Type", "application/json")
			request.Header.Set("Content-Type", "application/json")
			response, err := c.Do(request)
			require.NoError(l.t, err)
			defer response.Body.Close()
			text, err := io.ReadAll(response.Body)
			require.NoError(l.t, err)
			return response.StatusCode, string(text)
		}
		const group = `{"name":"g","resiliency_mode":"enforced","resource_limits":{"cpu":0.1},"throttling":{"attribute":"group","node_limit":%s}}`
		for _, limit := range []string{"2147483648", "9007199254740993", "1e1", "10.0"} {
			before := l.nodes["m2"].State().Version()
			status, text := send(http.MethodPut, "m2", "/_wlm/workload_group", fmt.Sprintf(group, limit))
			require.Equal(l.t, http.StatusBadRequest, status, text)
			require.Contains(l.t, text, "node_limit")
			for _, name := range l.names {
				require.Equal(l.t, before, l.nodes[name].State().Version(), name)
			}
		}
		status, text := send(http.MethodPut, "m2", "/_wlm/workload_group", fmt.Sprintf(group, "2147483647"))
		require.Equal(l.t, http.StatusOK, status, text)
		for _, name := range l.names {
			for _, path := range []string{"/_wlm/workload_group/g", "/_wlm/workload_group/g?local=true"} {
				status, text := send(http.MethodGet, name, path, "")
				require.Equal(l.t, http.StatusOK, status, text)
				require.Contains(l.t, text, `"node_limit":2147483647}`, "%s of %s", path, name)
			}
		}
	})
}

// Guards against a partial update that overwrites other fields. Two partial updates through two
// nodes at once lose nothing, on every node and after a restart.
func TestTwoPartialUpdatesThroughTwoNodesLoseNothing(t *testing.T) {
	inLab(t, "m1 m2 m3", nil, func(l *lab) {
		l.group("m1", "analytics", cluster.ByUsername, 5)
		for round := range testenv.Iterations(100, 500) {
			reset := &cluster.UpdateGroup{
				Name: "analytics", ResourceLimits: map[string]float64{"cpu": 0.3},
				Throttling: cluster.ThrottlingPatch{NodeLimit: cluster.Give(int64(5))},
			}
			l.mustPropose("m1", reset)
			updates := []*cluster.UpdateGroup{
				{Name: "analytics", Throttling: cluster.ThrottlingPatch{NodeLimit: cluster.Give(int64(7))}},
				{Name: "analytics", ResourceLimits: map[string]float64{"cpu": 0.4}},
			}
			var both sync.WaitGroup
			errs := make([]error, len(updates))
			for i, name := range []string{"m2", "m3"} {
				both.Go(func() { _, errs[i] = l.propose(name, updates[i]) })
			}
			both.Wait()
			require.NoError(l.t, errors.Join(errs...))
			for _, name := range l.names {
				g := l.nodes[name].State().GroupNamed("analytics")
				require.EqualValues(l.t, 7, *g.Throttling.NodeLimit, "round %d on %s", round, name)
				require.Equal(l.t, 0.4, g.ResourceLimits["cpu"], "round %d on %s", round, name)
			}
		}
		for _, patch := range []struct {
			name  string
			patch cluster.ThrottlingPatch
			left  bool // whether the throttling is there afterwards
			fails bool
		}{
			{"absent changes nothing", cluster.ThrottlingPatch{}, true, false},
			{"a null limit of a group by username is refused", cluster.ThrottlingPatch{NodeLimit: cluster.Null[int64]()}, true, true},
			{"null or {} removes it", cluster.ThrottlingPatch{Clear: true}, false, false},
		} {
			_, err := l.propose("m2", &cluster.UpdateGroup{Name: "analytics", Throttling: patch.patch})
			require.Equal(l.t, patch.fails, err != nil, "%s: %v", patch.name, err)
			for _, name := range l.names {
				require.Equal(l.t, patch.left, l.nodes[name].State().GroupNamed("analytics").Throttling != nil, "%s on %s", patch.name, name)
			}
		}
		before := l.nodes["m1"].State()
		for _, name := range l.names {
			l.crash(name)
		}
		for _, name := range l.names {
			l.start(name)
		}
		l.awaitReady(l.names...)
		for _, name := range l.names {
			require.Empty(l.t, cluster.Diff(before, l.nodes[name].State()), name)
		}
	})
}
