package report

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/internal/columns"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/outcome"
	"github.com/wlmsim/wlmsim/sim/result"
)

// Beside compares two runs of one scenario, a simulated run and a run on real OpenSearch nodes. It
// writes side by side the values that each expectation found, and the outcomes of each load's
// searches.
func Beside(w io.Writer, simulated, real *result.Result, o Options) error {
	b := bufio.NewWriter(w)
	p := &printer{Writer: b, Options: o}
	p.fields(p.verdict(check.Worst(simulated.Verdict, real.Verdict))+" "+strings.TrimSpace(clean(real.File)+"  "+clean(valuesLabel(real))),
		[]string{"simulated in " + seconds(simulated.WallSeconds), "on " + real.Profile + " in " + seconds(real.WallSeconds)})
	p.drawnValues(simulated)
	rows := [][]string{{"expectation", "simulated", "real"}}
	for _, c := range real.Checks {
		if c.Verdict == check.NotChecked && !c.FromScenario() {
			continue // It gets a line below the table, with its reason.
		}
		name := clean(strings.TrimPrefix(c.Name, "expect "))
		rows = append(rows, []string{name, p.found(simulated, &c), p.found(real, &c)})
	}
	if len(rows) > 1 {
		p.rows(rows)
	}
	p.notChecked(real)
	for _, name := range loadNames(real) {
		fmt.Fprintln(p)
		p.rows(besideRows(name, simulated, real))
	}
	for _, r := range []*result.Result{simulated, real} {
		if r.Verdict != check.Passed {
			fmt.Fprintln(p)
			p.result(r, false, false)
		}
	}
	p.warnings(simulated, real)
	p.notes(simulated)
	return b.Flush()
}

// maxFoundWidth keeps both columns of values on the screen.
const maxFoundWidth = 32

// foundValue returns the values that an expectation found, without their names. That is enough in a
// table row that already shows the expectation.
func foundValue(c *result.Check) string {
	return clean(cmp.Or(strings.Join(c.Values.Items(), ", "), c.Found))
}

// found returns a table cell for the check in r that has the same name and line as like. The cell
// shows the values that the check found, followed by its verdict if it did not pass. In place
// of a long value, such as an error's reason, it shows only the verdict.
func (p *printer) found(r *result.Result, like *result.Check) string {
	i := slices.IndexFunc(r.Checks, func(c result.Check) bool { return c.Name == like.Name && c.Line == like.Line })
	if i < 0 {
		return absent
	}
	c := &r.Checks[i]
	value := foundValue(c)
	if columns.Width(value) > maxFoundWidth {
		value = ""
	}
	if c.Verdict == check.Passed {
		return cmp.Or(value, string(c.Verdict))
	}
	return strings.TrimSpace(value + " " + p.coloured(string(c.Verdict)))
}

// besideRows returns the table of one load.
func besideRows(load string, simulated, real *result.Result) [][]string {
	ofLoad := func(r *result.Result) result.Searches { return r.Loads[load] }
	rows := [][]string{{"load " + clean(load), "simulated", "real"}}
	for _, metric := range outcome.Compared(latencyText) {
		a, b := metric.Cell(ofLoad, simulated), metric.Cell(ofLoad, real)
		if isNotable(a) || isNotable(b) {
			rows = append(rows, []string{metric.Label, a, b})
		}
	}
	return rows
}
