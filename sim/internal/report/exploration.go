package report

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/wlmsim/wlmsim/internal/columns"
	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/result"
)

// searched says which schedules an exploration covered, and whether timeouts could fire in them. It is a short form of
// [result.Result.Orders] that fits on one line of a terminal.
func searched(r *result.Result) string {
	e := r.Exploration
	bounded := e.Preemptions != nil || e.Within != nil
	replayed := e.Schedules == 1 && !e.Complete && !e.Drawn && !bounded
	if e.Schedules == 0 || replayed {
		return r.Orders()
	}

	text := english.Thousands(e.Schedules) + " schedule"
	if e.Schedules > 1 {
		text += "s"
	}
	switch {
	case e.Drawn && r.Migrated:
		// Name no seed, because a result in version 1 of the JSON format does not record it.
		text += " sampled at random"
	case e.Drawn:
		text += fmt.Sprintf(" sampled with seed %d", r.Seed)
	case !e.Complete:
		text = "stopped after " + text + ", bound not covered"
	case bounded:
		text += ", " + preemptionBound(e)
	case e.Schedules == 1:
		text = "the only schedule"
	default:
		text = "all " + text
	}

	return text + ", " + timeouts(e)
}

// searchDetails returns the optional last fields of an exploration's first line. If the exploration ended
// early, one field names the highest preemption bound that it covered completely. If it skipped schedules
// that only swap equal actors, another says how many schedules it executed.
func (p *printer) searchDetails(e *result.Exploration) (fields []string) {
	switch {
	case e.Covered == nil:
	case p.Verbose:
		// Add only the flags, because the verbose headline already names the bound (see [result.Result.Orders]).
		fields = append(fields, "("+clean(e.Covered.Flags)+")")
	default:
		bound := preemptionBound(&result.Exploration{Preemptions: &e.Covered.Preemptions, Within: e.Within})
		fields = append(fields, fmt.Sprintf("covered all schedules with %s (%s)", bound, clean(e.Covered.Flags)))
	}
	return append(fields, exchangeField(e)...)
}

// exchangeField returns a field for the headline of an exploration that skipped the schedules that only swap equal
// actors. The field says how many schedules were executed, and names those actors. For any other exploration,
// exchangeField returns nil.
func exchangeField(e *result.Exploration) []string {
	var sets []string
	for _, actors := range e.Exchanged {
		sets = append(sets, clean(english.Enumerate(actors)))
	}
	if sets == nil {
		return nil
	}
	return []string{english.Thousands(e.Executed) + " executed; the others only swap the actors " + strings.Join(sets, ", or ")}
}

// timeouts says which timeouts could occur in an exploration.
func timeouts(e *result.Exploration) string {
	switch {
	case e.Stall == "" && e.SomeTimeouts:
		return "some timeouts explored"
	case e.Stall == "":
		return "timeouts not explored"
	case e.SomeTimeouts:
		return "timeouts up to " + clean(e.Stall) + " and some others explored"
	}
	return "timeouts up to " + clean(e.Stall) + " explored"
}

// preemptionBound describes an exploration's highest preemption bound, as in "up to 2 preemptions". It
// appends "at named steps" if the bound for preemptions at locks was lower.
func preemptionBound(e *result.Exploration) string {
	switch {
	case e.Preemptions == nil:
		return "all interleavings of named steps"
	case *e.Preemptions == 0:
		return "no preemptions"
	}
	text := "up to " + english.Count(*e.Preemptions, "preemption")
	if hasLowerBoundAtLocks(e) {
		text += " at named steps"
	}
	return text
}

func hasLowerBoundAtLocks(e *result.Exploration) bool {
	return e.Within != nil && (e.Preemptions == nil || e.Within.AtLocks < *e.Preemptions)
}

// condenses reports whether the report of an exploration is shortened: it then lists only the failing schedules,
// and shows only one of them step by step. A verbose report and the replay of a single schedule are never
// shortened.
func (p *printer) condenses(r *result.Result) bool {
	return !p.Verbose && r.Exploration != nil && r.Exploration.Schedules > 1
}

// hasRoom reports whether the report has room for explanations and further tables. It has none if it is condensed
// (see [printer.condenses]) and shows a failing schedule, because that should fit on one screen.
func (p *printer) hasRoom(r *result.Result) bool {
	return !p.condenses(r) || len(shownSchedules(r)) == 0
}

// leavesTermsToHelp reports whether a result is an exploration that has passed, in a report that is not verbose.
// Such a report does not explain terms such as "schedule" and "preemption". They mean the same every time, so it
// only points to the help.
func (p *printer) leavesTermsToHelp(r *result.Result) bool {
	return !p.Verbose && r.Exploration != nil && r.Verdict == check.Passed
}

// explorationTables writes the table of an exploration's outcomes, and the table of its searches. If the report
// lacks room (see [printer.hasRoom]), the table of searches is written only if there is a search to which no limit
// ever applied, since that can be the reason for the failure.
func (p *printer) explorationTables(r *result.Result) {
	e := r.Exploration
	p.observedValues(r)
	p.rows(p.outcomeRows(r, !p.condenses(r)))
	if p.hasRoom(r) && !p.leavesTermsToHelp(r) {
		p.explainOutcomes(e)
	}
	if p.hasRoom(r) || slices.ContainsFunc(e.Searches, metNoLimit) {
		p.exploredSearches(r)
	}
}

// explainOutcomes explains the terms in an exploration's headline and in its table of outcomes.
func (p *printer) explainOutcomes(e *result.Exploration) {
	p.explain(aboutOutcomes)
	if slices.ContainsFunc(e.Outcomes, func(o result.Outcome) bool { return o.Required }) {
		p.explain(aboutRequired)
	}
	if hasLowerBoundAtLocks(e) {
		p.explain(aboutNamedSteps)
	}
	switch {
	case e.Schedules == 1:
		// Write no footnote about timeouts. A single schedule is usually a replay, whose headline does not mention
		// them.
	case e.Stall != "":
		p.explain(aboutStall)
	case !e.SomeTimeouts:
		p.explain(aboutNoTimeouts)
	}
}

// observedValues says what the first columns of the table of outcomes mean, because the file has chosen their
// names. It skips a column whose description only repeats its name. The result of an earlier release may have no
// descriptions.
func (p *printer) observedValues(r *result.Result) {
	var lines []string
	for _, v := range r.Exploration.Observes {
		if meaning := fmt.Sprint(v.Value); meaning != v.Name {
			lines = append(lines, fmt.Sprintf("column %q: %s", v.Name, meaning))
		}
	}
	indent := 2
	if lines != nil && p.hasRoom(r) {
		fmt.Fprintf(p, "  %s\n", p.wrapped("Each row is one outcome, with these values at the end of a schedule:", 2))
		indent = 4
	}
	for _, line := range lines {
		fmt.Fprintf(p, "%*s%s\n", indent, "", p.wrapped(clean(line), indent+2))
	}
}

// explainSchedules explains the notation of schedules, if a check that the report shows has one.
func (p *printer) explainSchedules(r *result.Result) {
	if p.leavesTermsToHelp(r) && p.condenses(r) {
		// Skip the notation in the short report of a pass. Its reader may copy a schedule, but need not understand
		// it.
		return
	}
	checks := notableChecks(r)
	if slices.ContainsFunc(checks, func(c result.Check) bool { return c.Schedule != "" }) {
		p.explain(aboutSchedules)
	}
	if slices.ContainsFunc(checks, func(c result.Check) bool { return strings.Contains(c.Schedule, ">") }) {
		p.explain(aboutMessages)
	}
}

// outcomeText returns a text such as "first = 200, second = 429".
func outcomeText(o *result.Outcome) string {
	var values []string
	for _, v := range o.Observed {
		values = append(values, fmt.Sprintf("%s = %v", v.Name, v.Value))
	}
	return strings.Join(values, ", ")
}

func metNoLimit(s result.ExploredSearch) bool {
	return !slices.ContainsFunc(s.Met, func(m result.Met) bool { return m.NodeLimit+m.SharedLimit > 0 && !m.NotApplied })
}

// otherForbidden writes each forbidden outcome with its schedule, unless a failed check already shows that
// schedule.
func (p *printer) otherForbidden(r *result.Result) {
	for _, o := range r.Exploration.Outcomes {
		hasSchedule := func(c result.Check) bool { return c.Verdict == check.Failed && c.Schedule == o.Schedule }
		if o.Forbidden && !slices.ContainsFunc(r.Checks, hasSchedule) {
			fmt.Fprintf(p, "  %s %s\n", p.verdict("forbidden"), p.wrapped(clean(outcomeText(&o)), checkIndent))
			p.below("schedule: " + o.Schedule)
		}
	}
}

// outcomeRows returns the table of an exploration's outcomes. Each row has the observed values, the
// number of schedules that gave them, and their fewest preemptions. withShortest adds the shortest schedule.
func (p *printer) outcomeRows(r *result.Result, withShortest bool) [][]string {
	const divider = "│" // It separates the columns that the file has named from the fixed ones.
	var head []string
	for _, v := range r.Exploration.Outcomes[0].Observed {
		head = append(head, clean(v.Name))
	}
	rows := [][]string{append(head, divider, "schedules", "preemptions", "remarks", "shortest schedule")}
	hasRemarks := false
	for _, o := range r.Exploration.Outcomes {
		var row []string
		for _, v := range o.Observed {
			row = append(row, cmp.Or(clean(fmt.Sprint(v.Value)), `""`))
		}
		remarks := p.remarksOn(&o, r)
		hasRemarks = hasRemarks || remarks != ""
		rows = append(rows, append(row, divider, strconv.Itoa(o.Schedules), strconv.Itoa(o.Preemptions), remarks, clean(o.Schedule)))
	}

	last := len(rows[0]) - 1
	if !withShortest {
		rows = withoutColumn(rows, last)
	}
	if !hasRemarks {
		rows = withoutColumn(rows, last-1)
	}

	// Drop the divider if more lines fit the width without it.
	width, narrower := cmp.Or(p.Width, lineWidth), withoutColumn(rows, len(head))
	if overflowing(columns.Lines(narrower, width), width) < overflowing(columns.Lines(rows, width), width) {
		return narrower
	}
	return rows
}

// remarksOn returns an outcome's cell in the "remarks" column. It says whether the file requires or forbids the
// outcome, whether the outcome violates the expectation of a step, and which known bugs the outcome's shortest
// schedule reproduces. A result does not record whether the outcome's other schedules have those bugs too. The table
// of steps marks the bugs of the schedule that it shows, so those are not repeated here.
func (p *printer) remarksOn(o *result.Outcome, r *result.Result) string {
	var remarks, invariants []string
	switch {
	case o.Forbidden:
		remarks = append(remarks, p.coloured("forbidden"))
	case o.Required:
		remarks = append(remarks, "required")
	}
	if o.Violating > 0 {
		remarks = append(remarks, ViolationOf(o))
	}
	for _, c := range r.Checks {
		if c.Verdict == check.ExpectedFailure && c.KnownBugs.Items() != nil && c.Schedule == o.Schedule {
			invariants = append(invariants, clean(c.Name))
		}
	}
	switch {
	case invariants == nil || p.showsSteps(r, o.Schedule):
	case p.Verbose:
		// Keep the remark short, because a verbose row also shows its schedule. The bug's details follow the table.
		remarks = append(remarks, "known bug")
	default:
		remarks = append(remarks, "at least one schedule has a known bug ("+strings.Join(invariants, ", ")+")")
	}
	return strings.Join(remarks, "; ")
}

// exploredSearches writes a table of an exploration's searches. For each search, it lists every
// workload group and limit that applied to the search in any schedule.
func (p *printer) exploredSearches(r *result.Result) {
	rows := [][]string{{"search", "group and limit (can differ between schedules)"}}
	skipsLimit := false
	for _, s := range r.Exploration.Searches {
		name := strconv.Quote(s.Name)
		if len(s.Met) == 0 {
			rows = append(rows, []string{name, absent})
		}
		for i, m := range s.Met {
			if i > 0 {
				name = ""
				m.Description = "or " + m.Description
			}
			rows = append(rows, []string{name, clean(m.Description)})
			skipsLimit = skipsLimit || m.NotApplied
		}
	}
	if len(rows) > 1 {
		p.rows(rows)
	}
	if skipsLimit && !p.leavesTermsToHelp(r) {
		p.explain(aboutNotApplied)
	}
}
