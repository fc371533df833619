package world_test

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/node"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

const oneSharedSearch = `
cluster: {managers: 1, data: 1, latency: 1ms, failure_detection: opensearch}
groups: {g: {shared_limit: 1}, local: {node_limit: 1}, other: {node_limit: 1}}
steps:
  - {at: 0s, search: first, group: g, via: m1, expect: 200}
`

// lateGrant ends at 2s. The request for a permit has timed out by then, and reaches its owner at 2.001s.
const lateGrant = oneSharedSearch + `
  - {at: 0s, search: limited, group: local, via: m1, expect: 200}
  - {at: 1s, pause: d1, for: 1s}
  - {at: 1s, search: late, group: g, via: m1, expect: 429}
`

// An interception decides when one event of a search gets into the history, if at all.
type interception struct {
	search string
	step   probe.Step
	handle func(record func())
}

func (i interception) run(t *testing.T, text string, o world.Options, body func(*world.Cluster)) *result.Result {
	t.Helper()
	f, err := scenario.Parse("test.yaml", []byte(text))
	require.NoError(t, err)
	r, err := world.RunTampered(f, o, body, func(c *node.Config) {
		recorder := c.Hooks[0]
		c.Hooks[0] = probe.Observer(func(e probe.Event) {
			if e.Search == i.search && e.Step == i.step {
				i.handle(func() { recorder.Reach(e) })
			} else {
				recorder.Reach(e)
			}
		})
	})
	require.NoError(t, err)
	return r
}

// requirePermitsAddUp does not even allow an expected failure, since no message is lost.
func requirePermitsAddUp(t *testing.T, r *result.Result) {
	t.Helper()
	holds(t, r)
	require.Empty(t, messageOfCheck(r, string(scenario.PermitsReturn)))
}

// With synctest.Wait, the owner is the slowest thread of its instant.
func TestRunEndsAfterTheReportOfItsLastRelease(t *testing.T) {
	freed := sync.OnceValue(func() chan struct{} { return make(chan struct{}) }) // It must be made in the bubble.
	slowOwner := interception{"first", probe.SharedReturn, func(record func()) {
		close(freed())
		synctest.Wait()
		record()
	}}
	requirePermitsAddUp(t, slowOwner.run(t, oneSharedSearch, world.Options{}, func(*world.Cluster) {
		<-freed()
	}))
}

// gatedLimiter allows one permit per bucket. Its calls are numbered from 1.
type gatedLimiter struct {
	waitingCall int32 // This call waits for the gate.
	leakingCall int32 // This call's permit is never released.

	gate  chan struct{}
	calls atomic.Int32
	held  sync.Map
}

func (l *gatedLimiter) Acquire(_ context.Context, b wlm.Bucket, _ int) (func(), bool) {
	release := func() { l.held.Delete(b) }
	switch l.calls.Add(1) {
	case l.waitingCall:
		<-l.gate
	case l.leakingCall:
		release = func() {}
	}
	_, full := l.held.Swap(b, true)
	return release, !full
}

func (l *gatedLimiter) onManager(_ context.Context, name string) node.Plugin {
	if name != "m1" {
		return node.Plugin{}
	}
	l.gate = make(chan struct{})
	return node.Plugin{Limiter: l}
}

// The run probes a plugin's limiter after the cluster has settled, so the limiter can hold it there until the owner acts.
func TestOwnerActsAfterTheClusterHasSettled(t *testing.T) {
	for _, row := range []struct {
		name     string
		step     probe.Step
		reported bool
	}{
		{"reported grant", probe.SharedGrant, true},
		{"unreported grant", probe.SharedGrant, false},
		{"unreported release", probe.SharedReturn, false},
	} {
		t.Run(row.name, func(t *testing.T) {
			limiter := gatedLimiter{waitingCall: 2}
			owner := interception{"late", row.step, func(record func()) {
				if row.reported {
					record()
					close(limiter.gate)
					return
				}
				close(limiter.gate)
				synctest.Wait()
				record()
			}}
			requirePermitsAddUp(t, owner.run(t, lateGrant, world.Options{Plugin: limiter.onManager}, func(*world.Cluster) {}))
		})
	}
}

// runWithAbandonedSearch lets a search without a client arrive while the first of two buckets is being probed.
func runWithAbandonedSearch(t *testing.T, limiter *gatedLimiter) *result.Result {
	const text = oneSharedSearch + `
  - {at: 0s, search: limited, group: local, via: m1}
  - {at: 500ms, search: second, group: other, via: m1}
`
	arrival := interception{"abandoned", probe.CoordinatorRead, func(record func()) {
		close(limiter.gate)
		synctest.Wait()
		record()
	}}
	return arrival.run(t, text, world.Options{HTTP: true, Plugin: limiter.onManager}, func(c *world.Cluster) {
		time.Sleep(time.Second)
		address, err := c.Address("m1")
		require.NoError(t, err)
		conn, err := c.Client().Dial(c.Context(), address)
		require.NoError(t, err)
		defer conn.Close()
		_, err = conn.Write([]byte("GET /_search HTTP/1.1\r\nHost: m1\r\nX-Opaque-Id: abandoned\r\n\r\n"))
		require.NoError(t, err)
	})
}

func TestAbandonedSearchArrivesAfterTheClusterHasSettled(t *testing.T) {
	requirePermitsAddUp(t, runWithAbandonedSearch(t, &gatedLimiter{waitingCall: 3}))
}

func TestAbandonedSearchHidesNoLeakOfALimiter(t *testing.T) {
	r := runWithAbandonedSearch(t, &gatedLimiter{waitingCall: 3, leakingCall: 2})
	require.Equal(t, check.Failed, r.Verdict)
	require.Contains(t, messageOfCheck(r, string(scenario.PermitsReturn)), "the limiter has lost a permit")
}

// Guards against a wait for the owner's report that excuses a missing one.
func TestOwnerThatDropsAPermitFailsGrantsMatch(t *testing.T) {
	silentOwner := interception{"first", probe.SharedReturn, func(func()) {}}
	r := silentOwner.run(t, oneSharedSearch, world.Options{}, func(*world.Cluster) { time.Sleep(time.Second) })
	require.Equal(t, check.Failed, r.Verdict)
	require.Contains(t, messageOfCheck(r, string(scenario.GrantsMatch)), "an owner lost track of a shared permit")
}

// The cancelled search gives up its shard request, which arrives just after 9s.
func TestShardTaskThatEndsAfterTheHistoryIsNotExpected(t *testing.T) {
	const text = oneSharedSearch + `
  - {at: 1s, link: [m1, d1], latency: 8s, for: 10ms}
  - {at: 1s, search: cancelled, via: m1, takes: 1ms}
  - {at: 1100ms, end: cancelled}
`
	var checks []check.Result
	_, err := drive(t, text, func(c *world.Cluster) {
		time.Sleep(9 * time.Second)
		checks = c.JudgeAfter(func() { time.Sleep(time.Second) })
	})
	require.NoError(t, err)
	stats := checks[slices.IndexFunc(checks, func(c check.Result) bool { return c.Name == string(scenario.StatsMatch) })]
	require.Equal(t, check.Passed, stats.Verdict, stats.Message)
}

func TestSkippedProbeKeepsALeakButNoPass(t *testing.T) {
	require.Contains(t, checksAfterASkippedProbe(t, &gatedLimiter{leakingCall: 1}), "the limiter has lost a permit")
	require.Contains(t, checksAfterASkippedProbe(t, &gatedLimiter{}), "searches are still running")
}

// checksAfterASkippedProbe probes a limiter while its node is idle, and again while a search runs.
func checksAfterASkippedProbe(t *testing.T, limiter *gatedLimiter) string {
	const text = oneSharedSearch + `
  - {at: 0s, search: limited, group: local, via: m1}
  - {at: 1500ms, search: running, via: m1, takes: 1s}
`
	var checks []check.Result
	_, err := drive(t, text, func(c *world.Cluster) {
		for range 2 {
			time.Sleep(time.Second)
			c.ProbeLimiters()
		}
		time.Sleep(time.Second)
		checks = c.JudgeAfter(func() {})
	}, func(o *world.Options) { o.Plugin = limiter.onManager })
	require.NoError(t, err)
	return fmt.Sprint(checks)
}
