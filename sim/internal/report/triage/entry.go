package triage

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// MaxSeeds is how many seeds an [Entry] names. If a variant (see [ByVariant]) has more runs than this, a report
// that is not verbose lists only those of them for which [StandsAlone] is true.
const MaxSeeds = 10

// Entry is one distinct problem, with all runs that had it. The problem is a check that did not pass, or a known
// bug. An entry with the verdict [check.NotChecked] instead reports a fault that took effect in no run, or an
// expectation that no run checked.
type Entry struct {
	Check result.Check     // the first run's check
	Bug   string           // the [check.KnownBug.Why] of a known bug, or ""
	Runs  []*result.Result // at least one
	// Bugs has the entries of the known bugs that occurred in exactly the same runs as this entry's failure. [Of]
	// does not return those entries separately, because a report would then repeat the same seeds, drawn values and
	// replay command.
	Bugs []*Entry

	valuesDiffer bool // true if a later run's check found other values than the first run's
	sharesCheck  bool // true if another entry has the same check with another symptom
}

// add counts a run once, even if several of its checks belong to the entry.
func (e *Entry) add(r *result.Result) {
	if len(e.Runs) == 0 || e.Runs[len(e.Runs)-1] != r {
		e.Runs = append(e.Runs, r)
	}
}

// Message returns the message of the first run's check. If other runs found other values, it adds the first run's
// seed. If the report lists that run by itself (see [StandsAlone]), only the first line is returned, so that stack
// traces are not printed twice.
func (e *Entry) Message() string {
	text, rest, hasMore := strings.Cut(e.Check.Message, "\n")
	if e.valuesDiffer {
		text += fmt.Sprintf(" (in seed %d; the values vary)", e.Runs[0].Seed)
	}
	switch {
	case !hasMore:
		return text
	case StandsAlone(e.Runs[0]):
		return text + " ..."
	}
	return text + "\n" + rest
}

// Label returns the entry's symptom, as in " (status 503)", if another entry has the same check with another
// symptom. Otherwise it returns "".
func (e *Entry) Label() string {
	if !e.sharesCheck || e.Check.Symptom == "" {
		return ""
	}
	return " (" + e.Check.Symptom + ")"
}

// identity decides whether two runs had the same problem, and so belong to the same [Entry]. It leaves out the
// check's message, whose values vary with the seed.
type identity struct {
	bug                    string
	provoked               bool
	verdict                check.Verdict
	line                   int
	name, summary, symptom string
}

func (e *Entry) identity() identity {
	if e.Bug != "" { // Leave the check out of a known bug's identity, because one bug can break several invariants.
		return identity{bug: e.Bug, provoked: isProvoked(&e.Check, e.Bug)}
	}
	c := &e.Check
	if c.Name == ProcessCheck { // Leave out its summary, which can say how far the run got.
		return identity{verdict: c.Verdict, name: c.Name, symptom: c.Symptom}
	}
	return identity{verdict: c.Verdict, line: c.Line, name: c.Name, summary: c.Summary, symptom: c.Symptom}
}

// Of returns the entries of the runs of one variant (see [ByVariant]), the worst verdict first. A run can be in
// several entries.
func Of(runs []*result.Result) (all []*Entry) {
	known := map[identity]*Entry{}
	for _, r := range runs {
		for _, e := range ofRun(r) {
			first := known[e.identity()]
			if first == nil {
				known[e.identity()] = e
				all = append(all, e)
			} else {
				first.add(r)
				first.valuesDiffer = first.valuesDiffer || showOtherValues(&e.Check, &first.Check)
			}
		}
	}
	for _, e := range all {
		e.sharesCheck = slices.ContainsFunc(all, func(other *Entry) bool {
			return idOf(&other.Check) == idOf(&e.Check) && other.Check.Symptom != e.Check.Symptom
		})
	}
	slices.SortStableFunc(all, func(a, b *Entry) int { return CompareVerdicts(a.Check.Verdict, b.Check.Verdict) })
	return slices.Concat(withBugsInFailures(all), untriedEntries(runs, all))
}

// showOtherValues reports whether the messages of two checks show different values. Comparing Found is not enough,
// because it also has the values of the conditions that hold, which no message shows.
func showOtherValues(a, b *result.Check) bool {
	lineA, _, _ := strings.Cut(a.Message, "\n")
	lineB, _, _ := strings.Cut(b.Message, "\n")
	return a.Found != b.Found && lineA != lineB
}

// withBugsInFailures moves each entry of a known bug into the [Entry.Bugs] of the first failure that has exactly
// the same runs, if there is one. It returns the remaining entries.
func withBugsInFailures(all []*Entry) (rest []*Entry) {
	for _, e := range all {
		i := slices.IndexFunc(all, func(failure *Entry) bool {
			return e.Bug != "" && failure.Check.Verdict == check.Failed && slices.Equal(failure.Runs, e.Runs)
		})
		if i < 0 {
			rest = append(rest, e)
		} else {
			all[i].Bugs = append(all[i].Bugs, e)
		}
	}
	return rest
}

// CompareVerdicts sorts the worst verdict first.
func CompareVerdicts(a, b check.Verdict) int {
	order := []check.Verdict{check.Failed, check.Inconclusive, check.ExpectedFailure, check.NotChecked, check.Passed}
	return cmp.Compare(slices.Index(order, a), slices.Index(order, b))
}

func ofRun(r *result.Result) (all []*Entry) {
	interrupted := wasInterrupted(r)
	for _, c := range r.Checks {
		if !check.Worse(c.Verdict, check.NotChecked) || (interrupted && c.Verdict != check.Failed) {
			continue
		}
		bugs := c.KnownBugs.Items()
		if c.Verdict != check.ExpectedFailure || bugs == nil {
			bugs = []string{""}
		}
		for _, bug := range bugs {
			all = append(all, &Entry{Check: c, Bug: bug, Runs: []*result.Result{r}})
		}
	}
	return all
}

// StandsAlone reports whether a report must list a result by itself, and not only as one of the runs of an [Entry].
// That is so for an exploration, for a stopped run, and if anything but an invariant, a step or an expectation went
// wrong. For example, two panics have the same check, and so would share an entry, but need not have the same
// cause.
func StandsAlone(r *result.Result) bool {
	if r.Incomplete || r.Exploration != nil {
		return true
	}
	explained := r.Verdict == check.Passed
	for _, c := range r.Checks {
		// Count a check that has passed with a message as notable too. The check of --twice does that if the two
		// runs differ in a normal build.
		isNotable := check.Worse(c.Verdict, check.NotChecked) || (c.Verdict == check.Passed && c.Message != "")
		if isNotable && !c.FromScenario() && !isInvariant(c.Name) {
			return true
		}
		explained = explained || c.Verdict == r.Verdict
	}
	return !explained
}

func isInvariant(name string) bool {
	return slices.ContainsFunc(scenario.Invariants(), func(m scenario.Meaning) bool { return string(m.Invariant) == name })
}

// variant is what the runs of one scenario with several seeds have in common: the file, the profile and the
// compared --set values.
type variant struct {
	file, profile, compared string
	// explored tells a file's exploration from its runs. A file with "version: 1" can have both steps and an
	// explore block.
	explored bool
}

func variantOf(r *result.Result) variant {
	return variant{path.Clean(r.File), r.Profile, fmt.Sprintf("%q", r.Compared), r.Exploration != nil}
}

// ByVariant groups results by file, profile and compared --set values, in the order of their first results. Each
// group is called a variant. A file's explorations and its runs are different variants.
func ByVariant(results []*result.Result) (groups [][]*result.Result) {
	places := map[variant]int{}
	for _, r := range results {
		v := variantOf(r)
		if _, known := places[v]; !known {
			places[v] = len(groups)
			groups = append(groups, nil)
		}
		groups[places[v]] = append(groups[places[v]], r)
	}
	return groups
}

// SameVariant returns the results that belong to the same variant (see [ByVariant]) as its second argument.
func SameVariant(results []*result.Result, one *result.Result) []*result.Result {
	return slices.DeleteFunc(slices.Clone(results), func(r *result.Result) bool { return variantOf(r) != variantOf(one) })
}

// HasSeveralSeeds reports whether the results of a variant are several runs, and not a single run or explorations.
// Only then does a report sum them up as entries.
func HasSeveralSeeds(runs []*result.Result) bool { return len(runs) > 1 && runs[0].Exploration == nil }
