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
	// maxMet is the maximum number of lines in a load's "group and limit" column.
	maxMet = 6
	// maxNodeParts is the maximum number of nodes or ranges, such as d1..d3, that are listed as a
	// load's coordinators. Beyond that, only the number of nodes is shown.
	maxNodeParts = 6
	// maxTimelineRows is the longest timeline that has a row for each load in each period. A longer
	// timeline sums the loads of a period in one row, unless the report is verbose.
	maxTimelineRows = 72
	// describedWidth is the maximum width of the load table and of the timeline if the output is not a
	// terminal.
	describedWidth = 150
	noSearches     = "no searches"
)

// loads writes the table of loads, with their searches summed over the given runs. It also lists the
// groups that have a limit but received no search, and the causes of 429s. If brief is set, it writes
// only one row for each load.
func (p *printer) loads(brief bool, runs ...*result.Result) {
	shown := columnsFor(totalOf(runs...))
	head := shown.headings()
	// The "via" column names the nodes that coordinated a load. It is left out if the result does not
	// record them, as with results from real OpenSearch nodes or from wlmsim 0.3.0 and earlier.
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
		// The line is left out if no 429 has a known cause, as in results from wlmsim 0.3.0 and
		// earlier.
		if counts := outcome.Of(all...); counts.Causes() != (result.Causes{}) && !brief {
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
	// The "group and limit" column is dropped if the result is from a release that did not record it,
	// or if a brief table would be too wide with it.
	if runs[0].LoadDetails == nil || brief && !p.fits(rows) {
		for i := range rows {
			rows[i] = rows[i][:description]
		}
	}
	p.describedTable(rows, description, false)
	for _, text := range causes {
		fmt.Fprintf(p, "  %s\n", p.wrapped(text, 4))
	}
}

// foldNodes narrows the table of loads by removing its "via" column, whose index is given. It appends
// each row's nodes to the next cell instead, as in "no group; via c1". That cell can then move to a
// line of its own.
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

// nextNode returns the node name with the next higher number, such as d3 for d2.
func nextNode(name string) string {
	prefix := strings.TrimRight(name, "0123456789")
	number, _ := strconv.Atoi(name[len(prefix):]) // If the name ends in no digits, its number counts as 0.
	return prefix + strconv.Itoa(number+1)
}

// describedTable writes a table in which the given column holds long descriptions. If the table is too
// wide, each description moves to a line of its own: above its row if before is set, and otherwise
// below.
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

// metTexts returns the lines of a load's "group and limit" column. There is one line for each workload
// group and limit that applied to the load's searches in the given runs.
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
					sums[i].Attempts += m.Attempts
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
	if texts == nil { // No node reported a search of this load, so its group is unknown.
		return []string{absent}
	} else if len(texts) > maxMet {
		texts = append(texts[:maxMet-1], fmt.Sprintf("and %d more", len(texts)-maxMet+1))
	}
	return texts
}

// formatOffset formats the seconds since the start of a run like a duration in a scenario file, such
// as "10s".
func formatOffset(seconds float64) string {
	return scenario.Duration(time.Duration(seconds * 1e9).Round(time.Millisecond)).String()
}

// timeline writes a table of how searches ended in each period of a run. It writes nothing if nothing
// changed during the run, because the only period would repeat the table of loads.
func (p *printer) timeline(r *result.Result) {
	t := r.Timeline
	if t == nil || len(t.Periods) == 0 || len(t.Periods) == 1 && len(t.Changes) == 0 {
		return
	}
	total := totalOf(r)
	shown := columnsFor(total)
	// If all 429s have the same cause, the timeline needs no column for causes: the line below the
	// table of loads already names that cause.
	if len(total.NonZero(outcome.Causes())) < 2 {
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

// timelineRows returns the rows of the timeline table, beginning with its headings. If describeCauses
// is set, the causes of each period's 429s are appended to the period's description.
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

// loadNames returns the names of a result's loads in the order of the scenario file. An old result
// without LoadDetails does not record that order, so its names are sorted alphabetically.
func loadNames(r *result.Result) (names []string) {
	if len(r.LoadDetails) == 0 {
		return sortedKeys(r.Loads)
	}
	for _, l := range r.LoadDetails {
		names = append(names, l.Name)
	}
	return names
}
