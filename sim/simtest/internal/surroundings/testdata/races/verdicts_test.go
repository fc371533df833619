// Package races has a user's tests. Those named Correct must pass, and those named Buggy must fail.
package races

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/wlmsim/wlmsim/sim/interleave"
	"github.com/wlmsim/wlmsim/sim/simtest"
	"github.com/wlmsim/wlmsim/wlm"
)

// limiter has the permits of one bucket. The buggy version unlocks between its check and its update.
type limiter struct {
	buggy bool
	delay time.Duration // between the two, for a test that does not preempt

	mu   sync.Mutex
	held int
}

func (l *limiter) Acquire(_ context.Context, _ wlm.Bucket, limit int) (release func(), ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.held >= limit {
		return nil, false
	}
	if l.buggy {
		l.mu.Unlock()
		time.Sleep(l.delay)
		l.mu.Lock()
	}
	l.held++
	return func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.held--
	}, true
}

func withLimiter(scenario string, buggy bool, delay time.Duration) simtest.Options {
	return simtest.Options{Scenario: scenario, Plugin: func(context.Context, string) simtest.Plugin {
		return simtest.Plugin{Limiter: &limiter{buggy: buggy, delay: delay}}
	}}
}

const (
	oneLimit     = "groups: {g: {node_limit: 1}}\n"
	smallCluster = "cluster: {managers: 1, data: 1}\n"
	twoSearches  = `
  actors:
    first: [{search: first, group: g, hold: true}]
    second: [{search: second, group: g, hold: true}]
expect: [never: first == 429 and second == 429]`
)

func TestCorrectRun(t *testing.T) { testRun(t, false) }
func TestBuggyRun(t *testing.T)   { testRun(t, true) }

func testRun(t *testing.T, buggy bool) {
	t.Parallel()
	const load = "load: {a: {group: g, rate: 200/s, for: 1s}}"
	r := simtest.Run(t, withLimiter(smallCluster+oneLimit+load, buggy, 100*time.Millisecond), nil)
	if !buggy {
		t.Log("trace hash:", r.TraceHash)
	}
}

func TestCorrectExplore(t *testing.T) { testExplore(t) }
func TestBuggyExplore(t *testing.T)   { testExplore(t, "switches.acquire=rollback") }

func testExplore(t *testing.T, set ...string) {
	t.Parallel()
	const scenario = oneLimit + "explore:\n  node: m1" + twoSearches
	simtest.Explore(t, simtest.Exploration{Scenario: scenario, Set: set, Failures: t.TempDir(), Shrink: time.Nanosecond})
}

var wholeCluster = simtest.Exploration{Scenario: smallCluster + oneLimit + "explore:" + twoSearches, Schedules: 3}

func TestCorrectExploreOfACluster(t *testing.T) {
	t.Parallel()
	simtest.Explore(t, wholeCluster)
}

func TestCorrectNode(t *testing.T) { testNode(t, false) }
func TestBuggyNode(t *testing.T)   { testNode(t, true) }

func testNode(t *testing.T, buggy bool) {
	t.Parallel()
	interleave.Test(t, interleave.Options{Schedules: 30}, func(t testing.TB) {
		node := simtest.Node(t, withLimiter(oneLimit, buggy, time.Millisecond))
		first := node.Search(simtest.Search{Group: "g", Takes: time.Second})
		second := node.Search(simtest.Search{Group: "g", Takes: time.Second})
		first.Wait()
		second.Wait()
	})
}

func TestCorrectInterleave(t *testing.T) { testInterleave(t, false) }
func TestBuggyInterleave(t *testing.T)   { testInterleave(t, true) }

func testInterleave(t *testing.T, buggy bool) {
	t.Parallel()
	interleave.Test(t, interleave.Options{Schedules: 200}, func(t testing.TB) {
		l := &limiter{buggy: buggy}
		var admitted atomic.Int32
		var wg sync.WaitGroup
		for range 2 {
			wg.Go(func() {
				if _, ok := l.Acquire(t.Context(), wlm.Bucket{}, 1); ok {
					admitted.Add(1)
				}
			})
		}
		wg.Wait()
		if admitted.Load() > 1 {
			t.Error("both were admitted")
		}
	})
}
