package simtest_test

import (
	"context"
	"fmt"
	"math"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/applier"
	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/sim/simtest"
	"github.com/wlmsim/wlmsim/wlm"
)

// resizable is a semaphore for one bucket, whose waiters get the benefit of a new size.
type resizable struct {
	mu         sync.Mutex
	size, held int
	changed    chan struct{}
}

// update makes a change, and wakes the waiters.
func (s *resizable) update(change func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change()
	close(s.changed)
	s.changed = make(chan struct{})
}

func (s *resizable) Acquire(ctx context.Context, _ wlm.Bucket, limit int) (func(), bool) {
	s.update(func() { s.size = limit })

	s.mu.Lock()
	for s.held >= s.size {
		changed := s.changed
		s.mu.Unlock()
		select {
		case <-changed:
		case <-ctx.Done():
			return nil, false
		}
		s.mu.Lock()
	}
	s.held++
	s.mu.Unlock()
	return func() { s.update(func() { s.held-- }) }, true
}

func resizedByCallers() simtest.Plugin {
	return simtest.Plugin{Limiter: &resizable{changed: make(chan struct{})}}
}

func resizedByListener() simtest.Plugin {
	s := &resizable{changed: make(chan struct{})}
	resize := func(_, next *cluster.State) error {
		size := math.MaxInt
		if g := next.GroupNamed("g"); g != nil {
			size, _ = g.Throttling.Limits()
		}
		s.update(func() { s.size = size })
		return nil
	}
	return simtest.Plugin{Limiter: s, Listeners: []applier.Listener{{Name: "resize", Change: resize}}}
}

// forgetful counts anew for each limit, and so overlooks the searches in flight. Each call first waits for delay.
func forgetful(delay time.Duration) func() simtest.Plugin {
	return func() simtest.Plugin {
		byLimit := map[int]limiterFunc{10: newWaiting(), 2: newWaiting()}
		return simtest.Plugin{Limiter: limiterFunc(func(ctx context.Context, b wlm.Bucket, limit int) (func(), bool) {
			time.Sleep(delay)
			return byLimit[limit](ctx, b, limit)
		})}
	}
}

// slowToReturn is correct, but a search under a limit of 1 learns of its grant only after later searches.
func slowToReturn() simtest.Plugin {
	acquire := newWaiting()
	return simtest.Plugin{Limiter: limiterFunc(func(ctx context.Context, b wlm.Bucket, limit int) (func(), bool) {
		if limit > 1 {
			time.Sleep(3 * time.Second)
		} else {
			defer time.Sleep(3 * time.Second)
		}
		return acquire(ctx, b, limit)
	})}
}

// requester is a cluster or a single node.
type requester interface {
	Search(simtest.Search) *simtest.PendingSearch
	Ask(string) scenario.Answer
}

func TestLimiterIsHeldToAChangedLimit(t *testing.T) {
	testenv.Slow(t)
	const overrun = `(?s)permits_bounded failed: the limiter granted a permit although its bucket was full.* `
	rows := []struct {
		name          string
		plugin        func() simtest.Plugin
		limit, change string
		before, after int    // searches around the change
		failure       string // "" for a pass
	}{
		{"a sixth permit under 2", forgetful(0), "10", "put_group: g, node_limit: 2", 5, 1, overrun + "to 6, although the limit is 2"},
		{"two waiters for one free permit", forgetful(time.Millisecond), "10", "put_group: g, node_limit: 2", 1, 2, overrun + "to 3, although the limit is 2"},
		{"the last free permit", forgetful(0), "10", "put_group: g, node_limit: 2", 1, 1, ""},
		{"waiting under a lowered limit", resizedByCallers, "10", "put_group: g, node_limit: 2", 3, 1, ""},
		{"grants that return out of order", slowToReturn, "10", "put_group: g, node_limit: 1", 2, 1, ""},
		{"a raise that a caller brings", resizedByCallers, "1", "put_group: g, node_limit: 5", 2, 1, ""},
		{"a raise that a listener brings", resizedByListener, "1", "put_group: g, node_limit: 5", 2, 0, ""},
		{"a deleted group", resizedByListener, "1", "delete_group: g", 2, 0, ""},
	}
	for _, row := range rows {
		groups := "groups: {g: {node_limit: " + row.limit + "}}"
		plugin := func(context.Context, string) simtest.Plugin { return row.plugin() }
		play := func(t testing.TB, r requester) {
			for range row.before {
				r.Search(slow)
			}
			time.Sleep(time.Second)
			assert.Equal(t, 200, r.Ask(row.change+", id: change").Status)
			time.Sleep(time.Second)
			for range row.after {
				r.Search(slow)
			}
		}
		judge := func(t *testing.T, failure string) {
			if row.failure == "" {
				require.Empty(t, failure)
			} else {
				require.Regexp(t, row.failure, failure)
			}
		}

		t.Run(row.name+" in Run", func(t *testing.T) {
			r, _ := recorded(simtest.Options{Scenario: small + groups, Plugin: plugin}, func(c *simtest.Cluster) { play(t, c) })
			judge(t, r.text.String())
		})
		t.Run(row.name+" in Node", func(t *testing.T) {
			o := simtest.Options{Scenario: groups, Plugin: plugin}
			judge(t, interleaved(t, few, o, func(t testing.TB, n *simtest.SingleNode) { play(t, n) }))
		})
	}
}

func TestCorrectLimiterPassesWhileTheLimitIsLowered(t *testing.T) {
	o := withLimiter("groups: {g: {node_limit: 3}}", newWaiting)
	require.Empty(t, interleaved(t, few, o, func(_ testing.TB, n *simtest.SingleNode) {
		n.Search(slow)
		n.Search(simtest.Search{Group: "g"})
		n.PutGroup(simtest.Group{Name: "g", NodeLimit: 1}).Wait()
		n.Search(slow)
		n.Search(slow).Cancel()
	}))
}

// tiresOfWaiting grants a permit after five seconds, even in a full bucket.
func tiresOfWaiting() limiterFunc {
	acquire := newWaiting()
	return func(ctx context.Context, b wlm.Bucket, limit int) (func(), bool) {
		patience, cancel := context.WithTimeout(ctx, 5*time.Second)
		defer cancel()
		if release, ok := acquire(patience, b, limit); ok {
			return release, true
		}
		return func() {}, ctx.Err() == nil
	}
}

func TestOnlyALimitInForceExcusesAWaiter(t *testing.T) {
	const overrun = "(?s)permits_bounded failed: a bucket had more concurrent searches than its limit allows"
	rows := []struct {
		name    string
		changes []string
		failure string
	}{
		{"raised", []string{"node_limit: 5"}, "^$"},
		{"raised and lowered", []string{"node_limit: 5", "node_limit: 1"}, overrun},
		{"removed and restored", []string{"node_limit: none", "node_limit: 1"}, overrun},
		{"replaced by a shared limit", []string{"node_limit: none, shared_limit: 1"}, overrun},
	}
	for _, row := range rows {
		play := func(t testing.TB, r requester) {
			r.Search(simtest.Search{Group: "g", Takes: 10 * time.Second})
			r.Search(simtest.Search{Group: "g", Takes: 10 * time.Second})
			for i, change := range row.changes {
				time.Sleep(time.Second)
				assert.Equal(t, 200, r.Ask(fmt.Sprintf("put_group: g, %s, id: change%d", change, i)).Status)
			}
		}

		t.Run(row.name+" in Run", func(t *testing.T) {
			r, _ := recorded(withLimiter(small+limitOfOne, tiresOfWaiting), func(c *simtest.Cluster) { play(t, c) })
			require.Regexp(t, row.failure, r.text.String())
		})
		t.Run(row.name+" in Node", func(t *testing.T) {
			o := withLimiter(limitOfOne, tiresOfWaiting)
			require.Regexp(t, row.failure, interleaved(t, few, o, func(t testing.TB, n *simtest.SingleNode) { play(t, n) }))
		})
	}
}

func TestWaiterMayUseARaiseThatIsTakenBackAtOnce(t *testing.T) {
	o := simtest.Options{Scenario: limitOfOne, Plugin: func(context.Context, string) simtest.Plugin { return resizedByListener() }}
	require.Empty(t, interleaved(t, few, o, func(_ testing.TB, n *simtest.SingleNode) {
		n.Search(slow)
		n.Search(slow)
		time.Sleep(time.Second)
		n.PutGroup(simtest.Group{Name: "g", NodeLimit: 5}).Wait()
		n.PutGroup(simtest.Group{Name: "g", NodeLimit: 1}).Wait()
	}))
}
