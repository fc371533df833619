package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/sim/result"
)

// recurring is a warning that may occur in several runs of one scenario file. It holds the first run
// that had the warning, and the number of such runs.
type recurring struct {
	result.Warning
	first  *result.Result
	runs   int
	varies bool // In some run, the message differs from that of the first run.
}

// warningsOf returns the warnings of all runs of a file, with duplicates between runs merged.
func (p *part) warningsOf() []*recurring {
	return mergeRuns(p.results, func(r *result.Result) []result.Warning { return r.Warnings })
}

// keyOf returns the key by which a warning or note is recognized in other runs. If it has a subject, its message is
// not part of the key, because the details vary with the seed. A PerRun note keeps its message, so that notes with
// different counts are not merged.
func keyOf(w result.Warning) result.Warning {
	if w.Subject != "" && !w.PerRun {
		w.Message = ""
	}
	return w
}

// mergeRuns lists the warnings or notes of several runs, and merges those of different runs that have the
// same key.
func mergeRuns(results []*result.Result, listOf func(*result.Result) []result.Warning) []*recurring {
	var all []*recurring
	seen := map[result.Warning][]*recurring{}
	for _, r := range results {
		met := map[result.Warning]int{}
		for _, w := range listOf(r) {
			key := keyOf(w)
			if met[key] == len(seen[key]) {
				all = append(all, &recurring{Warning: w, first: r})
				seen[key] = append(seen[key], all[len(all)-1])
			}
			merged := seen[key][met[key]]
			merged.runs++
			merged.varies = merged.varies || merged.Message != w.Message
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
// the runs have a note, the line says how many. If its details vary, it shows those of the first run.
func (p *printer) notes(results ...*result.Result) {
	for _, note := range mergeRuns(results, func(r *result.Result) []result.Warning { return r.Notes }) {
		where := ""
		if note.varies {
			where = note.where(len(results))
		} else if note.runs < len(results) {
			where = fmt.Sprintf(" (in %d of %d runs)", note.runs, len(results))
		}
		fmt.Fprintln(p, p.wrapped(clean(noteLine(results[0].File, note.Warning)+where), 2))
	}
}

// noteLine returns "FILE:LINE: note: MESSAGE".
func noteLine(file string, note result.Warning) string {
	place := cmp.Or(file, "scenario")
	if note.Line > 0 {
		place = fmt.Sprintf("%s:%d", place, note.Line)
	}
	return place + ": note: " + note.Message
}

// withoutPerRunNotes returns the results without the notes that have the counts and times of one run. Such notes
// cannot be merged, so a report on many runs would get lines for every run.
func withoutPerRunNotes(results []*result.Result) []*result.Result {
	return withoutNotes(results, func(note result.Warning) bool { return note.PerRun })
}

// withoutNotes returns the results without the notes that match. It copies the results that it has to change.
func withoutNotes(results []*result.Result, matches func(result.Warning) bool) []*result.Result {
	results = slices.Clone(results)
	for i, r := range results {
		if slices.ContainsFunc(r.Notes, matches) {
			brief := *r
			brief.Notes = slices.DeleteFunc(slices.Clone(r.Notes), matches)
			results[i] = &brief
		}
	}
	return results
}
