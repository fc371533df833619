package report

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/sim/internal/report/triage"
	"github.com/wlmsim/wlmsim/sim/result"
)

// folds reports whether a file ran with so many seeds that the report no longer lists each run. The report then has
// one [triage.Entry] for each distinct failure, which names the seeds that had it. [printer.listed] selects the few
// runs that are still listed. A verbose report always lists each run.
func (p *printer) folds(of *part) bool {
	hasManySeeds := func(runs []*result.Result) bool { return len(runs) > triage.MaxSeeds }
	return !p.Verbose && slices.ContainsFunc(triage.ByVariant(of.results), hasManySeeds)
}

// listed returns the results of a file that get lines of their own in the report. Normally all results do. If the
// file ran with many seeds (see [printer.folds]), only two kinds do: results that a [triage.Entry] cannot represent,
// and results that are explorations or the only seed of their variant (see [triage.ByVariant]).
func (p *printer) listed(of *part) (listed []*result.Result) {
	if !p.folds(of) {
		return of.results
	}
	for _, runs := range triage.ByVariant(of.results) {
		for _, r := range runs {
			if !triage.HasSeveralSeeds(runs) || triage.StandsAlone(r) {
				listed = append(listed, r)
			}
		}
	}
	return listed
}

// seedSummary sums up a file that ran with several seeds. It writes which random values the seeds have tried if
// none failed, then each distinct failure (a [triage.Entry]), and then the faults that had no effect.
func (p *printer) seedSummary(of *part) {
	for runs, under := range of.withSeveralSeeds {
		p.coverage(runs, under)
	}
	hasEntries := false
	for runs, under := range of.withSeveralSeeds {
		for _, e := range triage.Of(runs) {
			p.entry(e, runs, under)
			hasEntries = true
		}
	}
	for i, line := range of.ineffectiveFaults() {
		if i == 0 && hasEntries {
			fmt.Fprintln(p)
		}
		fmt.Fprintln(p, p.wrapped(clean(line), 2))
	}
}

// withSeveralSeeds yields each set of the file's runs that differ only in their seeds (see [triage.ByVariant]). It
// skips single runs and explorations. If the file has several columns, under names the set's column, as in " under
// reviewed". Otherwise under is "".
func (p *part) withSeveralSeeds(yield func(runs []*result.Result, under string) bool) {
	for _, column := range p.columns {
		under := ""
		if len(p.columns) > 1 {
			under = " under " + clean(column)
		}
		for _, runs := range triage.ByVariant(p.under[column]) {
			if triage.HasSeveralSeeds(runs) && !yield(runs, under) {
				return
			}
		}
	}
}

func (p *printer) coverage(runs []*result.Result, under string) {
	rows := [][]string{{"drawn" + under, "failed runs"}}
	for _, key := range triage.Coverage(runs) {
		rows = append(rows, []string{clean(key.Name), clean(key.DescribeCoverage())})
	}
	if len(rows) > 1 {
		p.rows(rows)
	}
}

// entry writes one distinct failure or known bug: how many of the runs had it, the check of the first such run, the
// random values that those runs drew, and the command that repeats the first run.
func (p *printer) entry(e *triage.Entry, runs []*result.Result, under string) {
	first, c := e.Runs[0], e.Check
	counted := triage.Counted(runs)
	heading := fmt.Sprintf("%d of %s%s%s", len(e.Runs), english.Count(counted, "run"), under, clean(e.Label()))
	if len(e.Runs) < len(runs) {
		heading += ": " + seedList(e.Runs)
	}
	fmt.Fprintf(p, "\n  %s\n", p.wrapped(heading, 2))
	c.Message, c.Goroutines = e.Message(), nil
	if e.Bug != "" {
		p.knownBug(e.BugSentence(), nameInvariants(e.Invariants()))
	} else {
		p.check(first.File, &c)
	}
	for _, bug := range e.Bugs {
		p.knownBug(bug.BugSentence(), nameInvariants(bug.Invariants()))
	}
	if len(e.Runs) < counted {
		p.entryDraws(e, runs)
	}
	p.repeat(first)
}

// fewRuns is the largest number of runs with the same failure (a [triage.Entry]) for which the report lists each
// run's random values. So few runs are seldom enough to show that the failure needs a certain range of times (a
// [triage.Window]).
const fewRuns = 3

// entryDraws writes which random times and nodes the runs of an entry drew, and how those compare with the values
// of all runs.
func (p *printer) entryDraws(e *triage.Entry, runs []*result.Result) {
	for _, r := range e.Runs {
		if len(e.Runs) <= fewRuns && len(r.Drawn) > 0 {
			p.drawnLine(fmt.Sprintf("seed %d: %s", r.Seed, strings.Join(r.Drawn, ", ")))
		}
	}
	if len(e.Runs) > 1 {
		p.windows(e.Keys(runs))
	}
}

// seedList returns a text such as "seeds 3, 7, 14".
func seedList(runs []*result.Result) string {
	var seeds []string
	for _, r := range runs[:min(triage.MaxSeeds, len(runs))] {
		seeds = append(seeds, strconv.FormatUint(r.Seed, 10))
	}
	if len(runs) == 1 {
		return "seed " + seeds[0]
	}
	if len(runs) > len(seeds) {
		seeds = append(seeds, "...")
	}
	return "seeds " + strings.Join(seeds, ", ")
}

// maxNamedRanges is how many of a scenario's random time ranges [printer.windows] names in its last line, "no clear
// window in ...". If there are more, the line only counts them.
const maxNamedRanges = 6

// windows writes a line for each time range in which the entry's runs lie close together (see [triage.Window]), and
// for each random choice of a node. A last line names all other time ranges.
func (p *printer) windows(keys []*triage.Key) {
	var others []string
	for _, key := range keys {
		if text := key.Describe(); text != "" {
			p.drawnLine(key.Name + ": " + text)
		} else {
			others = append(others, key.Name)
		}
	}
	if len(others) > maxNamedRanges {
		others = []string{english.Count(len(others), "range")}
	}
	if others != nil {
		p.drawnLine("no clear window in " + strings.Join(others, ", "))
	}
}

// drawnValues writes the random times and nodes that a run's seed chose for its steps, if there are any.
func (p *printer) drawnValues(r *result.Result) {
	if len(r.Drawn) > 0 {
		fmt.Fprintf(p, "  %s\n", p.wrapped("random values of this seed: "+strings.Join(r.Drawn, ", "), 4))
	}
}

func (p *printer) drawnLine(text string) {
	fmt.Fprintf(p, "  %-12s %s\n", "drawn", p.wrapped(clean(text), checkIndent))
}
