package observer

import (
	"errors"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/internal/player/load"
	"github.com/wlmsim/wlmsim/sim/scenario/expression"
)

// inputs gives a watched condition its values, and remembers them. An evaluation costs far more than a comparison of
// those values, and most steps of a node change none of them. It is safe for concurrent use once the run has started.
type inputs struct {
	run       Run
	nodes     expression.Env // nodes has no functions if the condition reads no node.
	responses []string       // the IDs of the steps that the condition reads

	// latest has the responses and the nodes' values of the latest evaluation, if [inputs.atSend] needs them.
	latest      atomic.Pointer[expression.Env]
	keepsLatest bool
	// kept has the nodes' values in the condition, if keepsLatest is set. Each evaluation must read them all into latest,
	// even if it skips some. "load.a.in_flight > 0 and permits.d1.g.held == 0" needs held as it was before the send.
	kept []*expression.Program

	mu      sync.Mutex
	loads   []loadInput
	metrics []*metricInput // metrics has those that an evaluation has read so far. It only grows.
}

// loadInput is a load that the condition reads.
type loadInput struct {
	name           string
	tally          *load.Tally
	revision       int  // the tally's revision at the latest evaluation
	countsFromZero bool // See [expression.LoadAnswer.CountsFromZero].
}

// metricKinds is a set of the metrics stats, outcomes and permits.
type metricKinds uint8

const (
	statsMetric metricKinds = 1 << iota
	outcomesMetric
	permitsMetric

	// counterMetrics can change when a node counts a search, and throttleMetrics when a permit or a waiter moves.
	counterMetrics  = statsMetric | outcomesMetric
	throttleMetrics = statsMetric | permitsMetric
)

// metricInput is a group's stats, outcomes or permits on a node.
type metricInput struct {
	kind  metricKinds
	node  string // node is "" for a sum over all nodes.
	group string // group is "" for the outcomes of all groups.
	// readOn returns the metric's value on one node.
	readOn func(node string) any

	seen    sync.Map // seen maps each node to the latest result of readOn.
	follows sync.Map // follows maps each group ID so far to the result of [metricInput.followsGroup].
}

// connect makes the inputs read a run's nodes and responses.
func (in *inputs) connect(run Run, condition *expression.Program, isRealTime bool) {
	in.run, in.responses = run, condition.Responses()
	readsNodes := ReadsNodes(condition.Sources())
	in.keepsLatest = len(in.loads) > 0 && (readsNodes || len(in.responses) > 0) && !isRealTime
	if !readsNodes {
		return
	}

	if in.keepsLatest {
		in.kept = condition.NodeValues()
	}
	in.nodes = run.Observe()
	if read := in.nodes.Stats; !condition.MayRead("total_completions") {
		// This counter changes several times for each search, and would cause as many needless evaluations.
		in.nodes.Stats = func(node, group string) (expression.Stats, error) {
			stats, err := read(node, group)
			stats.TotalCompletions = 0
			return stats, err
		}
	}
	in.nodes.Stats = tracked(in, statsMetric, in.nodes.Stats)
	in.nodes.Outcomes = tracked(in, outcomesMetric, in.nodes.Outcomes)
	in.nodes.Permits = tracked(in, permitsMetric, in.nodes.Permits)
}

// tracked returns a function that reads a metric, and adds it to the inputs. A node that is down has no counts and no
// permits, and nor has a group that does not exist. So a sum beside them still has a value.
func tracked[T comparable](in *inputs, kind metricKinds, read func(node, group string) (T, error)) func(node, group string) (T, error) {
	return func(node, group string) (T, error) {
		isThis := func(m *metricInput) bool { return m.kind == kind && m.node == node && m.group == group }
		in.mu.Lock()
		if !slices.ContainsFunc(in.metrics, isThis) {
			in.metrics = append(in.metrics, &metricInput{kind: kind, node: node, group: group, readOn: func(node string) any {
				value, _ := read(node, group) // The evaluation reports the error.
				return value
			}})
		}
		in.mu.Unlock()

		value, err := read(node, group)
		if err == nil {
			return value, nil
		}
		_, lacksNode := errors.AsType[expression.NoNode](err)
		_, lacksGroup := errors.AsType[expression.Absent](err)
		if lacksNode || lacksGroup {
			return value, nil
		}
		return value, err
	}
}

func (in *inputs) metricsSoFar() []*metricInput {
	in.mu.Lock()
	defer in.mu.Unlock()
	return in.metrics
}

// hasNodeChanged reports whether a search of a group has changed a metric of the given kinds on a node.
func (in *inputs) hasNodeChanged(node, groupID string, kinds metricKinds) (changed bool) {
	for _, m := range in.metricsSoFar() {
		coversNode := m.node == "" || m.node == node
		if m.kind&kinds == 0 || !coversNode || !m.followsGroup(groupID, in.run) {
			continue
		}
		value := m.readOn(node)
		if last, _ := m.seen.Load(node); last != value {
			m.seen.Store(node, value)
			changed = true
		}
	}
	return changed
}

// followsGroup reports whether the searches of the group with an ID may change the metric. The default group can count
// the searches of any other, and an ID without a name may turn out to be that of the metric's group.
func (m *metricInput) followsGroup(id string, names Names) bool {
	follows, known := m.follows.Load(id)
	if !known {
		name := names.NameOf(id)
		follows = name == m.group || name == id || m.group == "" || m.group == cluster.DefaultGroupID
		m.follows.Store(id, follows)
	}
	return follows.(bool)
}

// forgetMetrics makes the next call of [inputs.hasNodeChanged] for each node report a change. It is needed after a
// change that no search has caused, such as a crash.
func (in *inputs) forgetMetrics() {
	for _, m := range in.metricsSoFar() {
		m.seen.Clear()
	}
}

// haveLoadsChanged reports whether a load's counts differ from those of the latest evaluation.
func (in *inputs) haveLoadsChanged() bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	return slices.ContainsFunc(in.loads, func(l loadInput) bool { return l.tally.Revision() != l.revision })
}

// present returns the values of this moment, for an evaluation.
func (in *inputs) present() expression.Env {
	env := in.nodes
	if len(in.responses) > 0 {
		env.Answers = in.run.AnswersTo(in.responses)
	}
	if in.keepsLatest {
		env = env.Cached()
		in.latest.Store(new(env))
	}
	env.Loads = in.loadCounts()
	return env
}

// atSend returns the values at the send that a load has just counted. That send lies in the past, and a node or a
// response may have changed since then. So those have their values of the latest evaluation.
func (in *inputs) atSend() expression.Env {
	latest := in.latest.Load()
	if latest == nil {
		return in.present()
	}
	env := *latest
	env.Loads = in.loadCounts()
	return env
}

// loadCounts returns the loads' present counts, and remembers their revisions.
func (in *inputs) loadCounts() map[string]expression.LoadAnswer {
	if len(in.loads) == 0 {
		return nil
	}
	all := make(map[string]expression.LoadAnswer, len(in.loads))
	in.mu.Lock()
	defer in.mu.Unlock()
	for i := range in.loads {
		l := &in.loads[i]
		l.revision = l.tally.Revision()
		counts := l.tally.Counts()
		counts.CountsFromZero = l.countsFromZero
		all[l.name] = counts
	}
	return all
}
