package explore

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// result returns the result of the executions so far.
func (t *findings) result() *result.Result {
	o := &t.options
	e := &result.Exploration{Schedules: t.schedules, Complete: t.complete, Drawn: !t.alone && o.Schedule == nil, Outcomes: []result.Outcome{}}
	if t.alone && o.Schedule == nil {
		t.addBounds(e)
	}
	r := &result.Result{
		File: o.Path, About: t.file.About, Profile: t.file.Profile, Seed: t.file.Seed, Verdict: check.Passed, Repeat: o.command(), Exploration: e,
	}
	for _, o := range t.file.Explore.Observe {
		e.Observes = append(e.Observes, result.Value{Name: o.Name, Value: result.InWords(string(o.Value))})
	}
	keys := t.keys()
	for _, key := range keys {
		found := t.outcomes[key]
		one := result.Outcome{Schedules: found.schedules, Preemptions: found.preemptions, Schedule: t.schedule(found.steps).String()}
		for i, v := range found.values {
			one.Observed = append(one.Observed, result.Value{Name: t.file.Explore.Observe[i].Name, Value: t.plain(v)})
		}
		e.Outcomes = append(e.Outcomes, one)
	}
	r.Checks = t.invariants()
	r.Checks = append(r.Checks, t.breaks(r.Checks)...)
	for _, c := range t.world.Expectations() {
		one := result.Check{Result: c}
		if t.schedules > 0 { // each has evaluated it, or has a failure that says why not
			one.Verdict, one.Message = check.Passed, ""
		}
		if f := t.failures[c.Name]; f != nil && f.Verdict != check.Passed {
			one.Result, one.Schedule = f.Result, t.schedule(f.steps).String()
		}
		r.Checks = append(r.Checks, one)
	}
	for i := range t.expect {
		r.Checks = append(r.Checks, t.expected(e, keys, i))
	}
	explored := func(v check.Verdict, message string) {
		r.Checks = append(r.Checks, result.Check{Result: check.Result{Name: "explore", Verdict: v, Message: message}})
	}
	for i := range r.Checks {
		c := &r.Checks[i]
		if n, repeated := t.cameBack[c.Schedule]; repeated && c.Verdict == check.Failed {
			c.Message += fmt.Sprintf("\nreproduced in %d of %d replays", n, repeats)
		}
	}
	if t.sampled > 0 {
		explored(check.Passed, fmt.Sprintf("%d more schedules were sampled without a preemption bound, to look for required outcomes", t.sampled))
	}
	if t.unrepeatable > 0 {
		explored(check.Passed, fmt.Sprintf("%d of the schedules did not reproduce in %d replays; exact replay needs the deterministic build", t.unrepeatable, repeats))
	}
	if t.problem != "" {
		explored(check.Inconclusive, t.problem)
	}
	named := t.named()
	for i := range r.Checks {
		r.Checks[i].Message = named.Replace(r.Checks[i].Message)
	}
	t.addSteps(r, keys)
	if d := t.deadlock; d != nil {
		e.Schedules++
		r.Checks = slices.Insert(r.Checks, 0, result.Check{Result: d.Result, Schedule: t.schedule(d.steps).String(), Steps: t.steps(d.trace)})
	}
	rank := func(o *result.Outcome) int {
		switch {
		case o.Forbidden:
			return o.Preemptions - t.options.Steps // the easiest to follow first
		case o.Required:
			return 1
		}
		return 2
	}
	slices.SortStableFunc(e.Outcomes, func(a, b result.Outcome) int { return cmp.Compare(rank(&a), rank(&b)) })
	r.Warn(t.world.Warnings()...)
	if o.Schedule == nil && t.problem == "" && t.deadlock == nil { // one schedule, or a part of them, need not show every effect
		warnings, checks := t.world.Effects()
		if !t.complete {
			for i := range warnings {
				warnings[i].Message += " (not all schedules were explored, so another one may give it an effect: raise --schedules)"
			}
		}
		r.Warn(warnings...)
		r.Checks = append(r.Checks, result.Of(checks)...)
	}
	r.Add()
	return r
}

// exhausted reports whether every schedule was executed, with any number of preemptions.
func (t *findings) exhausted() bool { return t.complete && t.beyond == [grains]bool{} }

// addBounds adds the bounds that may have left schedules out.
func (t *findings) addBounds(e *result.Exploration) {
	b := t.options.bounds
	if (t.beyond[atSteps] || !t.complete) && b[atSteps] != unbounded {
		e.Preemptions = &b[atSteps]
	}
	if !t.exhausted() && b[anywhere] != unbounded {
		e.Within = &result.Within{AtLocks: b[atLocks], Anywhere: b[anywhere]}
	}
}

// maxTold is the number of outcomes up to which each has its steps.
const maxTold = 20

// addSteps adds the steps of schedules with a forbidden outcome or a failed check, and
// of the first outcomes. Each schedule has its steps once.
func (t *findings) addSteps(r *result.Result, keys []string) {
	traces := map[string][]event{} // by schedule
	shown := map[string]bool{}
	for i, key := range keys {
		o := &r.Exploration.Outcomes[i]
		traces[o.Schedule] = t.outcomes[key].trace
		if o.Forbidden || i < maxTold {
			o.Steps, shown[o.Schedule] = t.steps(traces[o.Schedule]), true
		}
	}
	for i := range r.Checks {
		c := &r.Checks[i]
		if c.Verdict != check.Failed || c.Schedule == "" || shown[c.Schedule] {
			continue
		}
		trace := traces[c.Schedule]
		if f := t.failures[c.Name]; trace == nil && f != nil {
			trace = f.trace
		}
		c.Steps, shown[c.Schedule] = t.steps(trace), true
	}
}

// instant matches times in messages, which are numbers of steps.
var instant = regexp.MustCompile(`at (\d+)ns`)

// invariants returns the worst result of each invariant over all executions.
func (t *findings) invariants() []result.Check {
	var checks []result.Check
	for _, m := range scenario.Invariants() {
		c := result.Check{Result: check.Result{Name: string(m.Invariant), Verdict: check.Passed}}
		if t.schedules == 0 {
			c.Verdict, c.Message = check.NotChecked, "no schedule finished"
		}
		if i := slices.IndexFunc(t.idle, func(r check.Result) bool { return r.Name == c.Name }); i >= 0 {
			c.Result = t.idle[i]
		}
		if f := t.failures[c.Name]; f != nil {
			c.Result = f.Result
			if f.Verdict != check.NotChecked {
				c.Schedule = t.schedule(f.steps).String()
			}
			if at := instant.FindStringSubmatch(c.Message); at != nil {
				c.Step, _ = strconv.Atoi(at[1])
			}
			c.Message = instant.ReplaceAllString(c.Message, "in step $1")
		}
		checks = append(checks, c)
	}
	return checks
}

// breaks checks that some schedule violates each invariant in the file's breaks, and
// turns these violations into expected failures.
func (t *findings) breaks(invariants []result.Check) []result.Check {
	var checks []result.Check
	for i, name := range t.file.Breaks[t.file.Profile] {
		invariant := &invariants[slices.IndexFunc(invariants, func(c result.Check) bool { return c.Name == string(name) })]
		line := t.file.Line(fmt.Sprintf("breaks.%s[%d]", t.file.Profile, i))
		c := result.Check{Result: check.Result{Name: "breaks " + invariant.Name, Verdict: check.Passed, Line: line}}
		switch {
		case invariant.Verdict == check.Failed, invariant.Verdict == check.ExpectedFailure:
			invariant.Verdict = check.ExpectedFailure
		case invariant.Verdict == check.Passed, invariant.Idle:
			t.shown(&c, "sometimes", scenario.Expression("a violation of "+name), nil)
		default:
			c.Verdict, c.Message = check.Inconclusive, fmt.Sprintf("the file lists %s under breaks, but its verdict is %s", name, invariant.Verdict)
		}
		checks = append(checks, c)
	}
	return checks
}

// expected judges an expectation by the outcomes. It marks those that must not be
// possible, and those that have to be.
func (t *findings) expected(e *result.Exploration, keys []string, i int) result.Check {
	word, text := t.file.Expect[i].Word()
	c := result.Check{Result: check.Result{Name: word + " " + string(text), Verdict: check.Passed, Line: t.file.Line(fmt.Sprintf("expect[%d]", i))}}
	wanted := word == "never" || word == "sometimes" // outcomes with this value are what it is about
	var first *result.Outcome
	var unknown error // why an outcome has no value
	evaluated := false
	for k := range e.Outcomes {
		o := &e.Outcomes[k]
		vars := map[string]any{}
		for n, v := range t.outcomes[keys[k]].values {
			vars[o.Observed[n].Name] = v
		}
		holds, err := t.expect[i].Holds(vars)
		evaluated = evaluated || err == nil
		switch {
		case err != nil:
			if unknown == nil && first == nil {
				unknown, c.Schedule = err, o.Schedule
			}
			continue
		case holds != wanted:
			continue
		case first == nil:
			first, c.Schedule = o, o.Schedule
		}
		o.Required = o.Required || word == "sometimes"
		o.Forbidden = o.Forbidden || word == "never" || word == "expect"
	}
	switch {
	case first == nil && unknown != nil: // otherwise, that outcome decides
		c.Verdict, c.Message = check.Inconclusive, fmt.Sprintf("the expectation cannot be evaluated: %v", unknown)
	case !evaluated:
		c.Verdict, c.Message = check.Inconclusive, "expectation was never evaluated: no schedule finished"
	case word == "sometimes" || word == "fails":
		t.shown(&c, word, text, first)
	case first != nil && word == "never":
		c.Verdict, c.Message = check.Failed, fmt.Sprintf("forbidden outcome is possible: %s, with %s", text, first.Observed)
	case first != nil:
		c.Verdict, c.Message = check.Failed, fmt.Sprintf("forbidden outcome is possible: %s instead of %s", first.Observed, text)
	}
	return c
}

// shown judges an expectation that some order has to show. o is such an outcome, or nil.
func (t *findings) shown(c *result.Check, word string, text scenario.Expression, o *result.Outcome) {
	how, more := "", ""
	switch {
	case o != nil && word == "fails":
		c.Verdict, c.Message = check.ExpectedFailure, fmt.Sprintf("%s is false, with %s", text, o.Observed)
		return
	case o != nil:
		return
	case t.options.Schedule != nil: // one schedule does not have to show everything
		c.Verdict, c.Message = check.NotChecked, "did not occur in this schedule"
		return
	case t.exhausted():
		c.Verdict, how = check.Failed, "is impossible"
	case t.complete && !t.beyond[atSteps]:
		c.Verdict, how = check.Failed, "did not occur in any interleaving of the named steps"
		more = "; more preemptions at locks and atomics may reach it: see --preemptions-anywhere"
	case t.complete:
		c.Verdict, how = check.Inconclusive, fmt.Sprintf("did not occur within the preemption bound of %d", t.options.bounds[atSteps])
		more = "; more may reach it: see --preemptions"
	default:
		c.Verdict, how = check.Inconclusive, "did not occur in the explored schedules"
	}
	c.Message = fmt.Sprintf("required outcome %s: %s%s", how, text, more)
	if word == "fails" {
		c.Message = fmt.Sprintf("%s holds, but the file expects it to fail: a failure %s%s", text, how, more)
	}
}

// command returns the command that repeats the exploration.
func (o *Options) command() string {
	words := []string{"explore", o.Path, "--profile", o.Profile}
	if o.Schedule != nil {
		words = append(words, "--schedule", o.Schedule.String())
	}
	if o.Schedules > 0 {
		words = append(words, "--schedules", strconv.Itoa(o.Schedules))
	}
	words = appendBound(words, "--preemptions", o.Preemptions)
	words = appendBound(words, "--preemptions-anywhere", o.Anywhere)
	for _, set := range o.Set {
		words = append(words, "--set", set)
	}
	return result.Command(words...)
}

func appendBound(words []string, flag string, bound *int) []string {
	switch {
	case bound == nil:
		return words
	case *bound == AllPreemptions:
		return append(words, flag, "all")
	}
	return append(words, flag, strconv.Itoa(*bound))
}
