package report

import (
	"fmt"
	"strings"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/result"
)

// checks writes some checks of a result. Those that only known bugs of OpenSearch broke need no action, so
// they come last, as one line per bug. They are written in full if the report is verbose, or if an
// exploration has found a schedule for them.
func (p *printer) checks(file string, checks []result.Check) {
	var bugs []string
	broken := map[string][]string{} // the names of the invariants, by bug
	for _, c := range checks {
		known := c.KnownBugs.Items()
		if c.Verdict != check.ExpectedFailure || known == nil || p.Verbose || c.Schedule != "" {
			p.check(file, &c)
			continue
		}
		for _, bug := range known {
			if broken[bug] == nil {
				bugs = append(bugs, bug)
			}
			broken[bug] = append(broken[bug], c.Name)
		}
	}
	for _, bug := range bugs {
		line := fmt.Sprintf("known bug of OpenSearch: %s (%s)", bug, strings.Join(broken[bug], ", "))
		fmt.Fprintf(p, "  %s\n", p.wrapped(line, 4))
	}
}
