package simtest_test

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/interleave"
	"github.com/wlmsim/wlmsim/sim/simtest"
	"github.com/wlmsim/wlmsim/wlm"
)

// newAdaptive returns a limiter that admits only one search after a slow one, and one more after each quick one.
// If it leaks, it also keeps the permit of the first slow search.
func newAdaptive(leaks bool) func() limiterFunc {
	return func() limiterFunc {
		var mu sync.Mutex
		held, window, willLeak := 0, 100, leaks
		return func(_ context.Context, _ wlm.Bucket, limit int) (func(), bool) {
			mu.Lock()
			defer mu.Unlock()
			if held >= min(limit, window) {
				return nil, false
			}
			held++
			began := time.Now()
			return func() {
				mu.Lock()
				defer mu.Unlock()
				held, window = held-1, window+1
				if time.Since(began) > time.Second {
					window = 1
				}
				if willLeak {
					held, window, willLeak = held+1, 2, false
				}
			}, true
		}
	}
}

const limitOfFour = "groups: {g: {node_limit: 4}}\n"

func TestLimiterThatRecoversHasLostNoPermit(t *testing.T) {
	const lost = "the limiter has lost a permit"
	t.Run("Run", func(t *testing.T) {
		run := func(leaks, strict bool) string {
			o := withLimiter(instantNode+limitOfFour, newAdaptive(leaks))
			o.FailOnNeedlessDenial = strict
			r, _ := recorded(o, func(c *simtest.Cluster) { c.Search(slow).Wait() })
			return r.text.String()
		}
		assert.Empty(t, run(false, false))
		assert.Contains(t, run(true, false), lost)
		assert.Contains(t, run(false, true), "withheld a free permit for a while")
	})
	// The recovery takes more steps than the test allows for itself.
	t.Run("Node", func(t *testing.T) {
		explore := func(leaks bool) string {
			return interleaved(t, interleave.Options{Schedules: 3, MaxSteps: 1000}, withLimiter(limitOfFour, newAdaptive(leaks)),
				func(_ testing.TB, n *simtest.SingleNode) { n.Search(slow) })
		}
		assert.Empty(t, explore(false))
		assert.Regexp(t, lost+"(?s:.*)had not recovered after [0-9hms.]+ of light load", explore(true))
	})
	t.Run("Node with a wrapper of t", func(t *testing.T) {
		failure := interleavedBody(t, interleave.Options{Schedules: 3, MaxSteps: 1000}, func(t testing.TB) {
			simtest.Node(struct{ testing.TB }{t}, withLimiter(limitOfFour, newAdaptive(true))).Search(slow)
		})
		assert.Contains(t, failure.text, lost)
	})
}

// This limiter gives each user one of the group's permits, so the last count needs several users.
func TestLimiterKnowsTheUserOfEachCall(t *testing.T) {
	var users []string
	o := withLimiter(instantNode+limitOfFour, func() limiterFunc {
		ofGroup, ofUser := newWaiting(), newWaiting()
		return func(ctx context.Context, b wlm.Bucket, limit int) (func(), bool) {
			p, _ := wlm.PrincipalFrom(ctx)
			users = append(users, p.User)
			releaseShare, ok := ofUser(ctx, wlm.Bucket{Principal: p.User}, 1)
			if !ok {
				return nil, false
			}
			release, ok := ofGroup(ctx, b, limit)
			if !ok {
				releaseShare()
				return nil, false
			}
			return func() { release(); releaseShare() }, true
		}
	})
	simtest.Run(t, o, func(c *simtest.Cluster) { c.Search(simtest.Search{Group: "g", User: "alice"}).Wait() })
	require.Equal(t, "alice", users[0])
}
