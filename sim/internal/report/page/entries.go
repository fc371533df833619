package page

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/report/replaycmd"
	"github.com/wlmsim/wlmsim/sim/internal/report/triage"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// maxEntryBytes bounds the JSON of a page's entries, and maxDots the number of dots in all their strips (see
// [strip]). A dot takes four bytes, so the dots can fill at most half of maxEntryBytes.
const (
	maxEntryBytes = maxBytes / 4
	maxDots       = 300_000
)

// stripWidth is the position of a strip's right end. Its left end is at 0.
const stripWidth = 1000

// entry is a [triage.Entry] as entries.js reads it: one finding, with the runs that share it. An entry with the
// verdict passed is no finding. It shows which values the seeds have tried; see [triage.Coverage].
type entry struct {
	Variant string        `json:"variant"`
	Verdict check.Verdict `json:"verdict"`
	Title   string        `json:"title"`
	// Distinction follows Title. It has whatever tells the entry from the others with the same title, or is "".
	Distinction string   `json:"distinction,omitempty"`
	Message     string   `json:"message"`
	Bugs        []string `json:"bugs,omitempty"` // the known bugs of the same runs
	Line        int      `json:"line"`
	Runs        int      `json:"runs"`
	Of          int      `json:"of"`
	Links       []link   `json:"links,omitempty"`
	Repeat      string   `json:"repeat"`
	// ReplayCaveat says why Repeat may give another verdict; see [replaycmd.Caveat].
	ReplayCaveat string      `json:"replay_caveat,omitempty"`
	Keys         []*drawnKey `json:"keys,omitempty"`

	// facts has everything in which two entries can differ, each in words, such as "line 4".
	facts []string
}

// link leads to one run of an entry.
type link struct {
	Seed  uint64 `json:"seed,string"` // JavaScript would round a large number.
	Place int    `json:"place"`       // position among the page's results, from 1; 0 if the run did not fit
}

type drawnKey struct {
	Name  string `json:"name"`
	Text  string `json:"text"`
	Strip *strip `json:"strip,omitempty"` // nil if the seed chooses a node instead of a time, and beyond maxDots
}

// strip is a chart for a time that each seed draws from a range. Each run is a dot, whose position from 0 to
// stripWidth shows the time that the run has drawn.
type strip struct {
	From    scenario.Duration `json:"from"`
	To      scenario.Duration `json:"to"`
	Window  []int             `json:"window,omitempty"`
	InEntry []int             `json:"in_entry,omitempty"`
	Others  []int             `json:"others,omitempty"`
	Untried []int             `json:"untried,omitempty"`
}

// entriesOf returns the entries of all files that ran with several seeds, the worst verdict first.
func entriesOf(results []*result.Result, places map[*result.Result]int) (all []entry) {
	for _, runs := range triage.ByVariant(results) {
		if !triage.HasSeveralSeeds(runs) {
			continue
		}
		for _, e := range triage.Of(runs) {
			all = append(all, newEntry(e, runs, places))
		}
		tried := entry{Variant: variantName(runs[0]), Verdict: check.Passed, Of: triage.Counted(runs)}
		for _, k := range triage.Coverage(runs) {
			tried.Keys = append(tried.Keys, &drawnKey{Name: k.Name, Text: k.DescribeCoverage(), Strip: stripOf(k)})
		}
		if tried.Keys != nil {
			all = append(all, tried)
		}
	}
	slices.SortStableFunc(all, func(a, b entry) int { return triage.CompareVerdicts(a.Verdict, b.Verdict) })
	addDistinctions(all)
	dropExcessStrips(all)
	return all
}

func newEntry(e *triage.Entry, runs []*result.Result, places map[*result.Result]int) entry {
	first := e.Runs[0]
	shown := entry{
		Variant: variantName(first), Verdict: e.Check.Verdict, Title: cmp.Or(e.Check.Summary, e.Check.Name+e.Label()),
		Message: e.Message(), Line: e.Check.Line, Runs: len(e.Runs), Of: triage.Counted(runs), Repeat: first.Repeat,
	}
	shown.ReplayCaveat = replaycmd.Caveat(first)
	shown.facts = slices.Concat([]string{first.File, "profile " + first.Profile}, first.Compared, []string{e.Check.Name, e.Check.Symptom})
	if e.Check.Line > 0 {
		shown.facts = append(shown.facts, fmt.Sprintf("line %d", e.Check.Line))
	}
	if e.Bug != "" {
		shown.Title, shown.Message = e.BugSentence(), ""
	} else if e.Check.Name == triage.ProcessCheck && !sharesSummary(e) {
		shown.Title = "the run did not finish" + e.Label()
	}
	for _, bug := range e.Bugs {
		shown.Bugs = append(shown.Bugs, bug.BugSentence())
	}
	for _, r := range e.Runs[:min(triage.MaxSeeds, len(e.Runs))] {
		shown.Links = append(shown.Links, link{r.Seed, places[r]})
	}
	if e.Check.Verdict == check.NotChecked { // These runs say nothing about the drawn values.
		return shown
	}
	for _, k := range e.Keys(runs) {
		shown.Keys = append(shown.Keys, &drawnKey{Name: k.Name, Text: k.Describe(), Strip: stripOf(k)})
	}
	return shown
}

// sharesSummary reports whether all runs of an entry have the summary of its check. Those of a process check can
// differ, as by how far each run got before its timeout.
func sharesSummary(e *triage.Entry) bool {
	isSame := func(c result.Check) bool { return c.Name == e.Check.Name && c.Summary == e.Check.Summary }
	lacksIt := func(r *result.Result) bool { return !slices.ContainsFunc(r.Checks, isSame) }
	return e.Check.Summary != "" && !slices.ContainsFunc(e.Runs, lacksIt)
}

// addDistinctions gives each entry those of its facts that another entry with the same title lacks. An entry that
// has passed has no facts, since its heading names its variant.
func addDistinctions(all []entry) {
	type titledFact struct{ title, fact string }
	withTitle, withFact := map[string]int{}, map[titledFact]int{}
	for _, e := range all {
		withTitle[e.Title]++
		for _, fact := range e.facts {
			withFact[titledFact{e.Title, fact}]++
		}
	}
	for i, e := range all {
		isUseless := func(fact string) bool { return fact == "" || withFact[titledFact{e.Title, fact}] >= withTitle[e.Title] }
		all[i].Distinction = strings.Join(slices.DeleteFunc(e.facts, isUseless), ", ")
	}
}

func variantName(r *result.Result) string {
	return strings.Join(append([]string{r.File, r.Profile}, r.Compared...), " ")
}

func stripOf(k *triage.Key) *strip {
	if k.Range == nil {
		return nil
	}
	s := &strip{From: k.Range.Min, To: k.Range.Max}
	place := func(t scenario.Duration) int { return int(stripWidth * (t - s.From) / max(1, s.To-s.From)) }
	if w, ok := k.Window(); ok {
		s.Window = []int{place(w.Min), place(w.Max)}
	}
	for _, d := range k.Draws {
		switch {
		case d.InEntry:
			s.InEntry = append(s.InEntry, place(d.Time))
		case !d.Tried:
			s.Untried = append(s.Untried, place(d.Time))
		default:
			s.Others = append(s.Others, place(d.Time))
		}
	}
	return s
}

// dropExcessStrips removes all strips after the first maxDots dots. Their keys keep their text.
func dropExcessStrips(all []entry) {
	dots := 0
	for _, e := range all {
		for _, k := range e.Keys {
			dots += e.Of
			if dots > maxDots {
				k.Strip = nil
			}
		}
	}
}

// placesOf returns the positions in listed, from 1, of the results that match.
func placesOf(listed []*result.Result, matches func(*result.Result) bool) (places []int) {
	for i, r := range listed {
		if matches(r) {
			places = append(places, i+1)
		}
	}
	return places
}
