package world

import (
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/datanode"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/player"
	"github.com/wlmsim/wlmsim/sim/internal/searchname"
)

// maxTasksPerShard is a generous limit on the tasks that a search puts into search pools for each of its shards.
// It usually needs a query, a fetch and a part of a merge.
const maxTasksPerShard = 10

var _ player.ShardWatcher = (*world)(nil)

// WatchShards implements [player.ShardWatcher].
//
// Work alone does not show that a request will end. A coordinator that repeats a shard request forever would
// keep the shards busy without end. So the function's first call sets a budget: the tasks that the pools have
// accepted by then, plus those of the file's largest request for each request in flight. Other clients' retries
// can use the budget up, so the shard searches that were running at the first call may still finish after that.
func (w *world) WatchShards(bound time.Duration) func(requests int, hasRecentAttempt bool) time.Duration {
	budget := -1
	var dueAtFirstCall time.Time
	return func(requests int, hasRecentAttempt bool) time.Duration {
		f, accepted, due := w.player.File(), w.acceptedTasks(), w.shardsBusyUntil()
		if budget < 0 {
			budget = accepted + requests*maxTasksPerShard*max(1, mostShardSearches(f))
			dueAtFirstCall = due
		}
		if hasRecentAttempt && !w.worksOnOverdueSearch(bound) {
			return 0
		}
		if accepted > budget && due.After(dueAtFirstCall) {
			due = dueAtFirstCall
		}
		// After its last shard, a search still needs time to reach the next one, or to respond.
		return time.Until(due.Add(SettleBound(f) + overheadPerShard(f)))
	}
}

// worksOnOverdueSearch reports whether a search pool is running a task of a request that is older than bound.
func (w *world) worksOnOverdueSearch(bound time.Duration) bool {
	overdue := map[string]bool{}
	for _, e := range w.overdueRequests(bound) {
		overdue[searchname.Request(e.Search)] = e.Kind == history.RequestSent
	}
	isOverdue := func(p datanode.Pending) bool { return p.Workers > 0 && overdue[searchname.Request(p.Search)] }
	return slices.ContainsFunc(running(w.everyMember()), func(inc *incarnation) bool {
		return slices.ContainsFunc(inc.node.Data().Pending(), isOverdue)
	})
}

// acceptedTasks counts the tasks that the search pools of the running nodes have accepted since their start.
func (w *world) acceptedTasks() (tasks int) {
	for _, inc := range running(w.everyMember()) {
		pool := inc.node.Data().Stats()
		tasks += int(pool.Completed+pool.Cancelled) + pool.Active + pool.Queued
	}
	return tasks
}

// shardsBusyUntil returns when the last running shard search is due to end, or else when the last one ended. It
// does not ask whether a worker is busy, because a bug can keep a worker busy forever.
func (w *world) shardsBusyUntil() (last time.Time) {
	for _, inc := range running(w.everyMember()) {
		if until := inc.node.Data().BusyUntil(); until.After(last) {
			last = until
		}
	}
	return last
}
