package diff

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/internal/safetext"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/report/triage"
	"github.com/wlmsim/wlmsim/sim/result"
)

// summary is what the end of the report says. It covers all results, although only the first few get a table.
type summary struct {
	a, b      string           // the folders
	pairs     []pair           // all pairs of finished runs
	differing []differingPair  // the worst change first
	counts    [stillPasses]int // the number of pairs with each change, except stillPasses
	// uncomparedFailures has the failed results of folder b that could not be compared: either folder a has no
	// matching result, or one of the two runs was stopped.
	uncomparedFailures []storedResult
	alone              int  // the number of results that are in only one folder
	hasStopped         bool // true if a pair was left out because one of its runs was stopped
	hasSeveralProfiles bool
}

type differingPair struct {
	pair
	change     change
	worseCheck string // see [pair.change]
}

// summarize compares all pairs. second has all results of folder b.
func summarize(a, b string, pairs []pair, second []storedResult) *summary {
	s := &summary{a: a, b: b, pairs: pairs}
	compared := map[*result.Result]bool{}
	for _, p := range pairs {
		compared[p.b.Result] = true
		s.hasSeveralProfiles = s.hasSeveralProfiles || p.a.Profile != pairs[0].a.Profile
		change, worseCheck := p.change()
		if change != stillPasses {
			s.counts[change]++
		}
		if p.differs() {
			s.differing = append(s.differing, differingPair{p, change, worseCheck})
		}
	}
	// Among pairs with the same change, put those first whose earlier verdict was best, since they have lost the
	// most.
	slices.SortStableFunc(s.differing, func(p, q differingPair) int {
		return cmp.Or(cmp.Compare(p.change, q.change), triage.CompareVerdicts(q.a.Verdict, p.a.Verdict))
	})

	for _, r := range second {
		s.hasSeveralProfiles = s.hasSeveralProfiles || r.Profile != second[0].Profile
		if r.Verdict == check.Failed && !compared[r.Result] {
			s.uncomparedFailures = append(s.uncomparedFailures, r)
		}
	}
	return s
}

// write writes the end of the report: the differing pairs that got no table, the number of results without a
// partner, and the summary line.
func (s *summary) write(w io.Writer) {
	if len(s.differing) > maxShown {
		omitted := s.differing[maxShown:]
		fmt.Fprintf(w, "and %d more with differences\n", len(omitted))
		s.writeRegressions(w, omitted)
		fmt.Fprintln(w)
	}
	if s.alone > 0 {
		fmt.Fprintf(w, "results in only one directory: %d\n\n", s.alone)
	}

	line := s.ofPairs()
	if s.hasStopped {
		line = "among the finished runs: " + line
	}
	switch {
	case s.uncomparedFailures == nil:
	case s.counts[nowFails] > 0:
		line += "; " + s.ofUncomparedFailures()
	default:
		line = s.ofUncomparedFailures() + "; " + line
	}
	safetext.Printf(w, "%s\n", line)
}

// writeRegressions names the regressions among the pairs, in lines such as "a.yaml: seeds 3, 7 now fail". Otherwise
// ten failed seeds of one file would hide that another file fails too.
func (s *summary) writeRegressions(w io.Writer, pairs []differingPair) {
	type line struct {
		title  string
		change change
	}
	var lines []line
	seeds := map[line][]string{}
	for _, p := range pairs {
		if !p.change.isRegression() {
			continue
		}
		l := line{s.title(p.b), p.change}
		if seeds[l] == nil {
			lines = append(lines, l)
		}
		seeds[l] = append(seeds[l], fmt.Sprint(p.a.Seed))
	}
	for _, l := range lines {
		noun := "seeds"
		if len(seeds[l]) == 1 {
			noun = "seed"
		}
		safetext.Printf(w, "  %s: %s %s %s\n", l.title, noun, shortList(seeds[l]), l.change.words(len(seeds[l])))
	}
}

// ofPairs returns the main part of the summary line. It counts the pairs with each [change], and describes the pair
// with the worst change.
func (s *summary) ofPairs() string {
	var parts []string
	if len(s.pairs) > 1 {
		parts = append(parts, fmt.Sprintf("%d of %d results differ", len(s.differing), len(s.pairs)))
	}
	if s.differing == nil {
		return strings.Join(append(parts, s.noDifference()), "; ")
	}

	answer := s.describe(s.differing[0])
	if len(s.differing) > 1 && s.differing[1].change == s.differing[0].change {
		answer = "for example, " + answer
	}
	if len(s.pairs) > 1 {
		var counts []string
		for c, n := range s.counts {
			if n > 0 {
				counts = append(counts, fmt.Sprintf("%d %s", n, change(c).words(n)))
			}
		}
		parts = append(parts, cmp.Or(strings.Join(counts, ", "), "no verdict has changed"))
	}
	return strings.Join(append(parts, answer), "; ")
}

func (s *summary) noDifference() string {
	switch p := s.pairs[0]; {
	case p.a.Seed != p.b.Seed:
		return fmt.Sprintf("no difference, although the seeds differ: %d in %s, %d in %s", p.a.Seed, s.a, p.b.Seed, s.b)
	case s.alone > 0:
		return "no difference in the results that both directories have"
	}
	return "no difference"
}

// describe names a pair, and says how its verdicts compare.
func (s *summary) describe(p differingPair) string {
	name := p.a.Name()
	switch {
	case p.a.Seed != p.b.Seed:
		name += ", " + p.seeds()
	case len(s.pairs) > 1 || s.alone > 0 || s.hasStopped:
		name = s.nameAmongSeveral(p.b)
	}
	says := func(r storedResult, folder string) string {
		text := fmt.Sprintf("%s in %s", r.Verdict, folder)
		if r.Verdict != check.Passed {
			text += ": " + r.Summary
		}
		return text
	}

	switch {
	case p.change == failsAnotherCheck:
		return fmt.Sprintf("%s: failed in both, but check %q fails only in %s", name, p.worseCheck, s.b)
	case p.change == hasNewExpectedFailure:
		return fmt.Sprintf("%s: passed in both, but check %q is an expected failure only in %s", name, p.worseCheck, s.b)
	case p.a.Verdict == p.b.Verdict && p.a.Seed != p.b.Seed:
		return fmt.Sprintf("%s: %s in both, but the seeds differ, and so do the details", name, p.a.Verdict)
	case p.a.Verdict == p.b.Verdict:
		return fmt.Sprintf("%s: %s in both, but the details differ", name, p.a.Verdict)
	case p.a.Verdict == check.Passed:
		return fmt.Sprintf("%s: %s, %s", name, says(p.a, s.a), says(p.b, s.b))
	}
	return fmt.Sprintf("%s: %s, %s", name, says(p.b, s.b), says(p.a, s.a))
}

func (s *summary) ofUncomparedFailures() string {
	name := s.nameAmongSeveral(s.uncomparedFailures[0])
	if len(s.uncomparedFailures) > 1 {
		name = "for example, " + name
	}
	return fmt.Sprintf("%s failed in %s and could not be compared (%s)",
		english.Count(len(s.uncomparedFailures), "result"), s.b, name)
}

// title returns the file of a result, followed by its --set values and profile; see [summary.variant].
func (s *summary) title(r storedResult) string {
	return strings.Join(append([]string{r.File}, s.variant(r)...), "  ")
}

// nameAmongSeveral returns a text such as "lag, profile 3.10, seed 7".
func (s *summary) nameAmongSeveral(r storedResult) string {
	parts := append([]string{r.Name()}, s.variant(r)...)
	if r.Exploration == nil {
		parts = append(parts, fmt.Sprint("seed ", r.Seed))
	}
	return strings.Join(parts, ", ")
}

// variant returns what tells a result from others of its file and seed: its --set values and its profile.
func (s *summary) variant(r storedResult) (parts []string) {
	if r.values != "" {
		parts = append(parts, r.values)
	}
	if s.hasSeveralProfiles {
		parts = append(parts, "profile "+r.Profile)
	}
	return parts
}

// shortList joins the first items, and counts the others.
func shortList(items []string) string {
	text := strings.Join(items[:min(len(items), maxShown)], ", ")
	if len(items) > maxShown {
		text += fmt.Sprintf(" and %d more", len(items)-maxShown)
	}
	return text
}
