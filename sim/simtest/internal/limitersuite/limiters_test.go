package limitersuite_test

import (
	"context"
	"errors"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wlmsim/wlmsim/applier"
	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/simtest"
	"github.com/wlmsim/wlmsim/wlm"
)

type plugin = func(context.Context, string) simtest.Plugin

// design makes the options and the plugin of one test. The limiter is sound if bug is "".
type design func(bug string) (plugin, simtest.LimiterOptions)

// queue lets up to ten searches of a bucket wait for up to a second.
type queue struct {
	bug     string
	timeout time.Duration
	length  int // length is the number of places in each line.
	mu      sync.Mutex
	buckets map[wlm.Bucket]*line
}

type line struct {
	held, places int
	waiters      []*waiter
}

type waiter struct {
	limit   int
	granted chan struct{}
}

func newQueue(bug string) *queue {
	return &queue{bug: bug, timeout: time.Second, length: 10, buckets: map[wlm.Bucket]*line{}}
}

func queueing(bug string) (plugin, simtest.LimiterOptions) {
	return func(ctx context.Context, _ string) simtest.Plugin {
		if bug == "leaves a goroutine" {
			go func() { select {} }()
		}
		listen := func(prev, next *cluster.State) error {
			if bug == "fails at a deletion" && len(next.Groups()) < len(prev.Groups()) {
				return errors.New("the group is in use")
			}
			return nil
		}
		return simtest.Plugin{Limiter: newQueue(bug), Listeners: []applier.Listener{{Name: "mine", Change: listen}}}
	}, simtest.LimiterOptions{}
}

func (q *queue) Acquire(ctx context.Context, b wlm.Bucket, limit int) (func(), bool) {
	if p, _ := wlm.PrincipalFrom(ctx); q.bug == "needs a user" {
		_ = p.Roles[0]
	}
	q.mu.Lock()
	if q.buckets[b] == nil {
		q.buckets[b] = &line{}
	}
	l := q.buckets[b]
	release := func() { q.release(ctx, l) }
	switch {
	case l.held < limit && (q.bug != "denies the second search" || l.held != 1):
		q.relockIf("checks and then acts")
		l.held++
		q.mu.Unlock()
		return release, true
	case l.held >= limit && q.bug == "stays locked":
		return nil, false
	case l.places == q.length || l.held < limit:
		q.mu.Unlock()
		return nil, false
	}
	q.relockIf("checks and then waits")
	w := &waiter{limit, make(chan struct{})}
	l.waiters, l.places = append(l.waiters, w), l.places+1
	q.mu.Unlock()

	done := ctx.Done()
	if q.bug == "ignores the context" {
		done = nil
	}
	select {
	case <-w.granted:
	case <-done:
	case <-time.After(q.timeout):
	}
	return release, q.leave(l, w)
}

// longQueue is [queueing] with the given number of places.
func longQueue(length int) design {
	return func(bug string) (plugin, simtest.LimiterOptions) {
		return func(context.Context, string) simtest.Plugin {
			q := newQueue(bug)
			q.length = length
			return simtest.Plugin{Limiter: q}
		}, simtest.LimiterOptions{}
	}
}

// resizing has a lock-free semaphore for each bucket, to which each search first gives its own limit.
func resizing(bug string) (plugin, simtest.LimiterOptions) {
	type semaphore struct{ size, held atomic.Int64 }
	return func(context.Context, string) simtest.Plugin {
		var mu sync.Mutex
		all := map[wlm.Bucket]*semaphore{}
		return simtest.Plugin{Limiter: limiterFunc(func(_ context.Context, b wlm.Bucket, limit int) (func(), bool) {
			mu.Lock()
			if all[b] == nil {
				all[b] = &semaphore{}
				all[b].size.Store(int64(limit))
			}
			s := all[b]
			if bug == "resizes without a lock" {
				mu.Unlock()
			} else {
				defer mu.Unlock()
			}
			if size := s.size.Load(); size != int64(limit) && (bug != "ignores a raised limit" || size > int64(limit)) {
				s.size.Store(int64(limit))
			}
			for {
				held := s.held.Load()
				if held >= s.size.Load() {
					return nil, false
				}
				if s.held.CompareAndSwap(held, held+1) {
					return func() { s.held.Add(-1) }, true
				}
			}
		})}
	}, simtest.LimiterOptions{}
}

// polling lets its searches wait for ever. It looks for a free permit ten times a second.
func polling(bug string) (plugin, simtest.LimiterOptions) {
	return func(context.Context, string) simtest.Plugin {
		counts := &swept{counts: map[wlm.Bucket]*int{}}
		return simtest.Plugin{Limiter: limiterFunc(func(ctx context.Context, b wlm.Bucket, limit int) (func(), bool) {
			for waited := false; ; waited = true {
				if release, ok := counts.Acquire(ctx, b, limit); ok && waited && bug == "keeps the permit of a waiter" {
					return func() {}, true
				} else if ok {
					return release, true
				}
				select {
				case <-time.After(100 * time.Millisecond):
				case <-ctx.Done():
					return nil, false
				}
			}
		})}
	}, simtest.LimiterOptions{}
}

func (q *queue) relockIf(bug string) {
	if q.bug == bug {
		q.mu.Unlock()
		defer q.mu.Lock()
	}
}

// leave removes a waiter from its line, and reports whether it has got a permit.
func (q *queue) leave(l *line, w *waiter) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	granted := !slices.Contains(l.waiters, w)
	l.waiters = slices.DeleteFunc(l.waiters, func(other *waiter) bool { return other == w })
	if granted || q.bug != "keeps a place" {
		l.places--
	}
	return granted
}

func (q *queue) release(ctx context.Context, l *line) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.bug == "keeps a cancelled permit" && ctx.Err() != nil {
		return
	}
	l.held--
	l.waiters = slices.DeleteFunc(l.waiters, func(w *waiter) bool {
		if l.held >= w.limit || q.bug == "never wakes" {
			return false
		}
		l.held++
		close(w.granted)
		return true
	})
}

// adaptive is a queue that halves its window after a slow search, and widens it after a quick one.
type adaptive struct {
	*queue
	windowMu sync.Mutex
	window   int
}

func adapting(bug string) (plugin, simtest.LimiterOptions) {
	return func(context.Context, string) simtest.Plugin {
		return simtest.Plugin{Limiter: &adaptive{queue: newQueue(bug), window: 1}}
	}, simtest.LimiterOptions{HoldsBack: true}
}

func (a *adaptive) Acquire(ctx context.Context, b wlm.Bucket, limit int) (func(), bool) {
	a.windowMu.Lock()
	limit = min(limit, a.window)
	a.windowMu.Unlock()
	release, ok := a.queue.Acquire(ctx, b, limit)
	began := time.Now()
	return func() {
		a.windowMu.Lock()
		if time.Since(began) > 300*time.Millisecond {
			a.window = max(1, a.window/2)
		} else if a.bug != "never grows" {
			a.window++
		}
		a.windowMu.Unlock()
		release()
	}, ok
}

// paced is a queue that also needs a token, of which it gets one every five seconds. So its searches time out while
// no permit is held, which is no lost wake-up.
type paced struct {
	*queue
	tokens chan struct{}
}

func pacing(string) (plugin, simtest.LimiterOptions) {
	return func(ctx context.Context, _ string) simtest.Plugin {
		p := &paced{newQueue(""), make(chan struct{}, 1)}
		p.tokens <- struct{}{}
		go every(ctx, 5*time.Second, func() {
			select {
			case p.tokens <- struct{}{}:
			default:
			}
		})
		return simtest.Plugin{Limiter: p}
	}, simtest.LimiterOptions{HoldsBack: true}
}

func (p *paced) Acquire(ctx context.Context, b wlm.Bucket, limit int) (func(), bool) {
	select {
	case <-p.tokens:
		return p.queue.Acquire(ctx, b, limit)
	case <-time.After(2 * time.Second):
	case <-ctx.Done():
	}
	return nil, false
}

func every(ctx context.Context, period time.Duration, f func()) {
	ticker := time.NewTicker(period)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			f()
		case <-ctx.Done():
			return
		}
	}
}

// store outlives the node. Its own goroutine removes the leases of a node that has stopped renewing them.
type store struct {
	mu     sync.Mutex
	leases []*lease
}

type lease struct {
	bucket  wlm.Bucket
	node    *leasing
	renewed time.Time
}

func (s *store) remove(matches func(*lease) bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.leases = slices.DeleteFunc(s.leases, matches)
}

type leasing struct{ *store }

func storing(bug string) (plugin, simtest.LimiterOptions) {
	var current *store
	reset := func(ctx context.Context) {
		s := &store{}
		current = s
		if bug == "" {
			go every(ctx, time.Minute, func() { s.remove(func(l *lease) bool { return time.Since(l.renewed) > 3*time.Minute }) })
		}
	}
	return func(ctx context.Context, _ string) simtest.Plugin {
		node := &leasing{current}
		go func() {
			every(ctx, time.Minute, node.renew)
			node.remove(func(l *lease) bool { return l.node == node }) // A crashed node gets no turn to do this.
		}()
		return simtest.Plugin{Limiter: node}
	}, simtest.LimiterOptions{Reset: reset}
}

func (n *leasing) renew() {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, l := range n.leases {
		if l.node == n {
			l.renewed = time.Now()
		}
	}
}

func (n *leasing) Acquire(_ context.Context, b wlm.Bucket, limit int) (func(), bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	held := 0
	for _, l := range n.leases {
		if l.bucket == b {
			held++
		}
	}
	if held >= limit {
		return nil, false
	}
	own := &lease{b, n, time.Now()}
	n.leases = append(n.leases, own)
	return func() { n.remove(func(l *lease) bool { return l == own }) }, true
}

// swept counts permits, and has a janitor that removes the count of an idle bucket every 30 seconds.
type swept struct {
	bug    string
	mu     sync.Mutex
	counts map[wlm.Bucket]*int
}

func sweeping(bug string) (plugin, simtest.LimiterOptions) {
	return func(ctx context.Context, _ string) simtest.Plugin {
		s := &swept{bug: bug, counts: map[wlm.Bucket]*int{}}
		go every(ctx, 30*time.Second, s.sweep)
		return simtest.Plugin{Limiter: s}
	}, simtest.LimiterOptions{}
}

func (s *swept) sweep() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for b, held := range s.counts {
		if *held == 0 {
			delete(s.counts, b)
		}
	}
}

func (s *swept) Acquire(_ context.Context, b wlm.Bucket, limit int) (func(), bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.counts[b] == nil {
		s.counts[b] = new(int)
	}
	held := s.counts[b]
	if s.bug == "uses a removed count" {
		s.mu.Unlock()
		s.mu.Lock()
	}
	if *held >= limit {
		return nil, false
	}
	*held++
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		*held--
	}, true
}

// flushing has a goroutine that hands a last batch to another when the node stops.
func flushing(bug string) (plugin, simtest.LimiterOptions) {
	return func(ctx context.Context, _ string) simtest.Plugin {
		var stopped atomic.Bool
		batches := make(chan struct{}, 1)
		if bug == "flushes to nobody" {
			batches = make(chan struct{})
		}
		go func() {
			<-ctx.Done()
			stopped.Store(true)
			select {
			case <-batches:
			default:
			}
		}()
		go func() {
			<-ctx.Done()
			if !stopped.Load() {
				batches <- struct{}{}
			}
		}()
		return simtest.Plugin{Limiter: newQueue("")}
	}, simtest.LimiterOptions{}
}

// capped grants at most four permits of a bucket, whatever its limit is.
func capped(d design) design {
	return func(bug string) (plugin, simtest.LimiterOptions) {
		inner, o := d(bug)
		o.HoldsBack = true
		return func(ctx context.Context, node string) simtest.Plugin {
			limiter := inner(ctx, node).Limiter
			return simtest.Plugin{Limiter: limiterFunc(func(ctx context.Context, b wlm.Bucket, limit int) (func(), bool) {
				return limiter.Acquire(ctx, b, min(limit, 4))
			})}
		}, o
	}
}

// choosy grants every free permit, but lets a search wait only if mayWait says so. It waits for up to a minute.
func choosy(mayWait func(ctx context.Context, sinceLastGrant time.Duration) bool) design {
	return func(string) (plugin, simtest.LimiterOptions) {
		return func(context.Context, string) simtest.Plugin {
			q := newQueue("")
			q.timeout = time.Minute
			var lastGrant atomic.Int64
			return simtest.Plugin{Limiter: limiterFunc(func(ctx context.Context, b wlm.Bucket, limit int) (func(), bool) {
				if !mayWait(ctx, time.Since(time.Unix(0, lastGrant.Load()))) {
					ctx = endedContext(ctx)
				}
				release, ok := q.Acquire(ctx, b, limit)
				if ok {
					lastGrant.Store(time.Now().UnixNano())
				}
				return release, ok
			})}
		}, simtest.LimiterOptions{}
	}
}

// closing lets no search wait for ten minutes after one has waited in vain.
func closing(string) (plugin, simtest.LimiterOptions) {
	return func(context.Context, string) simtest.Plugin {
		q := newQueue("")
		var closedUntil atomic.Int64
		return simtest.Plugin{Limiter: limiterFunc(func(ctx context.Context, b wlm.Bucket, limit int) (func(), bool) {
			began := time.Now()
			if began.UnixNano() < closedUntil.Load() {
				ctx = endedContext(ctx)
			}
			release, ok := q.Acquire(ctx, b, limit)
			if !ok && time.Since(began) >= q.timeout {
				closedUntil.Store(time.Now().Add(10 * time.Minute).UnixNano())
			}
			return release, ok
		})}
	}, simtest.LimiterOptions{}
}

func endedContext(parent context.Context) context.Context {
	ctx, cancel := context.WithCancel(parent)
	cancel()
	return ctx
}

// rationing is a queue without a timeout, whose third search must first wait for two minutes.
func rationing(bug string) (plugin, simtest.LimiterOptions) {
	return func(context.Context, string) simtest.Plugin {
		q := newQueue(bug)
		q.timeout = 1000 * time.Hour
		var calls atomic.Int64
		return simtest.Plugin{Limiter: limiterFunc(func(ctx context.Context, b wlm.Bucket, limit int) (func(), bool) {
			if calls.Add(1) == 3 {
				select {
				case <-time.After(2 * time.Minute):
				case <-ctx.Done():
				}
			}
			return q.Acquire(ctx, b, limit)
		})}
	}, simtest.LimiterOptions{HoldsBack: true}
}

// renewing has leases that a timer renews until their search ends.
func renewing(string) (plugin, simtest.LimiterOptions) {
	inner, o := storing("")
	return func(ctx context.Context, node string) simtest.Plugin {
		l := inner(ctx, node).Limiter.(*leasing)
		return simtest.Plugin{Limiter: limiterFunc(func(ctx context.Context, b wlm.Bucket, limit int) (func(), bool) {
			var renew func()
			renew = func() {
				if ctx.Err() == nil {
					l.renew()
					time.AfterFunc(time.Minute, renew)
				}
			}
			renew()
			return l.Acquire(ctx, b, limit)
		})}
	}, o
}

// besideASpinner adds a goroutine that never blocks.
func besideASpinner(d design) design {
	return beside(d, func(ctx context.Context) {
		for ctx.Err() == nil {
			runtime.Gosched()
		}
	})
}

// besideATicker adds a goroutine that wakes every 10 ms.
func besideATicker(d design) design {
	return beside(d, func(ctx context.Context) { every(ctx, 10*time.Millisecond, func() {}) })
}

func beside(d design, goroutine func(context.Context)) design {
	return func(bug string) (plugin, simtest.LimiterOptions) {
		inner, o := d(bug)
		return func(ctx context.Context, node string) simtest.Plugin {
			go goroutine(ctx)
			return inner(ctx, node)
		}, o
	}
}

// limiterFunc makes a function a limiter.
type limiterFunc func(context.Context, wlm.Bucket, int) (func(), bool)

func (f limiterFunc) Acquire(ctx context.Context, b wlm.Bucket, limit int) (func(), bool) {
	return f(ctx, b, limit)
}

// countingTicks releases each permit after 20 ticks of 10 ms. It is sound, but only if it gets its ticks.
func countingTicks(string) (plugin, simtest.LimiterOptions) {
	return func(ctx context.Context, _ string) simtest.Plugin {
		var mu sync.Mutex
		var due [20][]func()
		go every(ctx, 10*time.Millisecond, func() {
			mu.Lock()
			now := due[0]
			copy(due[:], due[1:])
			due[len(due)-1] = nil
			mu.Unlock()
			for _, release := range now {
				release()
			}
		})
		counts := &swept{counts: map[wlm.Bucket]*int{}}
		return simtest.Plugin{Limiter: limiterFunc(func(ctx context.Context, b wlm.Bucket, limit int) (func(), bool) {
			release, ok := counts.Acquire(ctx, b, limit)
			return func() {
				mu.Lock()
				defer mu.Unlock()
				due[len(due)-1] = append(due[len(due)-1], release)
			}, ok
		})}
	}, simtest.LimiterOptions{}
}
