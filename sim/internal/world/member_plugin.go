package world

import (
	"context"
	"fmt"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/applier"
	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/player"
	"github.com/wlmsim/wlmsim/sim/node"
	"github.com/wlmsim/wlmsim/wlm"
)

// plugIn calls [Options.Plugin] to get the test's own cluster state listeners and limiter for a
// starting node. It wraps them, so that a listener's error or a leaked permit fails the run.
func (inc *incarnation) plugIn(ctx context.Context) (node.Plugin, error) {
	w := inc.m.w
	p := w.options.Plugin(ctx, inc.m.name)
	p.Listeners = slices.Clone(p.Listeners)
	for i, listener := range p.Listeners {
		if listener.Name == "" || listener.Name == "wlm" || listener.Change == nil {
			return p, fmt.Errorf(`listener %d of the plugin needs a Change function and a name other than "wlm"`, i+1)
		}
		p.Listeners[i] = inc.failOnError(listener)
		inc.pluginListeners = append(inc.pluginListeners, listener.Name)
	}
	if p.Limiter != nil {
		inc.limiter = &watchedLimiter{limiter: p.Limiter, node: inc.m.name, world: w, used: map[wlm.Bucket]bool{}}
		p.Limiter = inc.limiter
		inc.m.cluster.replaceLimiter()
	}
	return p, nil
}

// replaceLimiter tells this cluster's invariant checks that a test's own limiter replaces the
// built-in one. It takes the mutex of the world's recorder, which guards the checks of all
// clusters in the run.
func (sc *scenarioCluster) replaceLimiter() {
	sc.w.record.mu.Lock()
	defer sc.w.record.mu.Unlock()
	sc.checks.ReplaceLimiter()
}

// limiterStats sums up the plugin's limiters in all clusters, whose checks must have finished. It returns nil if
// no node had such a limiter.
func limiterStats(facts finalFacts) (sum *check.LimiterStats) {
	for sc := range facts {
		stats, _ := sc.checks.Limiter()
		if sum == nil {
			sum = stats
		} else if stats != nil {
			sum.Add(*stats)
		}
	}
	return sum
}

// failOnError wraps a cluster state listener so that its errors fail the run. Without the wrapper,
// the node would only log them.
func (inc *incarnation) failOnError(listener applier.Listener) applier.Listener {
	return applier.Listener{Name: listener.Name, Change: func(prev, next *cluster.State) error {
		err := listener.Change(prev, next)
		if err != nil && !inc.hasEnded() {
			inc.m.w.player.AddCheck(check.Result{
				Name:    "listener " + listener.Name,
				Verdict: check.Failed,
				Message: fmt.Sprintf("node %s, version %d: %v", inc.m.name, next.Version(), err),
			})
		}
		return err
	}}
}

const (
	// limiterTimeout is how long a plugin's limiter may take to grant a free permit, or to return
	// after its context has ended.
	limiterTimeout = time.Minute
	// overLimitTimeout is how long [watchedLimiter.probe] waits for one permit more than the limit
	// allows. It is short because a correct limiter may queue that request, and then the full wait
	// is spent on every bucket.
	overLimitTimeout = 100 * time.Millisecond
	// maxProbedLimit is the highest node_limit for which a test's limiter is checked for leaks.
	// That check acquires every permit, so it would be slow for higher limits.
	maxProbedLimit = 10_000
)

// watchedLimiter wraps the limiter that a test supplied through [Options.Plugin]. It remembers
// which buckets were used, so that they can be checked for leaked permits at the end of the run.
type watchedLimiter struct {
	limiter wlm.Limiter
	node    string
	world   *world

	mu      sync.Mutex
	buckets []wlm.Bucket // The buckets are listed in the order of their first use.
	used    map[wlm.Bucket]bool
}

// Acquire notes the bucket and calls the plugin's limiter. It implements [wlm.Limiter].
func (x *watchedLimiter) Acquire(ctx context.Context, b wlm.Bucket, limit int) (release func(), ok bool) {
	x.mu.Lock()
	if !x.used[b] {
		x.buckets = append(x.buckets, b)
	}
	x.used[b] = true
	x.mu.Unlock()
	// Deadlock detection would miss an Acquire call that hangs, because the cluster's timers keep
	// other goroutines running. So the call gets a timeout, which starts when ctx ends.
	if x.world.watch != nil {
		returned := make(chan struct{})
		defer close(returned)
		stop := context.AfterFunc(ctx, func() { x.mustReturn(returned) })
		defer stop()
	}
	return x.limiter.Acquire(ctx, b, limit)
}

// mustReturn is called when the context of an Acquire call has ended. If that call has not returned
// within limiterTimeout, mustReturn ends the run with a deadlock report, since the node could never
// be closed.
func (x *watchedLimiter) mustReturn(returned <-chan struct{}) {
	select {
	case <-returned:
	case <-time.After(limiterTimeout):
		x.world.watch.Report(fmt.Sprintf(
			"the limiter of node %s: Acquire has not returned %v after its context ended; it must wait for ctx.Done() too",
			x.node, limiterTimeout))
	}
}

// probe returns how many permits a bucket grants while no search is running. It tries to acquire
// limit+1 permits, and releases them again. Fewer than limit show a leak, and more show that the
// limit is not enforced. This way the invariant checks need not trust the limiter's own count.
func (x *watchedLimiter) probe(b wlm.Bucket, limit int) (granted int) {
	for ; granted <= limit; granted++ {
		timeout := limiterTimeout
		if granted == limit {
			timeout = overLimitTimeout
		}
		ctx, cancel := context.WithTimeout(context.Background(), timeout)
		defer cancel()
		release, ok := x.Acquire(ctx, b, limit)
		if !ok {
			break
		}
		if release != nil {
			defer release()
		}
	}
	return granted
}

// probeLimiters checks each running node for leaked permits, if a test has given it a limiter of
// its own; see [watchedLimiter.probe]. It is called after the last search has ended.
func (w *world) probeLimiters() {
	for _, inc := range running(w.everyMember()) {
		if inc.limiter != nil {
			inc.probeLimiter()
		}
	}
}

// probeLimiter counts the free permits of each bucket that the node's test-supplied limiter has seen, to find
// leaks. It stores each count in inc.idleBuckets, or the reason why the bucket could not be counted.
//
// A later call may be unable to count a bucket that an earlier call has counted. It then keeps the earlier count
// if that showed a bug, and discards it if it was correct, because a permit may have leaked since.
func (inc *incarnation) probeLimiter() {
	defer func() {
		if v := recover(); v != nil {
			inc.logger().Error("the limiter panicked", "panic", v, "stack", string(debug.Stack()))
		}
	}()
	inc.limiter.mu.Lock()
	buckets := slices.Clone(inc.limiter.buckets)
	inc.limiter.mu.Unlock()
	for i, b := range buckets {
		idle := check.IdleBucket{Group: b.Group, By: b.By, Principal: strings.ReplaceAll(b.Principal, player.Mark, "")}
		if g := inc.node.State().Group(b.Group); g != nil {
			idle.Limit, _ = g.Throttling.Limits()
		}
		switch {
		case idle.Limit == 0:
			idle.NotProbed = "group " + b.Group + " has lost its node_limit, or was deleted"
		case inc.panicked.Load(): // The panic may have left a mutex locked, which would block the probe.
			idle.NotProbed = "its node has panicked"
		case inc.node.Coordinator().Running() > 0:
			idle.NotProbed = "searches are still running"
		case idle.Limit > maxProbedLimit:
			idle.NotProbed = fmt.Sprintf("a limit is over %d", maxProbedLimit)
		default:
			idle.Granted = inc.limiter.probe(b, idle.Limit)
		}
		if i == len(inc.idleBuckets) {
			inc.idleBuckets = append(inc.idleBuckets, idle)
		} else if earlier := inc.idleBuckets[i]; idle.NotProbed == "" || earlier.Granted == earlier.Limit {
			inc.idleBuckets[i] = idle
		}
	}
}
