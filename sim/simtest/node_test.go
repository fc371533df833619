package simtest_test

import (
	"context"
	"fmt"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/exact"
	"github.com/wlmsim/wlmsim/sim/interleave"
	"github.com/wlmsim/wlmsim/sim/simtest"
	"github.com/wlmsim/wlmsim/wlm"
)

func needOverlay(t testing.TB) {
	t.Helper()
	if !exact.Enabled {
		t.Skip("needs the overlay: make test-exact")
	}
}

// fatal is a test that records why it ended.
type fatal struct {
	testing.TB
	text string
}

func (f *fatal) Fatal(args ...any) {
	f.text = fmt.Sprint(args...)
	runtime.Goexit()
}

// interleaved explores a node, and returns the failure or "".
func interleaved(t testing.TB, bounds interleave.Options, o simtest.Options, actors func(testing.TB, *simtest.SingleNode)) string {
	needOverlay(t)
	f := &fatal{TB: t}
	var test sync.WaitGroup
	test.Go(func() { interleave.Test(f, bounds, func(t testing.TB) { actors(t, simtest.Node(t, o)) }) })
	test.Wait()
	return f.text
}

// twoSearches does not wait for their responses: the node has to.
func twoSearches(_ testing.TB, n *simtest.SingleNode) {
	n.Search(slow)
	n.Search(slow)
}

var few = interleave.Options{Schedules: int(draws(100, 10_000))}

func TestNodePassesWithACorrectLimiter(t *testing.T) {
	for _, o := range []simtest.Options{withLimiter(limitOfOne, newWaiting), {Scenario: limitOfOne}} {
		for _, early := range []bool{false, true} {
			require.Empty(t, interleaved(t, interleave.Options{Schedules: few.Schedules, EarlyTimers: early}, o, func(t testing.TB, n *simtest.SingleNode) {
				var actors sync.WaitGroup
				actors.Go(func() { assert.Equal(t, 200, n.Ask("put_group: g, node_limit: 2, id: put").Status) })
				actors.Go(func() { n.Search(slow).Cancel() })
				actors.Go(func() { n.Search(slow).Wait() })
				actors.Go(func() { n.Search(simtest.Search{Group: "g"}).Wait() })
				actors.Wait()
			}))
		}
	}
}

func TestNodeExploresEachOutcomeOfACancellation(t *testing.T) {
	seen := map[string]bool{}
	require.Empty(t, interleaved(t, few, withLimiter(limitOfOne, newWaiting), func(_ testing.TB, n *simtest.SingleNode) {
		search := n.Search(simtest.Search{Group: "g", User: "alice"})
		search.Cancel()
		seen[fmt.Sprint(search.Wait().Status, n.Permits("g").Held, n.Stats("g").TotalThrottled)] = true
	}))
	require.Equal(t, map[string]bool{"0 0 0": true, "200 0 0": true}, seen)
}

func TestNodeChecksTheInvariantsOfEachSchedule(t *testing.T) {
	for want, broken := range brokenLimiters {
		o := withLimiter(limitOfOne, func() limiterFunc { return broken(newWaiting()) })
		assert.Contains(t, interleaved(t, few, o, twoSearches), want)
	}
}

func TestNodeFindsACheckThenActRace(t *testing.T) {
	racy := func() limiterFunc {
		var held atomic.Int64
		return func(_ context.Context, _ wlm.Bucket, limit int) (func(), bool) {
			if held.Load() >= int64(limit) {
				return nil, false
			}
			held.Add(1)
			return func() { held.Add(-1) }, true
		}
	}
	failure := interleaved(t, few, withLimiter(limitOfOne, racy), twoSearches)
	require.Contains(t, failure, "permits_bounded failed: a bucket had more concurrent searches than its limit allows")
	require.Regexp(t, `preempted before atomic.Int64.Add at\s+simtest/node_test.go`, failure)
}

func TestNodeReportsALimiterThatNeverReturns(t *testing.T) {
	stuck := func() limiterFunc {
		return func(ctx context.Context, _ wlm.Bucket, _ int) (func(), bool) {
			<-ctx.Done()
			return nil, false
		}
	}
	failure := interleaved(t, few, withLimiter(limitOfOne, stuck), func(t testing.TB, n *simtest.SingleNode) { n.Search(slow).Wait() })
	require.Regexp(t, `(?s)^deadlock.*receive at simtest/node_test.go`, failure)
}

func TestNodeRefusesWhatItCannotDo(t *testing.T) {
	for want, o := range map[string]simtest.Options{
		"has no steps, load":         {Scenario: "steps: [{at: 1s, search: one}]"},
		"Limit is for Run":           {Limit: time.Second},
		"cluster.latency is ignored": {Scenario: "cluster: {latency: 1s}", FailOnWarning: true},
		`unknown key "grops"`:        {Scenario: "grops: {}"},
	} {
		assert.Contains(t, interleaved(t, few, o, twoSearches), want)
	}
	crash := func(_ testing.TB, n *simtest.SingleNode) { n.Ask("crash: m1, id: down") }
	assert.Contains(t, interleaved(t, few, simtest.Options{}, crash), "a single node takes only requests")
	typo := func(_ testing.TB, n *simtest.SingleNode) { n.Stats("typo") }
	assert.Contains(t, interleaved(t, few, simtest.Options{}, typo), "no group ever had that name")
}

// BenchmarkNode explores two searches that compete for the one permit of a queueing limiter.
func BenchmarkNode(b *testing.B) {
	bounds, o := interleave.Options{Schedules: 10}, withLimiter(limitOfOne, newWaiting)
	require.Empty(b, interleaved(b, bounds, o, twoSearches)) // reads the sources, once per process
	bounds.Schedules = 1000
	for b.Loop() {
		require.Empty(b, interleaved(b, bounds, o, twoSearches))
	}
	b.ReportMetric(float64(b.N*bounds.Schedules)/b.Elapsed().Seconds(), "schedules/s")
}
