package world

import (
	"context"
	"slices"
	"sync"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/coordinator/rest"
	"github.com/wlmsim/wlmsim/sim/internal/digest"
	"github.com/wlmsim/wlmsim/sim/internal/player"
)

// commitLog follows the states that a cluster commits, whichever node learns of each first, and however far
// the appliers lag behind. It is safe for concurrent use.
type commitLog struct {
	mu     sync.Mutex
	newest *cluster.State // nil until the first commit
	// undecided counts the writes of steps that are in flight, or have returned with an unknown outcome.
	undecided int
	// unclaimed has the commits that may be those of such writes, oldest first.
	unclaimed []commit
}

// A commit is the change from one cluster state to the next.
type commit struct{ before, after *cluster.State }

// sawCommit is the node's [node.Config.OnCommit].
func (inc *incarnation) sawCommit(state *cluster.State) {
	l := &inc.m.cluster.commits
	l.mu.Lock()
	defer l.mu.Unlock()
	before := l.newest
	if before == nil {
		before = cluster.Empty()
	}
	if state.Version() <= before.Version() {
		return
	}
	l.newest = state
	if l.undecided > 0 {
		l.unclaimed = append(l.unclaimed, commit{before, state})
	}
	inc.m.w.player.IDs.Committed(before, state)
}

// state returns the newest committed state, or nil if no node reports its commits.
func (l *commitLog) state() *cluster.State {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.newest
}

// watch fills in the [player.Receipt] of a command that is about to be proposed, if it has one. The caller
// passes the outcome to done.
func (l *commitLog) watch(ctx context.Context, c cluster.Command) (done func(*rest.Result, error)) {
	receipt := player.ReceiptOf(ctx)
	if receipt == nil || l.state() == nil {
		return func(*rest.Result, error) {}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.undecided++
	proposedAt := l.newest.Version()
	return func(result *rest.Result, err error) {
		if outcomeUnknown(err) {
			receipt.Version = sync.OnceValue(func() uint64 { return l.claim(c, proposedAt) })
			return
		}
		l.mu.Lock()
		defer l.mu.Unlock()
		if err == nil {
			version := result.Version
			receipt.Version = func() uint64 { return version }
			l.unclaimed = slices.DeleteFunc(l.unclaimed, func(one commit) bool { return one.after.Version() == version })
		}
		l.undecided--
		if l.undecided == 0 {
			l.unclaimed = nil
		}
	}
}

// claim returns the version that a command with an unknown outcome has produced, or 0. That is the first
// unclaimed commit since its proposal that the command reproduces.
func (l *commitLog) claim(c cluster.Command, proposedAt uint64) uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	for i, one := range l.unclaimed {
		if one.after.Version() <= proposedAt {
			continue
		}
		if next, err := cluster.Apply(one.before, c); err == nil && digest.Of(next) == digest.Of(one.after) {
			l.unclaimed = slices.Delete(l.unclaimed, i, i+1)
			return one.after.Version()
		}
	}
	return 0
}
