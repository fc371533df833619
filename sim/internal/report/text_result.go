package report

import (
	"fmt"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/internal/columns"
	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/report/replaycmd"
	"github.com/wlmsim/wlmsim/sim/internal/report/triage"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// result writes the headline and the notable checks of one result. If tables is set, it adds the table
// of a run's loads or of an exploration's outcomes. If full is set, the table of loads has all
// details, and the timeline follows.
func (p *printer) result(r *result.Result, tables, full bool) {
	p.headline(r)
	p.details(r, tables, full)
}

func (p *printer) headline(r *result.Result) {
	line := p.verdict(r.Verdict) + " " + clean(r.File)
	// A path cannot be wrapped. If it is too long, first drop the padding after the verdict. If that is not enough,
	// put the path on a line of its own.
	if p.Width > 0 && columns.Width(line) > p.Width {
		line = p.coloured(string(r.Verdict)) + " " + clean(r.File)
	}
	if p.Width > 0 && columns.Width(line) > p.Width && columns.Width(clean(r.File)) <= p.Width {
		fmt.Fprintln(p, p.coloured(string(r.Verdict)))
		line = clean(r.File)
	}
	fields := p.headlineFields(r)
	if r.Incomplete {
		fields = append(fields, "incomplete")
	}
	if values := clean(valuesLabel(r)); values != "" {
		fields = append([]string{values}, fields...)
	}
	p.fields(line, fields)
}

// details writes what [printer.result] has below the headline.
func (p *printer) details(r *result.Result, tables, full bool) {
	if tables && len(r.Loads) > 0 {
		p.loads(!full, r)
	}
	if full && len(r.Loads) > 0 {
		p.searchesOfSteps(r)
		p.causesOf429s(r)
		p.timeline(r)
	}
	if full && len(r.Loads) > 0 && p.Verbose {
		fmt.Fprintf(p, "  %s\n", p.wrapped("(searches as their clients saw them: a retried search counts once, at the time of its first attempt)", 2))
	}
	if tables && r.Exploration != nil && len(r.Exploration.Outcomes) > 0 {
		p.explorationTables(r)
	}
	for _, c := range r.Checks {
		if p.Verbose && c.Verdict == check.Passed && c.Found != "" {
			fmt.Fprintf(p, "  %s %s\n", p.verdict(c.Verdict), p.wrapped(c.Name+": found "+foundText(&c), checkIndent))
		}
	}
	p.checks(r, notableChecks(r))
	p.explainSchedules(r)
	p.undecided(r)
	p.stepTables(r)
	if tables || r.Verdict != check.Passed {
		p.drawnValues(r)
	}
	if r.Verdict != check.Passed {
		p.repeat(r)
	}
}

// repeat writes the command that repeats a result. It is not wrapped, so that it can be copied.
func (p *printer) repeat(r *result.Result) {
	fmt.Fprintf(p, "  %-12s %s\n", "repeat", clean(r.Repeat))
	p.replayCaveat(r)
}

// replayCaveat writes why the command that repeats a result may give another verdict, if there is a reason.
func (p *printer) replayCaveat(r *result.Result) {
	if caveat := replaycmd.Caveat(r); caveat != "" {
		p.below("(" + caveat + ")")
	}
}

// undecided writes how many expectations and invariants were not checked because the run or exploration ended
// early.
func (p *printer) undecided(r *result.Result) {
	expectations, invariants := 0, 0
	for _, c := range r.Checks {
		if c.Verdict == check.NotChecked && c.FromScenario() {
			expectations++
		} else if c.Verdict == check.NotChecked {
			invariants++
		}
	}

	var counts []string
	if expectations > 0 {
		counts = append(counts, english.Count(expectations, "expectation"))
	}
	if invariants > 0 {
		counts = append(counts, english.Count(invariants, "invariant"))
	}
	if triage.IsUnfinished(r) && counts != nil {
		fmt.Fprintf(p, "  %s %s\n", p.verdict(check.NotChecked), strings.Join(counts, ", "))
	}
}

func (p *printer) check(file string, c *result.Check) {
	verdict := "  " + p.verdict(c.Verdict) + " "
	if c.Verdict == check.ExpectedFailure && c.Kind == check.Fails {
		// Add a colon. The message of a "fails" check does not begin with the check's name, so it would otherwise
		// read as a continuation of the words "expected failure".
		verdict = "  " + p.verdict(c.Verdict) + ": "
	}
	// A long verdict, such as "expected failure", overflows its column and leaves less room on the
	// first line. Dashes of the same length are put before the text while it is wrapped, and then
	// removed.
	over := strings.Repeat("-", columns.Width(verdict)-checkIndent)
	fmt.Fprintf(p, "%s%s\n", verdict, strings.TrimPrefix(p.wrapped(over+p.checkLines(c), checkIndent), over))

	var line string
	if p.Source != nil {
		line = strings.TrimSpace(p.Source(file, c.Line))
	}
	if line != "" {
		place := fmt.Sprintf("%s:%d:", clean(file), c.Line)
		if p.Width > 0 && checkIndent+columns.Width(place+" "+line) > p.Width {
			p.below(place)
			place = " "
		}
		p.below(place + " " + line)
	}

	if c.Schedule != "" {
		p.below("schedule: " + c.Schedule)
	}
	if len(c.Goroutines) > 0 && !p.Verbose {
		p.below("run --verbose shows all goroutines")
	} else if len(c.Goroutines) > 0 {
		p.below("all goroutines:")
		for _, line := range c.Goroutines {
			p.below(line)
		}
	}
}

// checkLines returns the name and message of a check. If the message of a violated invariant is too
// long for one line, it is split into lines for what happened, for the values involved, and for each
// known OpenSearch bug. Those lines are wrapped even if the output is not a terminal.
func (p *printer) checkLines(c *result.Check) string {
	line, _, _ := strings.Cut(checkText(c), "\n")
	if !isInvariant(c) || checkIndent+columns.Width(line) <= lineWidth {
		return checkText(c)
	}
	message := strings.Replace(c.Message, ": ", ":\n", 1)
	message = strings.ReplaceAll(message, "; known bug: ", "\nknown bug: ")
	if p.Width > 0 { // The caller wraps the lines to the terminal's width.
		return c.Name + ": " + message
	}
	return columns.Indent(c.Name+": "+message, "", lineWidth-checkIndent)
}

func isInvariant(c *result.Check) bool {
	return slices.ContainsFunc(scenario.Invariants(), func(m scenario.Meaning) bool { return string(m.Invariant) == c.Name })
}

// headlineFields returns the fields of a result's headline, such as the seed, the profile and the duration. An
// exploration's headline has no duration, so that it is the same on every machine.
func (p *printer) headlineFields(r *result.Result) []string {
	took := "in " + seconds(r.WallSeconds)
	seed, profile := fmt.Sprintf("seed %d", r.Seed), "profile "+r.Profile
	switch {
	case r.Exploration != nil && p.Verbose:
		return append([]string{profile, r.Orders()}, p.searchDetails(r.Exploration)...)
	case r.Exploration != nil:
		return append([]string{profile, searched(r)}, p.searchDetails(r.Exploration)...)
	case r.Live:
		return []string{seed, profile, "live " + took, searches(r.Searches)}
	case r.SimulatedSeconds == 0 && r.Searches.Sent == 0: // The run could not start, so it has no searches to report.
		return []string{seed, profile, took}
	case r.SimulatedSeconds == 0: // The run was on real OpenSearch nodes.
		return []string{seed, profile, took, searches(r.Searches)}
	}
	return []string{seed, profile, seconds(r.SimulatedSeconds) + " simulated " + took, searches(r.Searches)}
}

// checkText returns "NAME: MESSAGE" for a check. For a scenario's expectation it returns only the
// message, because the name is the expression, which the message repeats.
func checkText(c *result.Check) string {
	switch kind := c.EffectiveKind(); {
	case c.Message == "":
		return c.Name
	case kind != "" && kind != check.Breaks && c.Name != string(kind):
		return c.Message
	}
	return c.Name + ": " + c.Message
}

// foundText returns what an expectation found. Unlike c.Found, the text gives a ratio as a percentage, such as 5%,
// if the expectation is written with one.
func foundText(c *result.Check) string {
	names, values := c.Operands.Items(), c.Values.Items()
	if len(values) == 1 {
		return values[0]
	}
	if len(names) == 0 || len(names) != len(values) {
		return c.Found
	}
	for i, name := range names {
		values[i] = name + " is " + values[i]
	}
	return strings.Join(values, ", ")
}
