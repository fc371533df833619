package explore

import (
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/result"
)

// executionResult is what one execution found. It holds no reference to the cluster, so a
// batch of results takes little memory.
type executionResult struct {
	// moves records which thread ran at each step of the execution. choices records the
	// alternatives at each step, such as the other threads that were ready.
	moves       []move
	choices     []choicePoint
	preemptions int
	delay       delay
	// stuckThread names a client (actor) that was still waiting after the cluster had been
	// given ample virtual time to recover. The name is empty if no client got stuck.
	stuckThread string
	// waiters describes where the goroutines were blocked when a client got stuck. The report
	// prints this text. It is empty if no client got stuck.
	waiters string
	// inconclusiveReason says why an expression under the scenario's "observe" key could not be
	// evaluated. It is empty if there was no such error.
	inconclusiveReason string
	// err says why the execution could not be completed, such as a deadlock.
	err error
	// failed holds the results of the checks that did not pass, including inconclusive checks.
	// Checks that had nothing to examine go into unexercised instead.
	failed []check.Result
	// unexercised holds the invariants that this execution did not test, because no relevant
	// event occurred.
	unexercised []check.Result
	// values holds the final value of each expression under the file's "observe" key. Together
	// these values are the execution's outcome.
	values []any
	// renamedOutcomes holds the key of the outcome that is predicted for each renaming of this schedule (see
	// [twins]), in the order of [twins.renamings]. It is nil unless the chooser was a [renamedSchedule] and the
	// execution ended normally.
	renamedOutcomes []string
	// hadTimeouts is set if a request may have timed out. Timeouts that the scenario asks for with "explore.stall"
	// do not count.
	hadTimeouts bool
	// simulated is the virtual time that passed from the setup actions to the last response.
	simulated time.Duration
	// ruleRefresh is the interval at which the nodes load their rules, as it was after the setup actions.
	ruleRefresh time.Duration
	// groupNames maps the generated ID of each workload group to its name.
	groupNames map[string]string
	// trace holds the events of the setup, at step 0, and of all steps. It is filled only if the execution was asked to
	// keep them for the report.
	trace []event
}

// violatesExpectation reports whether the expectation of a step has failed. The file's own expectations are not
// among an execution's checks, since they are judged by outcome.
func (x *executionResult) violatesExpectation() bool {
	return slices.ContainsFunc(x.failed, func(c check.Result) bool { return c.Verdict == check.Failed && c.Kind != "" })
}

// event is a history event together with the number of the thread that caused it. In the events
// kept for the report, the At field holds a step number instead of a time.
type event struct {
	thread int
	history.Event
	// delayed is the set of the threads that have waited during a [history.TimePassed] event.
	delayed uint64
	// limits has the groups' limits in the cluster state that this event publishes, if it publishes one. The groups
	// are identified by ID, not by name.
	limits []result.GroupLimit
}
