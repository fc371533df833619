package explore

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/exact"
	"github.com/wlmsim/wlmsim/sim/internal/deadlock"
	"github.com/wlmsim/wlmsim/sim/scenario"
	simworld "github.com/wlmsim/wlmsim/sim/world"
)

// findings are the results of all executions so far.
type findings struct {
	*program
	options Options

	outcomes map[string]*outcome // by their values
	failures map[string]*failure // by invariant
	deadlock *failure            // that ended the exploration, or nil
	idle     []check.Result      // invariants that no execution has exercised
	groups   map[string]string   // names, by ID

	schedules    int
	sampled      int            // schedules of [findings.sampleWitnesses]
	complete     bool           // every order within the bound was executed
	beyond       [grains]bool   // there are schedules of the grain beyond its bound
	problem      string         // why the exploration ended and is inconclusive, or ""
	unrepeatable int            // number of schedules that did not lead to the same outcome again
	cameBack     map[string]int // how often a failing schedule led to the same outcome again, of so many repeats
}

// shortest is the shortest schedule to an outcome or failure.
type shortest struct {
	steps       []move
	preemptions int
	trace       []event // nil until confirm has repeated the schedule
}

type outcome struct {
	shortest
	values    []any
	schedules int
}

type failure struct {
	shortest
	check.Result
	outcome string
}

// add adds the result of an execution. It returns false if the exploration has to end.
func (t *findings) add(x executed) (goOn bool, err error) {
	blocked, deadlocked := errors.AsType[*deadlock.Error](x.err)
	switch {
	case deadlocked:
		t.deadlock = &failure{Result: blocked.Check(), shortest: shortest{steps: x.taken, trace: x.trace}}
		maps.Copy(t.groups, x.groups)
		return false, nil
	case errors.Is(x.err, errDiverged), errors.Is(x.err, errTooLong):
		t.problem = fmt.Sprintf("%v; schedule: %v", x.err, t.schedule(x.taken))
	case x.err != nil:
		return false, x.err
	case x.stuck != "":
		t.problem = fmt.Sprintf("thread %s waited for over %v, perhaps for a slow or held search; schedule: %v%s",
			x.stuck, simworld.SettleBound(t.file), t.schedule(x.taken), x.waiters)
	case x.problem != "":
		t.problem = x.problem
	}
	if t.problem != "" {
		return false, nil
	}
	if t.schedules == 0 {
		t.idle = x.unexercised
	}
	t.idle = slices.DeleteFunc(t.idle, func(c check.Result) bool { return !slices.Contains(x.unexercised, c) })
	t.schedules++
	key, news := t.keyOf(x.values), false
	found := shortest{steps: x.taken, preemptions: x.preemptions, trace: x.trace}
	o := t.outcomes[key]
	switch {
	case o != nil:
	case len(t.outcomes) == MaxOutcomes:
		t.problem = fmt.Sprintf("there are more than %d outcomes: observe fewer values", MaxOutcomes)
		return false, nil
	default:
		o, news = &outcome{values: x.values}, true
		t.outcomes[key] = o
	}
	o.schedules++
	o.shorten(found)
	for _, c := range x.failed {
		f := t.failures[c.Name]
		if f == nil || check.Worse(c.Verdict, f.Verdict) {
			f, news = &failure{Result: c, outcome: key}, true
			t.failures[c.Name] = f
		}
		if f.Verdict == c.Verdict && f.shorten(found) {
			f.Result, f.outcome = c, key
		}
	}
	maps.Copy(t.groups, x.groups)
	if news && t.options.Until != nil && t.options.Until(t.result()) {
		return false, nil
	}
	err = t.options.Context.Err()
	return err == nil, err
}

// shorten replaces the schedule if the new one has fewer preemptions, then fewer stops within
// steps, then fewer switches, then fewer steps, then smaller thread numbers.
func (s *shortest) shorten(by shortest) bool {
	if s.steps != nil && cmp.Or(
		cmp.Compare(by.preemptions, s.preemptions), cmp.Compare(stops(by.steps), stops(s.steps)), cmp.Compare(switches(by.steps), switches(s.steps)),
		cmp.Compare(len(by.steps), len(s.steps)), slices.CompareFunc(by.steps, s.steps, func(a, b move) int { return cmp.Compare(a.thread, b.thread) }),
	) >= 0 {
		return false
	}
	*s = by
	return true
}

func stops(steps []move) int {
	n := 0
	for _, m := range steps {
		if m.stop != nil {
			n++
		}
	}
	return n
}

func switches(steps []move) int {
	n := 0
	for i := range steps {
		if i > 0 && steps[i].thread != steps[i-1].thread {
			n++
		}
	}
	return n
}

func (p *program) keyOf(values []any) string {
	var key []byte
	for _, v := range values {
		key = fmt.Appendf(key, "%#v ", p.plain(v))
	}
	return string(key)
}

// plain converts an observed value to a type that a [result.Value] can have. A response is its
// status, plus any fields that an expectation reads: those must tell outcomes apart, too.
func (p *program) plain(v any) any {
	if _, absent := v.(scenario.Absent); absent {
		return "absent"
	}
	if _, ok := v.(fmt.Stringer); ok {
		return fmt.Sprint(v)
	}
	switch x := reflect.ValueOf(v); x.Kind() {
	case reflect.Bool:
		return x.Bool()
	case reflect.Int, reflect.Int64:
		return int(x.Int())
	case reflect.Float64:
		return x.Float()
	case reflect.Slice:
		var items []any
		for _, item := range x.Seq2() {
			items = append(items, p.plain(item.Interface()))
		}
		return fmt.Sprint(items)
	case reflect.Map:
		var fields []string
		for name, value := range x.Seq2() {
			fields = append(fields, fmt.Sprintf("%v: %v", name, p.plain(value.Interface())))
		}
		slices.Sort(fields)
		return "{" + strings.Join(fields, ", ") + "}"
	case reflect.Struct:
		fields := scenario.AnswerVars(v)
		status, response := fields["status"]
		maps.DeleteFunc(fields, func(name string, _ any) bool {
			read := slices.ContainsFunc(p.expect, func(e *scenario.Program) bool { return e.Reads(name) })
			return name == "$response" || response && name != "status" && !read
		})
		if response && len(fields) == 1 {
			return status
		}
		return p.plain(fields)
	}
	return fmt.Sprint(v)
}

// keys returns the keys of the outcomes, those with the most schedules first.
func (t *findings) keys() []string {
	return slices.SortedFunc(maps.Keys(t.outcomes), func(a, b string) int {
		return cmp.Or(cmp.Compare(t.outcomes[b].schedules, t.outcomes[a].schedules), cmp.Compare(a, b))
	})
}

const (
	// maxConfirmed bounds the schedules that are repeated although they did not fail.
	maxConfirmed = 100
	// repeats is how often a schedule of a whole cluster is repeated in the normal
	// build, where Go's scheduler decides between goroutines of one node.
	repeats = 10
)

// witness is the shortest schedule to an outcome or failure, with the key of its outcome.
type witness struct {
	*shortest
	key string
}

// witnesses returns the schedules of failed checks, and with all, the others after them.
func (t *findings) witnesses(all bool) []witness {
	failing := map[string]bool{}
	for _, c := range t.result().Checks {
		failing[c.Schedule] = failing[c.Schedule] || c.Verdict == check.Failed
	}
	var failed, others []witness
	add := func(w witness) {
		if failing[t.schedule(w.steps).String()] {
			failed = append(failed, w)
		} else if all {
			others = append(others, w)
		}
	}
	for _, key := range t.keys() {
		add(witness{&t.outcomes[key].shortest, key})
	}
	for _, name := range slices.Sorted(maps.Keys(t.failures)) {
		add(witness{&t.failures[name].shortest, t.failures[name].outcome})
	}
	return append(failed, others[:min(len(others), maxConfirmed)]...)
}

// confirm repeats schedules to get their traces, and checks that they lead to the same
// outcomes.
func (t *findings) confirm(todo []witness) error {
	if t.alone || exact.Enabled {
		choosers := make([]chooser, len(todo))
		for i := range todo {
			choosers[i] = &replay{t.program, todo[i].steps, errDiverged}
		}
		for i, x := range t.execute(choosers, true) {
			if x.err != nil && !errors.Is(x.err, errDiverged) {
				return x.err
			}
			if x.err != nil || t.keyOf(x.values) != todo[i].key {
				t.problem = fmt.Sprintf("replaying a schedule produced a different outcome: a goroutine is running outside the explorer's control; schedule: %v", t.schedule(todo[i].steps))
				return nil
			}
			todo[i].trace = x.trace
		}
		return t.options.Context.Err()
	}
	cameBack := map[string]int{}
	for _, c := range t.result().Checks {
		if c.Verdict == check.Failed && c.Schedule != "" {
			cameBack[c.Schedule] = 0
		}
	}
	for _, one := range todo {
		schedule, same := t.schedule(one.steps).String(), 0
		_, failed := cameBack[schedule]
		for n := 0; n < repeats && (failed || one.trace == nil); n++ {
			x := t.executeAgain(one.steps, true)
			if x.err == nil && t.keyOf(x.values) == one.key {
				one.trace = x.trace
				same++
			}
		}
		if failed {
			cameBack[schedule] = same
		}
		if one.trace == nil {
			t.unrepeatable++
		}
		if err := t.options.Context.Err(); err != nil {
			return err
		}
	}
	t.cameBack = cameBack
	return nil
}
