package report

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/wlmsim/wlmsim/sim/result"
)

// recurring is a warning that may occur in several runs of one scenario file. It holds the first run
// that had the warning, and the number of such runs.
type recurring struct {
	result.Warning
	first *result.Result
	runs  int
}

// warningsOf returns the warnings of all runs of a file, with duplicates between runs merged. A
// message has the form "WHAT: REASON", and the reason can vary with the seed, so it is ignored when
// warnings of different runs are compared.
func (p *part) warningsOf() []*recurring {
	var all []*recurring
	seen := map[result.Warning][]*recurring{}
	for _, r := range p.results {
		met := map[result.Warning]int{}
		for _, w := range r.Warnings {
			key := w
			key.Message, _, _ = strings.Cut(w.Message, ": ")
			if met[key] == len(seen[key]) {
				all = append(all, &recurring{Warning: w, first: r})
				seen[key] = append(seen[key], all[len(all)-1])
			}
			seen[key][met[key]].runs++
			met[key]++
		}
	}
	return all
}

// where returns a suffix for a warning, such as " (in 2 of 5 runs, first with seed 3 under 3.10)". It
// returns "" if there was only one run, or if the warning was found by reading the file and so applies
// to all runs.
func (w *recurring) where(results int) string {
	if results == 1 || w.Static {
		return ""
	}
	return fmt.Sprintf(" (in %d of %d runs, first with seed %d under %s)",
		w.runs, results, w.first.Seed, strings.TrimSpace(w.first.Profile+" "+valuesLabel(w.first)))
}

// warnings writes the warnings of the results. They are not indented, because editors recognize
// FILE:LINE only at the start of a line.
func (p *printer) warnings(results ...*result.Result) {
	for _, part := range parts(results) {
		for _, w := range part.warningsOf() {
			if !w.Static || !p.OmitStatic {
				fmt.Fprintln(p, p.wrapped(clean(w.In(w.first.File)+w.where(len(part.results))), 2))
			}
		}
	}
}

// notes writes each distinct note of one file's results as "FILE:LINE: note: MESSAGE". If only some of
// the runs have a note, the line says how many.
func (p *printer) notes(results ...*result.Result) {
	var all []result.Warning
	runs := map[result.Warning]int{}
	for _, r := range results {
		for _, note := range r.Notes {
			runs[note]++
			if runs[note] == 1 {
				all = append(all, note)
			}
		}
	}
	for _, note := range all {
		place := cmp.Or(results[0].File, "scenario")
		where := ""
		if note.Line > 0 {
			place = fmt.Sprintf("%s:%d", place, note.Line)
		}
		if runs[note] < len(results) {
			where = fmt.Sprintf(" (in %d of %d runs)", runs[note], len(results))
		}
		fmt.Fprintln(p, p.wrapped(clean(place+": note: "+note.Message+where), 2))
	}
}
