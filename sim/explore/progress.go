package explore

import (
	"cmp"
	"context"
	"time"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/pace"
	"github.com/wlmsim/wlmsim/sim/result"
)

// mergeEvery is the real time after which the workers start no more schedules, until those that
// they have finished are merged. A whole batch of slow schedules can take minutes.
const mergeEvery = 500 * time.Millisecond

// executeBatch executes a schedule for each chooser, and passes the results to merge in order. It ends early
// if merge returns false. If the context ends, it first merges every schedule that has begun.
func (ex *explorer) executeBatch(
	choosers []chooser, traced bool, merge func(i int, x executionResult) (proceed bool, err error),
) (proceed bool, err error) {
	for merged := 0; merged < len(choosers); {
		for _, x := range ex.executeSome(choosers[merged:], traced) {
			if proceed, err := merge(merged, x); !proceed {
				return false, err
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

// executeSome executes the first schedule and, for a single node, those that begin within mergeEvery.
func (ex *explorer) executeSome(choosers []chooser, traced bool) []executionResult {
	if !ex.singleNode {
		return ex.execute(choosers[:1], traced)
	}
	ctx, cancel := context.WithTimeout(ex.options.Context, mergeEvery)
	defer cancel()
	return ex.executeUntil(ctx, choosers, traced)
}

// reportProgress tells the context's watcher, if it has one, how far the exploration has come.
func (ex *explorer) reportProgress() {
	watch := pace.WatcherOf(ex.options.Context)
	if watch == nil {
		return
	}

	if ex.hasNews {
		ex.hasNews = false
		if r := ex.resultIfStopped(); r.Verdict == check.Failed {
			ex.reportedFailure = r
		}
	}

	e := pace.Exploration{Done: ex.schedules, Left: ex.left, Growing: ex.singleNode, Failure: ex.reportedFailure}
	if limit := ex.options.Schedules; limit > 0 && e.Done+e.Left >= limit {
		e.Left, e.Growing = limit-e.Done, false
	}
	watch(e)
}

// resultIfStopped returns the result that the exploration would have if it ended now. A required outcome
// that a later schedule may reach is no failure in it.
func (ex *explorer) resultIfStopped() *result.Result {
	stopped := *ex
	stopped.inconclusiveReason = cmp.Or(ex.inconclusiveReason, stoppedEarly)
	return stopped.result()
}
