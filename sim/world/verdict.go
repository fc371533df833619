package world

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// programs has the compiled expressions of a file.
type programs struct {
	expect []*scenario.Program
	steps  []*expected // in file order
}

// expected has the expectations of a step or of an explored action.
type expected struct {
	action   *scenario.Action
	path     string
	programs []*scenario.Program
}

// check returns the check of an expectation, as passed.
func (e *expected) check(f *scenario.File, i int) Check {
	c := Check{Name: fmt.Sprintf("expect %s", e.action.Expect[i]), Verdict: check.Passed, Line: f.Line(fmt.Sprintf("%s.expect[%d]", e.path, i))}
	if e.action.Answered() {
		c.Name = fmt.Sprintf("expect %s: %s", e.action, e.action.Expect[i])
	}
	return c
}

func compile(f *scenario.File) (*programs, error) {
	var p programs
	for i := range f.Expect {
		_, e := f.Expect[i].Word()
		one, err := f.Compile(e, scenario.InRun)
		if err != nil {
			return nil, fmt.Errorf("expression %q: %w", e, err)
		}
		p.expect = append(p.expect, one)
	}
	for i := range f.Steps {
		if err := p.add(f, fmt.Sprintf("steps[%d]", i), &f.Steps[i].Action); err != nil {
			return nil, err
		}
	}
	return &p, nil
}

// add compiles the expectations of an action, which are about its answer if it has one.
func (p *programs) add(f *scenario.File, path string, a *scenario.Action) error {
	if len(a.Expect) == 0 {
		return nil
	}
	one := &expected{action: a, path: path}
	for _, e := range a.Expect {
		var program *scenario.Program
		var err error
		if a.Answered() {
			program, err = f.CompileBeside(a, e)
		} else {
			program, err = f.Compile(e, scenario.InRun)
		}
		if err != nil {
			return fmt.Errorf("expression %q: %w", e, err)
		}
		one.programs = append(one.programs, program)
	}
	p.steps = append(p.steps, one)
	return nil
}

// of returns the expectations of an action, or nil.
func (p *programs) of(a *scenario.Action) *expected {
	if i := slices.IndexFunc(p.steps, func(e *expected) bool { return e.action == a }); i >= 0 {
		return p.steps[i]
	}
	return nil
}

// expectations has the results of the expectations of steps.
type expectations struct {
	mu sync.Mutex
	of map[*expected][]Check // the worst of each, as a step can be repeated
}

func (x *expectations) get(e *expected) []Check {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.of[e]
}

// answered evaluates the expectations beside a request, and lets the steps after it begin.
func (w *world) answered(a *scenario.Action, answer any) {
	if e := w.programs.of(a); e != nil {
		w.evaluate(e, scenario.AnswerVars(answer), ": "+a.String())
	}
	w.awaited.ended(a.ID())
}

// expectNow evaluates a step that has only expectations.
func (w *world) expectNow(at time.Duration, a *scenario.Action) {
	w.evaluate(w.programs.of(a), w.file.Vars(scenario.InRun, w.env()), fmt.Sprintf(" at %v", at))
}

// evaluate evaluates the expectations of a step. Messages say where they are.
func (w *world) evaluate(e *expected, vars map[string]any, where string) {
	checks := make([]Check, len(e.programs))
	for i, p := range e.programs {
		checks[i] = e.check(w.file, i)
		judgeOne(&checks[i], scenario.Expectation{Always: e.action.Expect[i]}, p, vars, where)
	}
	w.beside.mu.Lock()
	defer w.beside.mu.Unlock()
	if w.beside.of == nil {
		w.beside.of = map[*expected][]Check{}
	}
	for i, c := range w.beside.of[e] {
		if !check.Worse(checks[i].Verdict, c.Verdict) {
			checks[i] = c
		}
	}
	w.beside.of[e] = checks
}

// ofSteps returns the results of all expectations of steps, at the end. The answer to a
// request that was not sent has status 0.
func (w *world) ofSteps() []Check {
	var all []Check
	for _, e := range w.programs.steps {
		if w.beside.get(e) == nil && e.action.Answered() {
			w.evaluate(e, scenario.AnswerVars(e.action.Unanswered()), fmt.Sprintf(": %s, which was not sent", e.action))
		}
		all = append(all, w.beside.get(e)...)
	}
	return all
}

// judgeOne evaluates an expectation and sets the verdict and message of its check. where
// says what it is about if that is not the end of the run.
func judgeOne(c *Check, e scenario.Expectation, p *scenario.Program, vars map[string]any, where string) {
	word, text := e.Word()
	c.Found = p.Values(vars)
	wanted := word != "never"
	holds, err := p.Holds(vars)
	found := func() string { return cmp.Or(p.Found(vars, wanted), string(text)) }
	switch {
	case err != nil:
		c.Verdict, c.Message = check.Inconclusive, fmt.Sprintf("expectation cannot be evaluated%s: %v", where, err)
	case word == "fails" && holds:
		c.Verdict, c.Message = check.Failed, fmt.Sprintf("%s is true, but the file says that it fails: remove fails if the bug is fixed", text)
	case word == "fails":
		c.Verdict, c.Message = check.ExpectedFailure, found()
	case holds != wanted:
		c.Verdict, c.Message = check.Failed, fmt.Sprintf("expectation failed%s: %s", where, found())
	}
}

// judge sets the checks, verdict and counts of the result.
func (w *world) judge(r *result.Result, facts *check.Facts) {
	env := w.env()
	w.record.end()
	checks := check.Complete(w.record.checks.Finish(facts), "the run recorded nothing")
	checks = append(checks, w.breaks(checks)...)
	checks = append(checks, w.expectations(env)...)
	r.Answers = env.Answers
	if w.record.on() {
		r.History, r.TraceHash, r.Names = w.record.log, w.record.log.Hash(), w.names()
	}
	w.countSearches(r)
	w.countGroups(r, facts)
	r.Add(result.Of(checks)...)
}

// breaks checks that the invariants in the file's breaks were violated, and turns these
// violations into expected failures.
func (w *world) breaks(invariants []Check) []Check {
	var checks []Check
	for i, name := range w.file.Breaks[w.file.Profile] {
		invariant := &invariants[slices.IndexFunc(invariants, func(c Check) bool { return c.Name == string(name) })]
		c := Check{Name: "breaks " + invariant.Name, Verdict: check.Passed, Line: w.file.Line(fmt.Sprintf("breaks.%s[%d]", w.file.Profile, i))}
		switch invariant.Verdict {
		case check.Failed, check.ExpectedFailure:
			invariant.Verdict = check.ExpectedFailure
		case check.Passed:
			c.Verdict, c.Message = check.Failed, invariant.Name+" holds, but the file says that it breaks"
		default:
			c.Verdict, c.Message = check.Inconclusive, fmt.Sprintf("the file says that %s breaks, but it is %s", name, invariant.Verdict)
		}
		checks = append(checks, c)
	}
	return checks
}

// expectations returns the steps that failed and the results of all expectations.
func (w *world) expectations(env scenario.Env) []Check {
	vars := w.file.Vars(scenario.InRun, env)
	checks := append(w.failed.list(), w.ofSteps()...)
	for i, p := range w.programs.expect {
		word, text := w.file.Expect[i].Word()
		c := Check{Name: fmt.Sprintf("%s %s", word, text), Verdict: check.Passed, Line: w.file.Line(fmt.Sprintf("expect[%d]", i))}
		judgeOne(&c, w.file.Expect[i], p, vars, "")
		checks = append(checks, c)
	}
	return checks
}

// names returns the names of groups by ID, and of users and roles by their hashes.
func (w *world) names() map[string]string {
	all := (&Cluster{w}).GroupNames()
	w.marks.mu.Lock()
	defer w.marks.mu.Unlock()
	maps.Copy(all, w.marks.owners)
	return all
}

// countSearches adds up what clients saw.
func (w *world) countSearches(r *result.Result) {
	tallies := []*Tally{&w.tally}
	r.Loads = map[string]result.Searches{}
	for _, l := range w.loads {
		tallies = append(tallies, &l.Tally)
		r.Loads[l.spec.Name] = l.Searches()
	}
	r.Searches = Sum(tallies).Searches()
}

// countGroups adds up what nodes counted.
func (w *world) countGroups(r *result.Result, facts *check.Facts) {
	r.Groups = map[string]result.Counters{}
	for _, l := range facts.Incarnations {
		for _, s := range l.Stats {
			name := w.ids.nameOf(s.ID)
			c := r.Groups[name]
			c.Completions += s.Completions
			c.Rejections += s.Rejections
			c.Cancellations += s.Cancellations
			c.Throttled += s.Throttled
			if s.WouldThrottle != nil {
				c.WouldThrottle += *s.WouldThrottle
			}
			r.Groups[name] = c
		}
	}
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }
