package explore

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/report/progresstext"
	"github.com/wlmsim/wlmsim/sim/result"
)

// mergeEvery is how long, in real time, the workers keep starting schedules before their results are merged and the
// progress is reported. Merging only at the end of a batch would be too rare, because a batch of slow schedules can
// take minutes.
const mergeEvery = 500 * time.Millisecond

// executeBatch executes a schedule for each chooser, and passes the results to merge in order. It ends early
// if merge returns false. If the context ends, it first merges every schedule that has begun.
func (ex *explorer) executeBatch(
	choosers []chooser, traced bool, merge func(i int, x executionResult) (proceed bool, err error),
) (proceed bool, err error) {
	for merged := 0; merged < len(choosers); {
		results := ex.executeSome(choosers[merged:], traced)
		rest := choosers[merged+len(results):]
		for _, x := range results {
			proceed, err := merge(merged, x)
			if err != nil {
				return false, err
			}
			if !proceed {
				ex.finishBatch(rest)
				return false, nil
			}
			merged++
		}

		ex.reportProgress()
		if err := ex.options.Context.Err(); err != nil {
			return false, err
		}
	}
	return true, nil
}

// finishBatch executes the remaining schedules of a single node's batch after the exploration has ended early, and
// discards their results. Executions also record searches and warnings for the report as a side effect. If the
// remaining schedules were skipped, the report would depend on how many of them had fitted into mergeEvery, and
// thus on the machine's speed.
func (ex *explorer) finishBatch(rest []chooser) {
	if ex.singleNode && ex.deadlock == nil && ex.options.Context.Err() == nil {
		ex.reportProgress()
		ex.executeUntil(ex.options.Context, rest, false, func(executionResult) {})
	}
}

// executeSome executes the first few schedules of choosers, and returns their results. For a single node, it
// executes the first schedule and all others that can start within mergeEvery. For a whole cluster, it executes
// only the first. If the context has ended, it skips even that schedule of a whole cluster, unless the exploration
// has no result yet.
func (ex *explorer) executeSome(choosers []chooser, traced bool) []executionResult {
	switch {
	case !ex.singleNode && ex.schedules == 0:
		return ex.execute(choosers[:1], traced)
	case !ex.singleNode:
		return ex.executeUntil(ex.options.Context, choosers[:1], traced, func(executionResult) {})
	}
	ctx, cancel := context.WithTimeout(ex.options.Context, mergeEvery)
	defer cancel()

	// Leave room for one extra result per worker, so that sending never blocks. If a worker's bubble deadlocks or
	// leaks a goroutine at its end, the worker reports its last schedule a second time.
	finished := make(chan executionResult, len(choosers)+ex.options.Workers)
	inOrder := make(chan []executionResult, 1)
	go func() {
		defer close(finished)
		inOrder <- ex.executeUntil(ctx, choosers, traced, func(x executionResult) { finished <- x })
	}()

	select {
	case all := <-inOrder:
		return all
	case <-ex.options.Context.Done():
		// Report what has been found so far, unless the executions are traced. Those are replays, whose findings are
		// already known.
		if !traced {
			ex.reportUnmerged(finished)
		}
		return <-inOrder
	}
}

// reportUnmerged reports what the finished schedules of a stopped exploration have found, without waiting for
// the running ones. The process may be killed before the slowest of those ends.
func (ex *explorer) reportUnmerged(finished <-chan executionResult) {
	// Merge the results into a copy of the explorer, because they arrive here in any order. The caller later merges
	// them into ex in the right order.
	preview := *ex
	preview.options.Progress, preview.options.Until, preview.options.Stop = nil, nil, nil
	preview.outcomes, preview.failures = cloneEntries(ex.outcomes), cloneEntries(ex.failures)
	preview.unexercised, preview.groupNames = slices.Clone(ex.unexercised), maps.Clone(ex.groupNames)

	for x := range finished {
		// Clear the reason that an earlier result may have set, such as a stuck client. While it is set, add ignores
		// further results.
		preview.inconclusiveReason = ""
		_, _ = preview.add(x) // The later merge into ex reports any error.
		preview.schedulesLeft = max(0, preview.schedulesLeft-1)
		if len(finished) == 0 {
			preview.reportProgress()
		}
	}
}

// cloneEntries copies a map together with the values that it points to.
func cloneEntries[V any](m map[string]*V) map[string]*V {
	clone := make(map[string]*V, len(m))
	for key, v := range m {
		clone[key] = new(*v)
	}
	return clone
}

// reportProgress passes the exploration's progress to [Options.Watch], if that is set.
func (ex *explorer) reportProgress() {
	if ex.options.Watch == nil {
		return
	}

	if ex.hasNewFinding {
		ex.hasNewFinding = false
		if r := ex.resultIfStopped(); r.Verdict == check.Failed {
			ex.reportedFailure = r
		}
	}

	e := progresstext.Exploration{Done: ex.schedules, Left: ex.schedulesLeft, Growing: ex.singleNode, Failure: ex.reportedFailure}
	if limit := ex.options.Schedules; ex.singleNode && limit > 0 && e.Done+e.Left >= limit {
		e.Left, e.Growing = limit-e.Done, false
	}
	ex.options.Watch(e)
}

// resultIfStopped returns the result that the exploration would have if it ended now. A required outcome that is
// still missing does not count as a failure, if a later schedule may reach it.
func (ex *explorer) resultIfStopped() *result.Result {
	stopped := *ex
	stopped.inconclusiveReason = cmp.Or(ex.inconclusiveReason, stoppedEarly)
	return stopped.result()
}
