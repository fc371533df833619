package report

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/wlmsim/wlmsim/internal/columns"
	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/report/replaycmd"
	"github.com/wlmsim/wlmsim/sim/internal/report/triage"
	"github.com/wlmsim/wlmsim/sim/result"
)

// checks writes the given checks of a result. Checks that failed only because of known bugs need no action, so they
// come last, as one line per bug. They are written in full in two cases: if the report is verbose, or if an
// exploration has executed only one schedule. That is usually a replay, whose reader wants the details.
func (p *printer) checks(r *result.Result, checks []result.Check) {
	isReplay := r.Exploration != nil && r.Exploration.Schedules == 1
	var brief result.Result
	for _, c := range checks {
		switch {
		case c.Verdict != check.ExpectedFailure || c.KnownBugs.Items() == nil || isReplay:
			p.check(r.File, &c)
		case p.Verbose:
			p.check(r.File, &c)
			p.replayCommand(r, c.Schedule)
		default:
			brief.Checks = append(brief.Checks, c)
		}
	}
	for _, bug := range brief.KnownBugs() {
		p.knownBug(triage.BugSentence(bug, r.Profile), nameInvariants(bug.Invariants))
		if bug.Schedules != nil && !p.showsSteps(r, bug.Schedules[0]) {
			p.replayCommand(r, bug.Schedules[0])
		}
	}
}

// replayCommand says how to see an explored schedule step by step. The command is not wrapped, so that it can
// be copied.
func (p *printer) replayCommand(r *result.Result, schedule string) {
	if command, ok := replaycmd.OfSchedule(r, schedule); ok {
		fmt.Fprintf(p, "    to see its steps: %s\n", clean(command))
	}
}

// nameInvariants names the invariants that a known bug has violated, as in "invariant permits_return".
func nameInvariants(names []string) string {
	if len(names) == 1 {
		return "invariant " + names[0]
	}
	return "invariants " + strings.Join(names, ", ")
}

func (p *printer) knownBug(sentence, invariants string) {
	line := fmt.Sprintf("%s (an expected failure of %s)", sentence, invariants)
	fmt.Fprintf(p, "  %s\n", columns.Indent(clean(line), "    ", cmp.Or(p.Width, lineWidth)))
}

// comparedBugs states each known bug of a comparison once, with the columns that have reproduced it. It skips
// explorations, runs that did not pass, and columns with several seeds, because the report states their bugs
// elsewhere.
func (p *printer) comparedBugs(of *part) {
	type statement struct{ sentence, invariants string }
	var all []statement
	columnsOf := map[statement][]string{}
	for _, column := range of.columns {
		r := of.under[column][0]
		if len(of.under[column]) > 1 || r.Exploration != nil || r.Verdict != check.Passed {
			continue
		}
		for _, bug := range r.KnownBugs() {
			s := statement{triage.BugSentence(bug, r.Profile), nameInvariants(bug.Invariants)}
			if columnsOf[s] == nil {
				all = append(all, s)
			}
			columnsOf[s] = append(columnsOf[s], column)
		}
	}
	for _, s := range all {
		p.knownBug(s.sentence, s.invariants+" under "+english.Enumerate(columnsOf[s]))
	}
}
