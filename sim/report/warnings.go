package report

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/wlmsim/wlmsim/sim/result"
)

// recurring is a warning with the results of one file that have it.
type recurring struct {
	result.Warning
	first *result.Result
	runs  int
}

// warningsOf returns each warning about a file once. Warnings of different results that differ
// only in their reason, which follows a colon, count as the same.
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

// where says which of several results have the warning.
func (w *recurring) where(results int) string {
	if results == 1 || w.Static {
		return ""
	}
	return fmt.Sprintf(" (in %d of %d runs, first with seed %d under %s)", w.runs, results, w.first.Seed, strings.TrimSpace(w.first.Profile+" "+valuesLabel(w.first)))
}

// warnings writes the warnings of results. Each begins its line, where editors look for a place.
func (p *printer) warnings(results ...*result.Result) {
	for _, part := range parts(results) {
		for _, w := range part.warningsOf() {
			if !w.Static || !p.OmitStatic {
				fmt.Fprintln(p, clean(w.In(w.first.File)+w.where(len(part.results))))
			}
		}
	}
}

// notes writes the notes of a file's results, each once, in the form of warnings.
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
		fmt.Fprintln(p, clean(place+": note: "+note.Message+where))
	}
}
