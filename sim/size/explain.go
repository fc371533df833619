package size

import (
	"fmt"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// explanation puts a finding and its offer into words. It runs no simulation.
type explanation struct {
	*finding
	offer offer
	// offered is the candidate with the offer's values, or the chosen one if there is no offer.
	// Only its values, assignments and file are set.
	offered candidate
}

// explain returns the result. Its sentences begin with the headline, how far to trust it, and the next step.
func explain(f *finding, o offer) (_ *result.Result, err error) {
	q, e := f.q, &explanation{finding: f, offer: o, offered: *f.chosen()}
	if o.values != nil {
		if e.offered, err = q.newCandidate(o.values); err != nil {
			return nil, err
		}
	}
	s := &result.Sizing{
		Set: q.axes.paths(), Goals: q.options.Goals, Recommended: o.values, Kind: o.kind, Range: o.ends, AtLeast: o.atLeast,
		Demands: e.demands(), Concurrency: e.concurrency(), Requests: e.requests(),
	}
	if len(q.goals) > 0 && f.chosen().failing == "" {
		s.Best = f.best + 1
	}
	summary := slices.Concat(e.summary(s.Requests != nil), e.lossWarnings())
	s.Answer, s.Summary = slices.Concat(summary, e.details(s.Demands)), len(summary)
	if s.Requests != nil {
		s.Answer = append(s.Answer, e.howToMonitor())
	}
	// The ordinary question gets half a screen. Whoever lists values or protects a victim needs the table.
	if s.Requests != nil && q.bisect && len(q.axes) == 1 && len(q.goals) == 1 && q.goals.onlyThrottling() && q.options.Down == "" {
		ofTable := func(warning string) bool { return strings.Contains(warning, "latencies from polls") }
		s.Brief = slices.Concat(summary, slices.DeleteFunc(e.warnings(), ofTable), e.describeDemands(s.Demands, false), []string{e.howToMonitor()})
	}
	for _, g := range q.goals {
		s.Targets = append(s.Targets, result.Target{Name: g.name, Metric: g.metric.name, Bound: g.bound})
	}
	for i, c := range f.candidates {
		// The steps of a bisection are of little interest, apart from those next to the choice.
		c.Minor = e.aboutInventedUsers() || q.bisect && !c.Free && (i < f.best-1 || i > f.best+1)
		s.Lines = append(s.Lines, c.Line)
	}
	s.Names = s.Shown()
	r := &result.Result{File: q.path, About: q.file.About, Profile: q.options.filled(f.chosen().file).Profile, Seed: q.options.Seed, Repeat: e.repeatCommand(), Sizing: s}
	r.Warn(q.ignored...)
	r.Add(e.goalChecks()...)
	return r, nil
}

// aboutInventedUsers reports whether the results of the candidates depend on users that nobody asked for.
func (e *explanation) aboutInventedUsers() bool {
	return e.q.users == usersInvented && e.perUnknownUser()
}

// summary returns the headline. An offer also gets a sentence on how far to trust it, and a next step.
func (e *explanation) summary(hasRequests bool) []string {
	if e.offer.values == nil {
		return []string{e.whyNoOffer()}
	}
	var buckets []string
	for _, g := range e.q.limitedGroups(e.offered.file) {
		each := map[cluster.Attribute]string{cluster.ByUsername: "each user in ", cluster.ByRole: "each role in "}[g.By]
		buckets = append(buckets, fmt.Sprintf("%sgroup %q", each, g.Name))
	}
	headline := "Start with " + e.q.axes.describe(e.offer.values)
	if e.q.axes.anyLimit() {
		headline += " for " + listed(buckets, "and")
	}
	if e.offer.risks != nil && e.q.has(scenario.LogPolled) { // The trouble that hides some searches stretches the others.
		headline += "; the true limit may be higher or much lower"
	} else if e.offer.risks != nil {
		headline += "; the true limit is probably " + map[bool]string{false: "higher", true: "lower"}[e.wantsLargest]
	}
	return []string{headline + ".", e.trust(), e.nextStep(hasRequests)}
}

func (e *explanation) whyNoOffer() string {
	q, c := e.q, e.chosen()
	var values []string
	for _, g := range q.goals {
		values = append(values, g.format(g.metric.of(c.total(g))))
	}
	switch unlimited := len(q.axes) == 0 || c.Free; {
	case len(q.goals) == 0:
		return fmt.Sprintf("To get a recommendation, add a goal such as --goal '%s.throttled < 2%%'.", q.file.Load[0].Name)
	case e.offer.needsUsers:
		return "No limit can be recommended: how well a per-user limit protects others depends on the number of users, which is unknown. Import with --user-count, or set by: group."
	case c.failing != "" && unlimited:
		return fmt.Sprintf("No limit can be recommended: %s.", c.failing)
	case c.failing != "":
		return fmt.Sprintf("No limit can be recommended: with %s, %s.", q.axes.describe(c.Values), c.failing)
	case c.Meets:
		return fmt.Sprintf("Without a limit, the cluster %s.", q.goals.describe())
	case unlimited:
		return fmt.Sprintf("Without a limit, the cluster misses the goals, with %s.", listed(values, "and"))
	}
	return fmt.Sprintf("No value tried %s: %s comes closest, with %s.", q.goals.describe(), q.axes.describe(c.Values), listed(values, "and"))
}

// trust says what the offered limit achieves, under which assumptions, and what speaks against it.
func (e *explanation) trust() string {
	q := e.q
	text := fmt.Sprintf("It is the %s that %s", e.superlative(), q.goals.describe())
	if e.chosen().sampled && !q.countDecides() { // The whole trace confirms that it is enough, not that it is needed.
		text += " in the busiest period of the trace"
	}
	if e.offer.assumes != nil {
		text += ", assuming " + listed(e.offer.assumes, "and")
	}
	switch {
	case e.offer.risks != nil:
		return text + ", but " + e.offer.risks[0] + map[bool]string{true: "; slow or failed polls also stretch searches"}[q.has(scenario.LogPolled)] + "."
	case q.has(scenario.LogPolled):
		return text + "; " + e.shareSeen() + "."
	case e.fromCounters():
		return text + ", but the load is fitted to counters, which hide bursts."
	case e.offer.assumes != nil && !e.wantsLargest:
		return text + ", so it may be much too high."
	}
	return text + "."
}

// shareSeen says how many of the trace's searches the polls saw. If that is under half, the limit is
// over 1.5 times the truth in many of the generated workloads.
func (e *explanation) shareSeen() string {
	polls := e.q.distortion(scenario.LogPolled) // Its count is that of the missed searches.
	seen := 1 - float64(polls.Count)/float64(max(1, polls.Count, len(e.q.count.searches)))
	if seen < 0.5 {
		return fmt.Sprintf("%v of polls saw only %s of the searches, so it may be much too high", polls.Time, result.Percent(seen))
	}
	return fmt.Sprintf("%v of polls saw %s of the searches", polls.Time, result.Percent(seen))
}

// fromCounters reports whether wlmsim import made the file from a cluster's counters alone.
func (e *explanation) fromCounters() bool {
	return e.q.imported().UsersAssumed && len(e.q.count.searches) == 0
}

func (e *explanation) superlative() string {
	switch {
	case !e.q.bisect && (len(e.q.axes) > 1 || !e.q.axes.anyLimit()):
		return "first option"
	case e.wantsLargest:
		return "largest"
	}
	return "smallest"
}

// nextStep recommends polls if they would give a better limit, and otherwise monitor mode. Polls
// lead to monitor mode, so the advice always ends.
func (e *explanation) nextStep(hasRequests bool) string {
	q := e.q
	uncertain := e.offer.risks != nil || e.fromCounters() || slices.ContainsFunc(e.offer.assumes, func(a string) bool { return a != oneUser })
	byPrincipal := slices.ContainsFunc(q.file.Rules, func(r scenario.Rule) bool { return q.sizesGroup(r.Group) && len(r.Users)+len(r.Roles) > 0 })
	pollable := !byPrincipal && !q.goals.any(func(g goal) bool { return !g.throttling() || g.aboutUsers() })
	switch {
	case q.file.Imported != nil && !q.has(scenario.LogPolled) && uncertain && pollable:
		return "Next, measure the cluster: wlmsim import URL --poll"
	case hasRequests:
		return "Next, try it in monitor mode with the requests below."
	}
	return "Next, check it with the full simulation: " + e.runCommand()
}

func (e *explanation) goalChecks() (checks []result.Check) {
	chosen := e.chosen()
	for _, g := range e.q.goals {
		c := check.Result{Name: "goal " + g.text, Verdict: check.Passed, Found: g.format(g.metric.of(chosen.total(g)))}
		if chosen.failing != "" {
			c.Verdict, c.Message = check.Failed, chosen.failing
		} else if chosen.misses(g) {
			c.Verdict, c.Message = check.Failed, fmt.Sprintf("%s is %s, but the goal is %s", g.name+"."+g.metric.name, c.Found, g.text)
		}
		checks = append(checks, result.Check{Result: c})
	}
	return checks
}

// runCommand returns the command that runs the offered values in the full simulation.
func (e *explanation) runCommand() string {
	q := e.q
	sets := slices.DeleteFunc(slices.Clone(q.options.Set), func(set string) bool { return slices.Contains(q.axes.paths(), parseAxis(set).path) })
	for _, o := range q.overrides {
		sets = append(sets, o.assignment)
	}
	return result.Command(slices.Concat([]string{"run", q.path}, flags("--set", append(sets, e.offered.assignments...)...), flags("--profile", q.options.Profile))...)
}

// repeatCommand returns the command that asks the same question again.
func (e *explanation) repeatCommand() string {
	o, seeds := e.q.options, ""
	if !e.sample.long { // With --seeds, the whole trace would be simulated.
		seeds = fmt.Sprintf("%d..%d", o.Seed, o.Seed+uint64(o.Runs)-1)
	}
	return result.Command(slices.Concat([]string{"size", e.q.path},
		flags("--set", o.Set...), flags("--goal", o.Goals...), flags("--down", o.Down), flags("--profile", o.Profile), flags("--seeds", seeds))...)
}

// flags repeats a flag for each value that is not empty.
func flags(name string, values ...string) (args []string) {
	for _, value := range values {
		if value != "" {
			args = append(args, name, value)
		}
	}
	return args
}

// listed joins words as in "a, b and c".
func listed(words []string, conjunction string) string {
	n := len(words) - 1
	if n <= 0 {
		return strings.Join(words, "")
	}
	return strings.Join(words[:n], ", ") + " " + conjunction + " " + words[n]
}
