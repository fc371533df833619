package report

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/columns"
	"github.com/wlmsim/wlmsim/sim/internal/entries"
	"github.com/wlmsim/wlmsim/sim/result"
)

// checks writes some checks of a result. Those that only known bugs broke need no action, so
// they come last, as one line per bug. They are written in full if the report is verbose, or if the
// exploration has executed only one schedule, as a replay does, so that its details are what the reader is after.
func (p *printer) checks(r *result.Result, checks []result.Check) {
	inFull := p.Verbose || (r.Exploration != nil && r.Exploration.Schedules == 1)
	var bugs []string
	broken := map[string][]string{} // the names of the invariants, by bug
	for _, c := range checks {
		known := c.KnownBugs.Items()
		if c.Verdict != check.ExpectedFailure || known == nil || inFull {
			p.check(r.File, &c)
			continue
		}
		for _, why := range known {
			bug := entries.BugSentence(&c, why, r.Profile)
			if broken[bug] == nil {
				bugs = append(bugs, bug)
			}
			broken[bug] = append(broken[bug], c.Name)
		}
	}
	for _, bug := range bugs {
		p.knownBug(bug, broken[bug]...)
	}
}

func (p *printer) knownBug(sentence string, invariants ...string) {
	line := fmt.Sprintf("%s (%s)", sentence, strings.Join(invariants, ", "))
	fmt.Fprintf(p, "  %s\n", columns.Indent(clean(line), "    ", cmp.Or(p.Width, lineWidth)))
}

// provokedChecks returns the checks with a known bug that fast failure detection may have provoked.
func provokedChecks(r *result.Result) (checks []result.Check) {
	for _, c := range r.Checks {
		if c.FastDetectionBugs != (check.List{}) {
			checks = append(checks, c)
		}
	}
	return checks
}
