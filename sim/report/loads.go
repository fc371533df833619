package report

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/internal/safetext"
	"github.com/wlmsim/wlmsim/sim/columns"
	"github.com/wlmsim/wlmsim/sim/internal/outcome"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

const (
	maxMet          = 6   // groups and limits that are shown for one load
	maxNodeParts    = 6   // nodes or ranges of nodes that are named for one load
	maxTimelineRows = 72  // above it, a period has one row for all loads, unless the report is verbose
	describedWidth  = 150 // of a table with descriptions, if there is no terminal
	noSearches      = "no searches"
)

// loads writes a row for each load of some runs, and for each limited group that no search
// joined in any of them. A brief table has only one row for each load.
func (p *printer) loads(brief bool, runs ...*result.Result) {
	shown := columnsFor(totalOf(runs...))
	head := shown.headings()
	// Results of earlier releases and of real nodes do not name the coordinators.
	withNodes := slices.ContainsFunc(runs[0].LoadDetails, func(l result.LoadDetail) bool { return l.Coordinators != nil })
	if withNodes {
		head = append(head, "via")
	}
	rows := [][]string{slices.Concat([]string{"load"}, head, []string{"group and limit"})}
	var causes []string
	addMet := func(load, text string) {
		if !brief {
			rows = append(rows, slices.Concat([]string{load}, make([]string, len(head)), []string{clean(text)}))
		}
	}
	for _, name := range loadNames(runs[0]) {
		var all []result.Searches
		for _, r := range runs {
			all = append(all, r.Loads[name])
		}
		met := metTexts(name, runs)
		if brief && len(met) > 1 {
			met[0] += ", ..."
		}
		cells := shown.cells(all...)
		if withNodes {
			cells = append(cells, coordinatorsText(name, runs))
		}
		if counts := outcome.Of(all...); counts.Causes() != (result.Causes{}) && !brief { // Earlier releases recorded none.
			causes = append(causes, "429s of "+name+": "+counts.ListCauses())
		}
		rows = append(rows, slices.Concat([]string{clean(name)}, cells, []string{clean(met[0])}))
		for _, text := range met[1:] {
			addMet("", text)
		}
	}
	for _, g := range runs[0].IdleGroups {
		if !slices.ContainsFunc(runs, func(r *result.Result) bool { return !slices.Contains(r.IdleGroups, g) }) {
			addMet(absent, g.Description+", "+noSearches)
		}
	}
	description := 1 + len(head)
	if withNodes && !p.fits(rows) {
		description--
		foldNodes(rows, description)
	}
	if runs[0].LoadDetails == nil || brief && !p.fits(rows) { // earlier releases have no details
		for i := range rows {
			rows[i] = rows[i][:description]
		}
	}
	p.describedTable(rows, description, false)
	for _, text := range causes {
		fmt.Fprintf(p, "  %s\n", p.wrapped(text, 4))
	}
}

// foldNodes moves a column of nodes to the end of the descriptions that follow it, so that a table that
// is too wide can put both on a line of their own.
func foldNodes(rows [][]string, column int) {
	for i, row := range rows {
		if nodes := row[column]; i > 0 && nodes != "" && nodes != absent {
			row[column+1] += "; via " + nodes
		}
		rows[i] = slices.Delete(row, column, column+1)
	}
}

// coordinatorsText names the nodes that coordinated a load in some runs, as in "m1,d1..d3".
func coordinatorsText(load string, runs []*result.Result) string {
	var nodes []string
	for _, r := range runs {
		for _, l := range r.LoadDetails {
			if l.Name == load {
				nodes = append(nodes, slices.DeleteFunc(slices.Clone(l.Coordinators), func(n string) bool { return slices.Contains(nodes, n) })...)
			}
		}
	}
	var parts []string
	for from, i := 0, 1; i <= len(nodes); i++ {
		if i < len(nodes) && nodes[i] == nextNode(nodes[i-1]) {
			continue
		}
		if i-from > 2 {
			parts = append(parts, nodes[from]+".."+nodes[i-1])
		} else {
			parts = append(parts, nodes[from:i]...)
		}
		from = i
	}
	if len(parts) > maxNodeParts {
		return safetext.Count(len(nodes), "node")
	}
	return cmp.Or(clean(strings.Join(parts, ",")), absent)
}

// nextNode returns d3 for d2.
func nextNode(name string) string {
	prefix := strings.TrimRight(name, "0123456789")
	number, _ := strconv.Atoi(name[len(prefix):]) // A name without a number has no successor.
	return prefix + strconv.Itoa(number+1)
}

// describedTable writes a table that has descriptions in one column. If that makes it too wide, each
// description gets a line of its own, before or after its row.
func (p *printer) describedTable(rows [][]string, column int, before bool) {
	if column == len(rows[0]) {
		p.rows(rows)
		return
	} else if p.fits(rows) {
		fmt.Fprintln(p, strings.Join(columns.Lines(rows, 0), "\n"))
		return
	}
	var rest [][]string
	for _, row := range rows {
		rest = append(rest, slices.Delete(slices.Clone(row), column, column+1))
	}
	for i, line := range columns.Lines(rest, 0) {
		lines := []string{line}
		if text := rows[i][column]; i > 0 && text != "" && before {
			lines = []string{"  " + p.wrapped(text+":", 2), line}
		} else if i > 0 && text != "" {
			lines = []string{line, "    " + p.wrapped(text, 4)}
		}
		fmt.Fprintln(p, strings.TrimLeft(strings.Join(lines, "\n"), "\n"))
	}
}

func (p *printer) fits(rows [][]string) bool {
	return !slices.ContainsFunc(columns.Lines(rows, 0), func(line string) bool { return columns.Width(line) > cmp.Or(p.Width, describedWidth) })
}

// metTexts describes the groups and limits that a load met in some runs.
func metTexts(load string, runs []*result.Result) (texts []string) {
	var sums []result.Met
	for _, r := range runs {
		for _, l := range r.LoadDetails {
			if l.Name != load {
				continue
			}
			for _, m := range l.Met {
				if i := slices.IndexFunc(sums, func(sum result.Met) bool { return sum.Description == m.Description }); i < 0 {
					sums = append(sums, m)
				} else {
					sums[i].Attempts = sums[i].Attempts + m.Attempts
					sums[i].Peak = max(sums[i].Peak, m.Peak)
					sums[i].WouldThrottle += m.WouldThrottle
				}
			}
		}
	}
	for _, m := range sums {
		if m.Peak > 0 && m.Peak < m.NodeLimit {
			m.Description += fmt.Sprintf(", peak %d", m.Peak)
		}
		if m.Monitored && !m.NotApplied {
			m.Description += ", would throttle " + safetext.Count(m.WouldThrottle, "attempt")
		}
		if len(sums) > 1 {
			m.Description += " (" + safetext.Count(m.Attempts, "attempt") + ")"
		}
		texts = append(texts, m.Description)
	}
	if texts == nil { // no node reported an attempt
		return []string{absent}
	} else if len(texts) > maxMet {
		texts = append(texts[:maxMet-1], fmt.Sprintf("and %d more", len(texts)-maxMet+1))
	}
	return texts
}

// formatOffset formats a time of a run as a file would have it.
func formatOffset(seconds float64) string {
	return scenario.Duration(time.Duration(seconds * 1e9).Round(time.Millisecond)).String()
}

// timeline writes the searches of each period, unless a single period would repeat the loads.
func (p *printer) timeline(r *result.Result) {
	t := r.Timeline
	if t == nil || len(t.Periods) == 0 || len(t.Periods) == 1 && len(t.Changes) == 0 {
		return
	}
	total := totalOf(r)
	shown := columnsFor(total)
	if len(total.NonZero(outcome.Causes())) < 2 { // The table of loads names a single cause.
		p.describedTable(p.timelineRows(r, shown, false), 1, true)
		return
	}
	causes := searchColumn{"429s", func(runs ...result.Searches) string { return outcome.Of(runs...).ListCauses() }}
	rows := p.timelineRows(r, append(shown, causes), false)
	if !p.fits(rows) {
		rows = p.timelineRows(r, shown, true)
	}
	p.describedTable(rows, 1, true)
}

// timelineRows returns the table of a timeline. describeCauses adds the causes of each period's 429s to
// its description.
func (p *printer) timelineRows(r *result.Result, shown searchColumns, describeCauses bool) [][]string {
	t := r.Timeline
	rows := [][]string{slices.Concat([]string{"period", "faults and changes", "load"}, shown.headings())}
	needed := 0
	for _, period := range t.Periods {
		needed += max(1, len(period.Loads))
	}
	for _, period := range t.Periods {
		lead := []string{formatOffset(period.From) + ".." + formatOffset(period.To), clean(period.Description)}
		if causes := outcome.Of(period.Searches).ListCauses(); describeCauses && causes != "" {
			lead[1] += " (429s: " + causes + ")"
		}
		switch {
		case period.Searches.Sent == 0 && period.InFlight > 0:
			rows = append(rows, append(lead, fmt.Sprintf("%d in flight", period.InFlight)))
		case period.Searches.Sent == 0:
			rows = append(rows, append(lead, noSearches))
		case needed > maxTimelineRows && len(period.Loads) > 1 && !p.Verbose:
			rows = append(rows, slices.Concat(lead, []string{safetext.Count(len(period.Loads), "load")}, shown.cells(period.Searches)))
		default:
			for _, name := range loadNames(r) {
				if s, sent := period.Loads[name]; sent {
					rows = append(rows, slices.Concat(lead, []string{clean(name)}, shown.cells(s)))
					lead = []string{"", ""} // Only the first row of a period shows the period's time and description.
				}
			}
		}
	}
	return rows
}

// loadNames returns the names of a result's loads in the order of the file. Those of a result
// without LoadDetails are sorted.
func loadNames(r *result.Result) (names []string) {
	if len(r.LoadDetails) == 0 {
		return sortedKeys(r.Loads)
	}
	for _, l := range r.LoadDetails {
		names = append(names, l.Name)
	}
	return names
}
