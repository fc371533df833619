package world

import (
	"context"
	"maps"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/internal/goruntime/bubble"
	"github.com/wlmsim/wlmsim/internal/goruntime/stackframe"
	"github.com/wlmsim/wlmsim/wlm"
)

// orphanage keeps a killed node from releasing the permits of a test's limiter. The node's searches still end, since
// its goroutines must, but a killed process would release nothing. The permits that it leaves are its orphans.
type orphanage struct {
	limiter   wlm.Limiter
	wasKilled func() bool

	mu       sync.Mutex
	releases []func()
	byGroup  map[string]int
}

func (inc *incarnation) wasKilled() bool { return inc.hasEnded() && inc.crashed }

// Acquire implements [wlm.Limiter].
func (o *orphanage) Acquire(ctx context.Context, b wlm.Bucket, limit int) (func(), bool) {
	release, ok := o.limiter.Acquire(ctx, b, limit)
	if release == nil {
		return nil, ok
	}
	return func() {
		if o.wasKilled() {
			o.keep(b.Group, release)
		} else {
			release()
		}
	}, ok
}

func (o *orphanage) keep(group string, release func()) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.byGroup == nil {
		o.byGroup = map[string]int{}
	}
	o.byGroup[group]++
	o.releases = append(o.releases, release)
}

// orphans returns the number of orphans by the ID of their group, and their release functions.
func (o *orphanage) orphans() (byGroup map[string]int, releases []func()) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return maps.Clone(o.byGroup), slices.Clone(o.releases)
}

// releaseOrphansIfAwaited is called after the verdict, when all nodes have stopped. A plugin's goroutine may wait for
// the release of all permits before it ends. A real crash would have ended that goroutine, so it must not count as
// a deadlock. If a goroutine of the user's is left, the orphans are therefore released after all.
//
// They are not released otherwise. A release that comes after the plugin's context has ended could block for ever,
// because the goroutine that should receive it is gone.
func (w *world) releaseOrphansIfAwaited() {
	var releases []func()
	for _, m := range w.everyMember() {
		for _, inc := range m.all() {
			_, kept := inc.orphans.orphans()
			releases = append(releases, kept...)
		}
	}
	if len(releases) == 0 || bubble.ID() == 0 {
		return
	}
	time.Sleep(limiterTimeout) // Let the goroutines end that need no release for that.
	if !slices.ContainsFunc(bubble.Goroutines(bubble.ID()), isUsersGoroutine) {
		return
	}
	for _, release := range releases {
		go func() {
			defer func() { _ = recover() }() // The plugin need not expect a release after its context has ended.
			release()
		}()
	}
	time.Sleep(limiterTimeout) // The clock stops when the run ends, but a release or a drain may take time.
}

func isUsersGoroutine(g bubble.Goroutine) bool {
	file, _, _ := strings.Cut(g.Line, ":")
	return stackframe.OriginOf(runtime.Frame{Function: g.At, File: "/" + file}) == stackframe.User
}
