package report

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/wlmsim/wlmsim/internal/columns"
	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/sim/internal/outcome"
	"github.com/wlmsim/wlmsim/sim/result"
)

const (
	// maxMet is the maximum number of lines in a load's "group and limit" column.
	maxMet = 6
	// maxNodeParts is the maximum number of nodes or ranges, such as d1..d3, that are listed as a
	// load's coordinators. Beyond that, only the number of nodes is shown.
	maxNodeParts = 6
	noSearches   = "no searches"
)

// loads writes the table of loads, with their searches summed over the given runs. It also lists the
// groups that have a limit but received no search, and the causes of 429s and errors. If brief is set, it
// writes only one row for each load.
func (p *printer) loads(brief bool, runs ...*result.Result) {
	shown := p.columnsThatFit(loadNames(runs[0]), searchesByLoad(runs))
	head := shown.headings()
	// The "via" column names the nodes that coordinated a load. It is left out if the result does not
	// record them, as with results from real OpenSearch nodes or from wlmsim 0.3.0 and earlier.
	hasCoordinators := func(l result.LoadDetail) bool { return l.Coordinators != nil }
	withNodes := slices.ContainsFunc(runs[0].LoadDetails, hasCoordinators)
	if withNodes {
		head = append(head, "via")
	}

	rows := [][]string{slices.Concat([]string{"load"}, head, []string{"group and limit"})}
	var causes []string
	explained := len(runs) == 1 && !p.Verbose && hasOneExplainedCause(runs[0])
	addMet := func(load, text string) {
		if !brief {
			rows = append(rows, slices.Concat([]string{load}, make([]string, len(head)), []string{clean(text)}))
		}
	}

	for _, name := range loadNames(runs[0]) {
		all := searchesOf(name, runs)
		met := metTexts(name, runs)
		if len(met) > maxMet {
			met = append(met[:maxMet-1], fmt.Sprintf("and %d more", len(met)-maxMet+1))
		}
		if brief && len(met) > 1 {
			met[0] += ", ..."
		}
		cells := shown.cells(all...)
		if withNodes {
			cells = append(cells, coordinatorsText(name, runs))
		}
		if !brief {
			causes = append(causes, causeLines(name, all, explained)...)
		}
		rows = append(rows, slices.Concat([]string{clean(name)}, cells, []string{clean(met[0])}))
		for _, text := range met[1:] {
			addMet("", text)
		}
	}

	for _, g := range runs[0].IdleGroups {
		if !slices.ContainsFunc(runs, func(r *result.Result) bool { return !slices.Contains(r.IdleGroups, g) }) {
			addMet("(none)", g.Description+", "+noSearches)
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

	p.describedTable(rows, description)
	for _, text := range causes {
		fmt.Fprintf(p, "  %s\n", p.wrapped(text, 4))
	}
	if !brief && slices.ContainsFunc(runs, hasUnappliedLimit) {
		p.explain(aboutNotApplied)
	}
}

// searchesOfSteps writes the [NoteOnSteps], if there is one.
func (p *printer) searchesOfSteps(r *result.Result) {
	if note := NoteOnSteps(r); note != "" {
		fmt.Fprintf(p, "  %s\n", columns.Indent("("+note+")", "  ", cmp.Or(p.Width, lineWidth)))
	}
}

// NoteOnSteps returns a note for the table of loads if the file's steps have sent searches, or else "". The headline
// counts those searches but the table does not, so the numbers would seem to disagree.
func NoteOnSteps(r *result.Result) string {
	n := r.Searches.Sent - outcome.Metrics.Sent.Of(countsOfLoads(r))
	if n <= 0 || len(r.Loads) == 0 {
		return ""
	}
	return "The run's total includes " + english.Count(n, "search") + " that the file's steps sent. The tables count only the loads' searches."
}

func hasUnappliedLimit(r *result.Result) bool {
	return slices.ContainsFunc(r.LoadDetails, func(l result.LoadDetail) bool {
		return slices.ContainsFunc(l.Met, func(m result.Met) bool { return m.NotApplied })
	})
}

// withLoads returns the runs whose results have counts for their loads. If a run's process has crashed, its result
// has none.
func withLoads(runs []*result.Result) []*result.Result {
	return slices.DeleteFunc(slices.Clone(runs), func(r *result.Result) bool { return len(r.Loads) == 0 })
}

// searchesOf returns the searches of a load in each of some runs.
func searchesOf(load string, runs []*result.Result) (all []result.Searches) {
	for _, r := range runs {
		all = append(all, r.Loads[load])
	}
	return all
}

// searchesByLoad returns, for each load, its searches in each of the runs. That is the data for one row of the
// table of loads.
func searchesByLoad(runs []*result.Result) (rows [][]result.Searches) {
	for _, name := range loadNames(runs[0]) {
		rows = append(rows, searchesOf(name, runs))
	}
	return rows
}

// hasOneExplainedCause reports whether all 429s of a run's loads have the same cause, such as the node limit, and
// [printer.causesOf429s] explains all of them. Splitting them by cause would then only repeat a column of the
// table.
func hasOneExplainedCause(r *result.Result) bool {
	counts := countsOfLoads(r)
	all, c := outcome.Metrics.Status429.Of(counts), counts.Causes()
	explained := count429s(Explanations(r)...) >= all+counts.Retried429
	return explained && slices.Contains([]int{c.NodeLimit, c.QueueFull, c.SharedLimit, c.OwnerUnavailable, c.FullPool}, all)
}

// causeLines returns a line that splits a load's 429s by cause, and another for its errors. A line is left out if
// no cause is known, as in results from wlmsim 0.3.0 and earlier. The line for the 429s is also left out if
// explained is set; see [hasOneExplainedCause].
func causeLines(load string, runs []result.Searches, explained bool) (lines []string) {
	if causes := list429s(outcome.Of(runs...)); !explained && causes != "" {
		lines = append(lines, fmt.Sprintf("429s of load %q, by cause: %s", load, causes))
	}
	if causes := listErrors(runs...); causes != "" {
		lines = append(lines, fmt.Sprintf("errors of load %q, by cause: %s", load, causes))
	}
	return lines
}

// list429s returns a text such as "16 node limit, and 35 that led to a backoff", or "" if no 429 has a known cause.
// It lists the retried 429s separately, because a cause is recorded only for the last attempt of a search.
func list429s(counts outcome.Counts) string {
	switch {
	case counts.Causes() == result.Causes{}:
		return ""
	case counts.Retried429 > 0:
		return fmt.Sprintf("%s, and %d that led to a backoff", counts.ListCauses(), counts.Retried429)
	}
	return counts.ListCauses()
}

// listErrors returns a text such as "3 no response; the slowest took 2 s", or "" if no error has a known cause.
func listErrors(runs ...result.Searches) string {
	causes := outcome.Of(runs...).ListErrors()
	if causes == "" {
		return ""
	}
	return causes + slowestError(runs)
}

// slowestError says how long the slowest error took, or returns "" if that was under a second. The columns of
// latencies cover only served searches, and so miss a search that hangs and then fails.
func slowestError(runs []result.Searches) string {
	ms := 0.0
	for _, s := range runs {
		ms = max(ms, s.SlowestErrorMS)
	}
	if ms < 1000 {
		return ""
	}
	return "; the slowest took " + latencyText(ms)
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
				isListed := func(n string) bool { return slices.Contains(nodes, n) }
				nodes = append(nodes, slices.DeleteFunc(slices.Clone(l.Coordinators), isListed)...)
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
		return english.Count(len(nodes), "node")
	}
	return cmp.Or(clean(strings.Join(parts, ",")), absent)
}

// nextNode returns the node name with the next higher number, such as d3 for d2.
func nextNode(name string) string {
	prefix := strings.TrimRight(name, "0123456789")
	number, _ := strconv.Atoi(name[len(prefix):]) // If the name ends in no digits, its number counts as 0.
	return prefix + strconv.Itoa(number+1)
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
				sameDescription := func(sum result.Met) bool { return sum.Description == m.Description }
				if i := slices.IndexFunc(sums, sameDescription); i < 0 {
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
			m.Description += fmt.Sprintf(", peak %d in use", m.Peak)
		}
		if m.Monitored && !m.NotApplied {
			m.Description += ", would throttle " + english.Count(m.WouldThrottle, "attempt")
		}
		if len(sums) > 1 {
			m.Description += " (for " + english.Count(m.Attempts, "attempt") + ")"
		}
		texts = append(texts, m.Description)
	}

	if texts == nil { // No node reported a search of this load, so its group is unknown.
		return []string{absent}
	}
	return texts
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
