package world

import (
	"context"
	"fmt"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/check/limiterjudge"
	"github.com/wlmsim/wlmsim/sim/internal/player"
	"github.com/wlmsim/wlmsim/wlm"
)

const (
	// overLimitTimeout is how long [watchedLimiter.probe] waits for one permit more than the limit
	// allows. It is short because a correct limiter may queue that request, and then the full wait
	// is spent on every bucket.
	overLimitTimeout = 100 * time.Millisecond
	// maxProbedLimit is the highest node_limit for which a test's limiter is checked for leaks.
	// That check acquires every permit, so it would be slow for higher limits.
	maxProbedLimit = 10_000
	// maxRecoverySteps ends [watchedLimiter.recovers] under package interleave, where each tick of a plugin's
	// ticker costs steps.
	maxRecoverySteps = 50_000
)

// probe returns how many permits a bucket grants while no search is running. It tries to acquire
// limit+1 permits, and releases them again. Fewer than limit show a leak, and more show that the
// limit is not enforced. This way the invariant checks need not trust the limiter's own count.
func (x *watchedLimiter) probe(b wlm.Bucket, limit int) (granted int) {
	for ; granted <= limit; granted++ {
		timeout := limiterTimeout
		if granted == limit {
			timeout = overLimitTimeout
		}
		ctx, cancel := context.WithTimeout(limiterjudge.Request{Bucket: b}.Context(granted), timeout)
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
	leaks := false
	for _, inc := range running(w.everyMember()) {
		if inc.limiter != nil {
			inc.probeLimiter(&leaks)
		}
	}
}

// probeLimiter counts the free permits of each bucket that the node's test-supplied limiter has seen, to find
// leaks. It stores each count in inc.idleBuckets, or the reason why the bucket could not be counted.
//
// A later call may be unable to count a bucket that an earlier call has counted. It then keeps the earlier count
// if that showed a bug, and discards it if it was correct, because a permit may have leaked since.
//
// leaks says whether a bucket has been found to leak. Waiting in vain for a recovery takes long, and one leak
// decides the verdict, so the other buckets that are short of permits then get none.
func (inc *incarnation) probeLimiter(leaks *bool) {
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
		if idle.NotProbed == "" && idle.Granted < idle.Limit {
			if *leaks {
				idle.NotProbed = "another bucket has lost a permit"
			} else {
				began := time.Now()
				idle.Recovered = inc.limiter.recovers(b, idle.Limit)
				idle.Recovery, *leaks = time.Since(began), !idle.Recovered
			}
		}
		if i == len(inc.idleBuckets) {
			inc.idleBuckets = append(inc.idleBuckets, idle)
		} else if earlier := inc.idleBuckets[i]; idle.NotProbed == "" || earlier.Granted == earlier.Limit {
			inc.idleBuckets[i] = idle
		}
	}
}

// recovers reports whether a bucket grants all its permits after some time of light load, as that of an adaptive
// limiter or a rate limiter does.
func (x *watchedLimiter) recovers(b wlm.Bucket, limit int) (recovered bool) {
	requests := slices.Repeat([]limiterjudge.Request{{Bucket: b, Limit: limit}}, limit)
	scheduler := x.world.options.Scheduler
	if scheduler == nil {
		return limiterjudge.Reach(x, requests, func() bool { return false }) == limit
	}
	// The test has not asked for these steps, so they must not turn a leak into a livelock. The last round of
	// requests can overshoot the bound by far.
	last := scheduler.Steps() + maxRecoverySteps
	scheduler.Aside(10*maxRecoverySteps, func() {
		recovered = limiterjudge.Reach(x, requests, func() bool { return scheduler.Steps() > last }) == limit
	})
	return recovered
}
