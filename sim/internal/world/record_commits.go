package world

import (
	"context"
	"reflect"
	"sync"
	"sync/atomic"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/coordinator/rest"
	"github.com/wlmsim/wlmsim/sim/internal/player/observer"
	"github.com/wlmsim/wlmsim/sim/node"
)

// commitLog records each cluster state that a cluster commits, as soon as any node learns of it, even if no
// node has applied it yet. It is safe for concurrent use.
type commitLog struct {
	mu     sync.Mutex
	newest *commit // nil until the first commit
}

// A commit is one version of the cluster state. Commits link only to their successors, so old ones are
// garbage collected. A write whose outcome is still open keeps the commits since its start alive; see
// [commitLog.watch].
type commit struct {
	state   *cluster.State
	next    *commit     // the following commit; needs no lock once [commitLog.latest] has returned a later one
	claimed atomic.Bool // true once the commit has been attributed to the write of a scenario step
	// membersVersion is the latest version so far that has changed the entry of a node.
	membersVersion uint64
}

// sawCommit adds a state that this node has seen committed to the cluster's [commitLog], unless the log
// already has that version or a later one. It is the node's [node.Config.OnCommit].
func (inc *incarnation) sawCommit(state *cluster.State) {
	l := &inc.m.cluster.commits
	l.mu.Lock()
	defer l.mu.Unlock()
	previous := l.newest
	if previous == nil {
		previous = &commit{state: cluster.Empty()}
	}
	if state.Version() <= previous.state.Version() {
		return
	}
	l.newest = &commit{state: state, membersVersion: previous.membersVersion}
	if !reflect.DeepEqual(previous.state.Nodes(), state.Nodes()) {
		l.newest.membersVersion = state.Version()
	}
	previous.next = l.newest
	inc.m.w.player.IDs.Committed(previous.state, state)
}

// latest returns the newest commit, or nil if no node reports its commits.
func (l *commitLog) latest() *commit {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.newest
}

// watch finds out where in the sequence of commits a command takes effect. It is called just before the
// command is proposed, and the caller passes the outcome to done. If ctx has an [observer.Receipt], done fills
// it in.
func (l *commitLog) watch(ctx context.Context, c cluster.Command) (done func(*rest.Result, error)) {
	receipt, start := observer.ReceiptOf(ctx), l.latest()
	return func(result *rest.Result, err error) {
		switch {
		case receipt == nil || start == nil:
		case err == nil:
			version := l.claim(start, func(_, after *cluster.State) bool { return after.Version() == result.Version })
			receipt.Version = func() uint64 { return version }
		case outcomeUnknown(err):
			reproduces := func(before, after *cluster.State) bool {
				next, err := cluster.Apply(before, c)
				return err == nil && node.DigestOf(next) == node.DigestOf(after)
			}
			receipt.Version = sync.OnceValue(func() uint64 { return l.claim(start, reproduces) })
		default:
			receipt.InvalidIn = l.rejecting(start, c, cluster.KindOf(err))
		}
	}
}

// claim attributes a commit to a write, and returns the commit's version. It chooses the first commit after
// start that matches and is not attributed to another write. It returns 0 if there is none.
func (l *commitLog) claim(start *commit, matches func(before, after *cluster.State) bool) uint64 {
	for before, end := start, l.latest(); before != end; before = before.next {
		after := before.next
		if !after.claimed.Load() && matches(before.state, after.state) {
			after.claimed.Store(true)
			return after.state.Version()
		}
	}
	return 0
}

// rejecting returns the versions of the cluster state, from start on, in which applying c fails with an
// error of the given kind.
func (l *commitLog) rejecting(start *commit, c cluster.Command, kind cluster.Kind) (versions []uint64) {
	for one, end := start, l.latest(); ; one = one.next {
		if _, err := cluster.Apply(one.state, c); err != nil && cluster.KindOf(err) == kind {
			versions = append(versions, one.state.Version())
		}
		if one == end {
			return versions
		}
	}
}
