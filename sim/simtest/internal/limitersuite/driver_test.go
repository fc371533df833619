package limitersuite_test

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/applier"
	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/simtest"
	"github.com/wlmsim/wlmsim/wlm"
)

// spy records all that a plugin can see of its calls, from the first search on.
type spy struct {
	mu    sync.Mutex
	calls []string
}

func (s *spy) note(format string, args ...any) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.calls = append(s.calls, fmt.Sprintf(format, args...))
}

func (s *spy) plugin(node context.Context, name string) simtest.Plugin {
	s.calls = nil
	inner, groupNames := newQueue(""), new(sync.Map)
	describe := func(state *cluster.State) string {
		g := state.GroupNamed("g")
		if g == nil {
			return "none"
		}
		groupNames.Store(g.ID, g.Name)
		if g.Throttling == nil {
			return "no limit"
		}
		limit, _ := g.Throttling.Limits()
		return fmt.Sprint(limit, " by ", g.Throttling.Dimension(), ", ", state.Mode())
	}
	listen := func(prev, next *cluster.State) error {
		if before, after := describe(prev), describe(next); before != "none" && before != after {
			s.note("listener: from %s to %s", before, after)
		}
		return nil
	}
	acquire := func(ctx context.Context, b wlm.Bucket, limit int) (func(), bool) {
		group, _ := groupNames.Load(b.Group)
		p, known := wlm.PrincipalFrom(ctx)
		call := fmt.Sprintf("%s: group %v by %s %q, limit %d, user %v %v", name, group, b.By, b.Principal, limit, p, known)
		s.note("acquire %s", call)
		release, ok := inner.Acquire(ctx, b, limit)
		s.note("return %v: search %v, node %v", ok, ctx.Err(), node.Err())
		return func() {
			s.note("release %s: search %v, node %v", call, ctx.Err(), node.Err())
			release()
		}, ok
	}
	return simtest.Plugin{Limiter: limiterFunc(acquire), Listeners: []applier.Listener{{Name: "spy", Change: listen}}}
}

func TestDriverCallsAPluginAsANodeDoes(t *testing.T) {
	var ofDriver, ofNode spy
	const steps = "search search:bob cancel search:bob end limit:2 search:nobody abort abort " +
		"by:username search search:nobody by:role search:bob limit:0 search delete search abort*2"
	spying := func(string) (plugin, simtest.LimiterOptions) { return ofDriver.plugin, simtest.LimiterOptions{} }
	require.Empty(t, runCase(t, steps, spying, "").failure)

	simtest.Run(t, simtest.Options{Plugin: ofNode.plugin, Scenario: `
cluster: {nodes: 1, latency: 0s, indices: {logs: {shards: 1}}}
users: {alice: [alice], bob: [bob]}
groups: {g: {node_limit: 1}}`}, func(c *simtest.Cluster) {
		const moment = 100 * time.Millisecond
		search := func(user string, takes time.Duration) *simtest.PendingSearch {
			defer time.Sleep(moment)
			return c.Search(simtest.Search{Group: "g", User: user, Takes: takes})
		}
		cancel := func(s *simtest.PendingSearch) {
			s.Cancel()
			time.Sleep(moment)
		}
		update := func(request string) {
			require.Equal(t, 200, c.Ask(request).Status, request)
			time.Sleep(moment)
		}

		first := search("alice", 6*moment)
		cancel(search("bob", time.Minute))
		second := search("bob", time.Minute)
		first.Wait()
		update("put_group: g, node_limit: 2")
		third := search("", time.Minute)
		cancel(second)
		cancel(third)

		update("put_group: g, by: username")
		fourth := search("alice", time.Minute)
		search("", moment)
		update("put_group: g, by: role")
		fifth := search("bob", time.Minute)
		update("put_group: g, node_limit: none")
		search("alice", moment)
		update("delete_group: g")
		search("alice", moment)
		cancel(fourth)
		cancel(fifth)
	})

	// The driver's ending follows these calls.
	require.Greater(t, len(ofNode.calls), 20)
	require.Equal(t, ofNode.calls, ofDriver.calls[:len(ofNode.calls)])
}
