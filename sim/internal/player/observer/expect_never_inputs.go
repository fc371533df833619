package observer

import (
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/scenario/expression"
)

// inputs gives a watched condition its values, and remembers them. That saves the evaluations at which none of them
// has changed. It is safe for concurrent use once the run has started.
type inputs struct {
	nodes          expression.Env // It has no functions if the condition reads no node.
	names          Names
	countsFromZero bool // See [expression.LoadAnswer.CountsFromZero].

	mu       sync.Mutex
	loads    []loadInput
	metrics  []*metricInput // These are the metrics that an evaluation has read so far.
	lastNode string         // This is the node that [inputs.hasNodeChanged] has read last.
	// concerns says for each group ID so far whether that group's searches can change one of the metrics.
	concerns map[string]bool
}

type loadInput struct {
	*Load
	name string
	seen expression.LoadAnswer
}

// metricInput is a group's stats, outcomes or permits on a node. For a sum over all nodes, node is "".
type metricInput struct {
	word, node, group string
	// differsOn reads the metric on one node, and reports whether it differs from the last call's value there.
	differsOn func(node string) bool
	forget    func()
}

func (in *inputs) readNodes(run Run, condition *expression.Program) {
	env := run.Observe()
	if read := env.Stats; !condition.MayRead("total_completions") { // This changes several times for each search.
		env.Stats = func(node, group string) (expression.Stats, error) {
			stats, err := read(node, group)
			stats.TotalCompletions = 0
			return stats, err
		}
	}
	env.Stats = tracked(in, "stats", env.Stats)
	env.Outcomes = tracked(in, "outcomes", env.Outcomes)
	env.Permits = tracked(in, "permits", env.Permits)
	in.nodes, in.names, in.concerns = env, run, map[string]bool{}
}

// tracked returns a function that reads a metric, and adds it to the inputs. A node that is down has no counts and no
// permits, and nor has a group that does not exist. So a sum beside them still has a value.
func tracked[T comparable](in *inputs, word string, read func(node, group string) (T, error)) func(node, group string) (T, error) {
	return func(node, group string) (T, error) {
		in.mu.Lock()
		if !slices.ContainsFunc(in.metrics, func(m *metricInput) bool { return m.word == word && m.node == node && m.group == group }) {
			seen := map[string]T{}
			differsOn := func(node string) bool {
				now, _ := read(node, group) // The evaluation reports the error.
				last, known := seen[node]
				seen[node] = now
				return !known || now != last
			}
			in.metrics = append(in.metrics, &metricInput{word, node, group, differsOn, func() { clear(seen) }})
			clear(in.concerns)
		}
		in.mu.Unlock()

		value, err := read(node, group)
		_, lacksNode := errors.AsType[expression.NoNode](err)
		if _, lacksGroup := errors.AsType[expression.Absent](err); lacksNode || lacksGroup {
			err = nil
		}
		return value, err
	}
}

// hasNodeChanged reports whether a metric has changed on a node, at which a search of a group has reached a step. A node
// counts a search just after its last step, so this also reads the node of the previous call again.
func (in *inputs) hasNodeChanged(node, groupID string) bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	if !in.isConcernedLocked(groupID) {
		return false
	}
	changed := in.lastNode != node && in.differsOnLocked(in.lastNode)
	in.lastNode = node
	return in.differsOnLocked(node) || changed
}

// hasLastNodeChanged only reads the node of the last call of [inputs.hasNodeChanged] again.
func (in *inputs) hasLastNodeChanged() bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	return in.differsOnLocked(in.lastNode)
}

func (in *inputs) differsOnLocked(node string) (differs bool) {
	for _, m := range in.metrics {
		differs = (node != "" && (m.node == "" || m.node == node) && m.differsOn(node)) || differs
	}
	return differs
}

// isConcernedLocked is false only if the ID is known to be that of a group which no metric covers. The default group
// can count the searches of any other.
func (in *inputs) isConcernedLocked(groupID string) bool {
	concerned, known := in.concerns[groupID]
	if !known {
		name := in.names.NameOf(groupID)
		concerned = name == groupID || slices.ContainsFunc(in.metrics, func(m *metricInput) bool {
			return m.group == name || m.group == "" || m.group == cluster.DefaultGroupID
		})
		in.concerns[groupID] = concerned
	}
	return concerned
}

// forget makes the next step of each node count as a change, since a crash or a new cluster state can change any
// metric. It returns true.
func (in *inputs) forget() bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	for _, m := range in.metrics {
		m.forget()
	}
	return true
}

// haveLoadsChanged reports whether a load's counts differ from those of the last evaluation.
func (in *inputs) haveLoadsChanged(now time.Duration) bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	for i := range in.loads {
		if l := &in.loads[i]; l.counts(now) != l.seen {
			return true
		}
	}
	return false
}

// env returns the present values, without responses.
func (in *inputs) env(now time.Duration) expression.Env {
	in.mu.Lock()
	defer in.mu.Unlock()
	env := in.nodes
	env.Loads = make(map[string]expression.LoadAnswer, len(in.loads))
	for i := range in.loads {
		l := &in.loads[i]
		l.seen = l.counts(now)
		answer := l.seen
		answer.CountsFromZero = in.countsFromZero
		env.Loads[l.name] = answer
	}
	return env
}

func (l *loadInput) counts(now time.Duration) expression.LoadAnswer {
	l.CountSent(now)
	return l.Tally.Counts()
}
