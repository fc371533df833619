package triage

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// Key is a value of the scenario that the seed chooses: a time from a range, or one of several nodes. It has the
// value that each run drew.
type Key struct {
	Name  string          // the key's path, as --set takes it
	Range *scenario.Range // nil for a choice of nodes
	Draws []Draw          // one per run
}

// Draw is the value that one run drew for a key.
type Draw struct {
	Text string
	Time scenario.Duration // 0 for a node
	// InEntry is true if the run had the problem in question, and so is one of the [Entry.Runs].
	InEntry bool
	// Decided is true if the run got far enough to show whether the entry's check holds.
	Decided bool
	// Tried is true if the run really tested the drawn value: Decided is true, and the fault whose time or node was
	// drawn had an effect in the run.
	Tried bool
}

// Keys returns each [Key] of the scenario, in the order of the file. runs must have all runs of the entry's variant
// (see [ByVariant]), including those that passed.
func (e *Entry) Keys(runs []*result.Result) []*Key {
	inEntry := map[*result.Result]bool{}
	for _, r := range e.Runs {
		inEntry[r] = true
	}
	isUndecided := func(c result.Check) bool { return idOf(&c) == idOf(&e.Check) && !isDecided(&c) }
	return keysOf(runs, inEntry, func(r *result.Result) bool {
		return inEntry[r] || (reachedEnd(r) && !slices.ContainsFunc(r.Checks, isUndecided))
	})
}

// Coverage returns each [Key] of a scenario whose runs found no failure, so that a report can show which times and
// nodes they have tried. It returns nil if a run failed, or if none passed.
func Coverage(runs []*result.Result) []*Key {
	if slices.ContainsFunc(runs, func(r *result.Result) bool { return r.Verdict == check.Failed }) {
		return nil
	}
	passed := func(r *result.Result) bool { return r.Verdict == check.Passed }
	if !slices.ContainsFunc(runs, passed) {
		return nil
	}
	return keysOf(runs, nil, func(r *result.Result) bool { return passed(r) && !skippedAllExpectations(r) })
}

// skippedAllExpectations reports whether a run has expectations, and all of them were not checked or inconclusive.
func skippedAllExpectations(r *result.Result) bool {
	own := slices.DeleteFunc(slices.Clone(r.Checks), func(c result.Check) bool { return !c.FromScenario() })
	return len(own) > 0 && !slices.ContainsFunc(own, func(c result.Check) bool { return isDecided(&c) })
}

func keysOf(runs []*result.Result, inEntry map[*result.Result]bool, decided func(*result.Result) bool) (keys []*Key) {
	byName := map[string]*Key{}
	for _, r := range runs {
		for _, assignment := range r.Drawn {
			name, text, _ := strings.Cut(assignment, "=")
			k := byName[name]
			if k == nil {
				k = &Key{Name: name}
				byName[name] = k
				keys = append(keys, k)
			}
			d := Draw{Text: text, InEntry: inEntry[r], Decided: decided(r)}
			d.Tried = d.Decided && !hadNoEffect(r, name)
			isTime := strings.HasSuffix(name, ".at") || strings.HasSuffix(name, ".for")
			if isTime && d.Time.UnmarshalText([]byte(text)) == nil {
				// If a worker process died, its result has the drawn times but not their ranges. The time then
				// stands in for its range.
				k.include(cmp.Or(r.DrawnFrom[name], scenario.Range{Min: d.Time, Max: d.Time}))
			}
			k.Draws = append(k.Draws, d)
		}
	}
	return keys
}

// include widens the key's range. The results of merged campaigns can have different ranges for the same key.
func (k *Key) include(r scenario.Range) {
	if k.Range != nil {
		r = scenario.Range{Min: min(r.Min, k.Range.Min), Max: max(r.Max, k.Range.Max)}
	}
	k.Range = &r
}

func hadNoEffect(r *result.Result, key string) bool {
	return slices.ContainsFunc(r.Notes, func(note result.Warning) bool {
		step, ok := scenario.NoEffectOf(note.Subject)
		return ok && strings.HasPrefix(key, step+".")
	})
}

// Describe says which values the runs of the entry drew. For example, "7 of 9 in 2.004s..2.031s" means that nine
// runs tried a time in that span, and seven of them are in the entry. It returns "" for a time range in which
// [Key.Window] finds no span that is too narrow to be chance.
func (k *Key) Describe() string {
	w, hasWindow := k.Window()
	withoutEffect := k.count(func(d Draw) bool { return d.InEntry && !d.Tried })
	var text string
	switch {
	case k.Range == nil:
		text = k.countByNode()
	case !hasWindow:
		return ""
	case w.InEntry == 0:
		return fmt.Sprintf("%d in %v..%v, where this fault had no effect", withoutEffect, w.Min, w.Max)
	default:
		text = fmt.Sprintf("%d of %d in %v..%v", w.InEntry, w.Tried, w.Min, w.Max)
	}
	if withoutEffect > 0 {
		text += fmt.Sprintf("; %d more where this fault had no effect", withoutEffect)
	}
	return text
}

// DescribeCoverage says which times or nodes the runs have tried for the key. The key must come from [Coverage].
func (k *Key) DescribeCoverage() string {
	if k.Range == nil {
		return k.countByNode()
	}
	times := []scenario.Duration{k.Range.Min, k.Range.Max}
	for _, d := range k.Draws {
		if d.Tried {
			times = append(times, d.Time)
		}
	}
	tried := len(times) - 2
	if tried == 0 {
		return fmt.Sprintf("nothing in %v..%v was tried", k.Range.Min, k.Range.Max)
	}
	slices.Sort(times)
	gap := widestGap(times)
	return fmt.Sprintf("0 of %d in %v..%v; the widest untried gap is %v, from %v to %v",
		tried, k.Range.Min, k.Range.Max, gap.Max-gap.Min, gap.Min, gap.Max)
}

func (k *Key) count(matches func(Draw) bool) (n int) {
	for _, d := range k.Draws {
		if matches(d) {
			n++
		}
	}
	return n
}

// countByNode returns a text such as "d1 0 of 35, leader 7 of 31, m1 not tried".
func (k *Key) countByNode() string {
	type tally struct{ inEntry, tried int }
	byNode := map[string]tally{}
	for _, d := range k.Draws {
		t := byNode[d.Text]
		if d.Tried {
			t.tried++
		}
		if d.Tried && d.InEntry {
			t.inEntry++
		}
		byNode[d.Text] = t
	}
	var counts []string
	for _, node := range slices.Sorted(maps.Keys(byNode)) {
		if t := byNode[node]; t.tried == 0 {
			counts = append(counts, node+" not tried")
		} else {
			counts = append(counts, fmt.Sprintf("%s %d of %d", node, t.inEntry, t.tried))
		}
	}
	return strings.Join(counts, ", ")
}

// widestGap returns the first pair of neighbours among sorted times that lie furthest apart.
func widestGap(times []scenario.Duration) scenario.Range {
	var gaps []scenario.Range
	for i := 1; i < len(times); i++ {
		gaps = append(gaps, scenario.Range{Min: times[i-1], Max: times[i]})
	}
	return slices.MaxFunc(gaps, func(a, b scenario.Range) int { return cmp.Compare(a.Max-a.Min, b.Max-b.Min) })
}
