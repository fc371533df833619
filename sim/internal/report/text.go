package report

import (
	"bufio"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/report/triage"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// writeText writes the text report: a line for each result, details for the results that did not pass, and a
// summary. If a file ran under several profiles or --set values, a table compares them. If it ran with several
// seeds only, a table sums its loads over the seeds. With several seeds, each distinct failure is also summed up
// once (see [triage.Entry]). With more than ten seeds, those summaries replace the lines of the single runs.
func writeText(w io.Writer, results []*result.Result, o Options) error {
	if o.Brief && len(results) > maxTables {
		return writeBrief(w, results, o)
	}
	if len(results) == 1 && isGeneratedFailure(results[0]) && !o.Verbose {
		return writeGeneratedFailure(w, results[0], o)
	}

	b := bufio.NewWriter(w)
	p := &printer{Writer: b, Options: o}
	for i, part := range parts(results) {
		compared := len(part.columns) > 1
		noted := part.results
		if compared && i > 0 {
			fmt.Fprintln(p)
		}
		if compared {
			p.compared(part)
			p.comparedResults(part, len(results) <= maxTables)
		} else {
			for _, r := range p.listed(part) {
				full := r.Verdict != check.Passed || len(results) == 1 || p.Verbose
				p.headline(r)
				if len(results) == 1 {
					omitted := p.stepRows(r, "; --verbose shows all")
					noted = withoutNotes(noted, func(note result.Warning) bool { return repeatsRows(note, r, omitted) })
				}
				p.details(r, full || len(results) <= maxTables, full)
			}
		}

		if p.folds(part) {
			name := part.results[0].File
			if !compared {
				name += "  profile " + part.results[0].Profile
			}
			p.tally(clean(name), part.results, nil)
		}
		p.warnings(part.results...)
		p.notes(withoutSummedNotes(noted)...)
		if !compared {
			p.summedLoads(part)
		}
		p.seedSummary(part)
	}

	if len(results) > 1 {
		fmt.Fprintln(p)
		p.explainTerms(results)
		fmt.Fprintln(p, p.wrapped(Summary(results), 0))
	} else if len(results) == 1 {
		p.caveats(results[0])
		p.explainTerms(results)
	}
	return b.Flush()
}

// summedLoads writes the table of a file's loads over its seeds, if it has loads and several seeds.
func (p *printer) summedLoads(of *part) {
	loaded := withLoads(of.results)
	if len(of.results) < 2 || len(loaded) == 0 {
		return
	}
	// Count the verdicts here, unless the file has so many seeds that [writeText] has already counted them.
	if !p.folds(of) {
		verdicts := map[string]int{}
		for _, r := range of.results {
			verdicts[string(r.Verdict)]++
		}
		fmt.Fprintf(p, "\n%s  %s\n", of.title(), p.coloured(wordCounts(verdicts, len(of.results))))
	}
	p.loads(false, loaded...)
}

// comparedResults writes, below a comparison, the results that have more to say than its table, such as a failure
// and the command that repeats it. few means that the report has few results. In that case, a comparison of --set
// values also lists the runs that passed. Unless the report is verbose, a run gets no tables of its own, since the
// comparison already shows the run's numbers.
//
// If the values made no difference, the likeliest reason is that the limit did not apply to the
// searches. The table of loads reveals that, so it is then printed for each result, or only for the
// first if there are many.
func (p *printer) comparedResults(of *part, few bool) {
	ofValues := of.comparesValues()
	equal := ofValues && !slices.ContainsFunc(of.compare(), (*row).differs)
	listed := p.listed(of)
	if equal && len(listed) == 0 {
		listed = of.results[:1]
	}
	for i, r := range listed {
		passed := r.Verdict == check.Passed
		tables := p.Verbose || equal && (few || i == 0) || r.Exploration != nil && !passed
		if tables || !passed || ofValues && few || len(notableChecks(r)) > 0 {
			p.result(r, tables, p.Verbose)
		}
	}
}

// caveats writes a result's expected failures, and names the checks that could not be made. It is used
// if a report has only one result, because the report then has no summary line to mention them.
func (p *printer) caveats(r *result.Result) {
	var expected []result.Check
	for _, c := range r.Checks {
		if r.Verdict != check.Passed || c.Verdict != check.ExpectedFailure || c.Schedule != "" {
			continue
		}
		// Write the invariant principal_stays in full if a bug that was fixed before OpenSearch 3.10 has broken it.
		// Whoever turns on such a bug wants to see its effect. The other bugs of that kind show in a step's result
		// or in an expectation. This bug changes no response, so the check's message is the only evidence of it.
		if c.Name == string(scenario.PrincipalStays) && slices.ContainsFunc(c.KnownBugs.Items(), triage.IsUnreleased) {
			p.check(r.File, &c)
		} else {
			expected = append(expected, c)
		}
	}
	p.checks(r, expected)
	p.notChecked(r)
}

// notChecked names the checks that a finished run could not make, in one line for each reason.
func (p *printer) notChecked(r *result.Result) {
	var reasons []string
	names := map[string][]string{}
	for _, c := range r.Checks {
		if c.Verdict != check.NotChecked || !isSummarized(r, &c) {
			continue
		}
		if names[c.Message] == nil {
			reasons = append(reasons, c.Message)
		}
		names[c.Message] = append(names[c.Message], checkLabel(&c))
	}
	for _, reason := range reasons {
		text := "not checked: " + strings.Join(names[reason], ", ")
		if reason != "" {
			text += " (" + reason + ")"
		}
		fmt.Fprintf(p, "  %s\n", p.wrapped(text, 4))
	}
}

// maxTables is the largest number of results for which the text report shows a table for every result.
// With more results, only those that did not pass get a table, unless the report is verbose. The
// results of a comparison follow other rules (see [printer.comparedResults]).
const maxTables = 10
