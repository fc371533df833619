package page

import (
	"cmp"
	"encoding/json"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/report/triage"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/wlm"
)

// These bounds keep the tables that compare profiles short, so that a reader need not scroll far to the list of
// results below them.
const (
	maxProfileTables = 8
	maxProfileBytes  = maxBytes / 50
	maxStepsAlone    = 24 // steps in the table, if only one file ran under several profiles
	maxStepsAmong    = 6  // steps in each table otherwise
	maxPrelude       = 2  // equal steps that a shortened table shows before its first difference
)

// describeProfiles says which code the profiles of the results imitate, except for versions of OpenSearch. A reader
// who has only the page would otherwise take "reviewed: not reproduced" for a review that failed to reproduce a bug.
func describeProfiles(results []*result.Result) string {
	var sentences []string
	for _, p := range slices.Backward(wlm.Profiles()) { // The table has the oldest code last.
		isUsed := slices.ContainsFunc(results, func(r *result.Result) bool { return r.Profile == p.Name })
		if isUsed && !p.IsOpenSearch() {
			sentences = append(sentences, p.About)
		}
	}
	return strings.Join(sentences, " ")
}

// profileTables shows the files that ran under several profiles, as profiles.js reads them.
type profileTables struct {
	Tables  []json.RawMessage `json:"tables,omitempty"`
	Omitted int               `json:"omitted,omitempty"` // the number of tables that did not fit
}

// profileTable compares the runs of one file, with a column for each profile. A profile that has a bug thus
// appears next to the profile that fixes it.
type profileTable struct {
	File    string          `json:"file"`
	Detail  string          `json:"detail,omitempty"` // the compared values, and the seed if there are several
	Columns []profileColumn `json:"columns"`
	Bugs    []profileRow    `json:"bugs,omitempty"`
	// Rows has the steps. A file without step rows has the summaries of its results instead.
	Rows   []profileRow `json:"rows,omitempty"`
	Footer string       `json:"footer,omitempty"`
}

type profileColumn struct {
	Profile string        `json:"profile"`
	Verdict check.Verdict `json:"verdict"`
	Place   int           `json:"place"` // 0 if the result did not fit into the page
}

type profileRow struct {
	At    string        `json:"at,omitempty"`
	Label string        `json:"label"`
	Cells []profileCell `json:"cells"` // one for each column, unless [profileRow.merged] has combined equal cells

	start     float64 // in seconds; infinite for a step that never started
	beginsLag bool
}

type profileCell struct {
	Text string `json:"text"`
	Bad  bool   `json:"bad,omitempty"`
}

func (r profileRow) differs() bool { return len(r.Cells) > 1 }

// profileTablesOf returns a table for each file that ran under several profiles. If there are several such files,
// it leaves out those whose runs all passed and do not differ. Tables with a failure come first; see [interest]
// for the order.
func profileTablesOf(results []*result.Result, places map[*result.Result]int) (profileTables, error) {
	sets := profileSets(results)
	alone := len(sets) == 1
	sets = slices.DeleteFunc(sets, func(s profileSet) bool { return !alone && s.rank == nothingDiffers })
	slices.SortStableFunc(sets, func(a, b profileSet) int { return cmp.Compare(a.rank, b.rank) })

	var tables []profileTable
	stated := map[string]bool{}
	for _, s := range sets[:min(len(sets), maxProfileTables)] {
		tables = append(tables, s.table(places, stated, alone))
	}
	texts, err := fittingJSON(tables, maxProfileBytes)
	return profileTables{texts, len(sets) - len(texts)}, err
}

// profileSet has the results that differ only in their profiles.
type profileSet struct {
	runs       []*result.Result
	rank       interest
	amongSeeds bool // true if the file also ran with other seeds
}

// interest says why a reader would look at a [profileSet]. The most urgent reason is the lowest.
type interest int

const (
	someFailed interest = iota
	someInconclusive
	bugsDiffer
	stepsDiffer
	nothingDiffers
)

// profileSets returns a set for each file and choice of compared values that ran under several profiles. If a file
// ran with several seeds, it takes the seed with the most urgent [interest], or the first of several such seeds.
func profileSets(results []*result.Result) (sets []profileSet) {
	type key struct {
		variant string
		seed    uint64
	}
	var keys []key
	runsOf := map[key][]*result.Result{}
	for _, r := range results {
		k := key{fmt.Sprintf("%q %q %t", path.Clean(r.File), r.Compared, r.Exploration != nil), r.Seed}
		if runsOf[k] == nil {
			keys = append(keys, k)
		}
		isRepeated := slices.ContainsFunc(runsOf[k], func(other *result.Result) bool { return other.Profile == r.Profile })
		if !isRepeated {
			runsOf[k] = append(runsOf[k], r)
		}
	}

	indexes := map[string]int{}
	for _, k := range keys {
		runs := slices.DeleteFunc(runsOf[k], triage.IsOnlyStopped)
		if len(runs) < 2 {
			continue
		}
		s := profileSet{runs: runs, rank: interestIn(runs)}
		i, isKnown := indexes[k.variant]
		if !isKnown {
			indexes[k.variant] = len(sets)
			sets = append(sets, s)
			continue
		}
		if s.rank < sets[i].rank {
			sets[i] = s
		}
		sets[i].amongSeeds = true
	}
	return sets
}

func interestIn(runs []*result.Result) interest {
	has := func(v check.Verdict) bool {
		return slices.ContainsFunc(runs, func(r *result.Result) bool { return r.Verdict == v })
	}
	otherBugs := func(r *result.Result) bool {
		return !slices.EqualFunc(r.KnownBugs(), runs[0].KnownBugs(), func(a, b result.KnownBug) bool { return a.Why == b.Why })
	}
	switch {
	case has(check.Failed):
		return someFailed
	case has(check.Inconclusive):
		return someInconclusive
	case slices.ContainsFunc(runs, otherBugs):
		return bugsDiffer
	case slices.ContainsFunc(alignedSteps(runs), profileRow.differs):
		return stepsDiffer
	}
	return nothingDiffers
}

// table returns the table for a set. stated has the rows of known bugs that earlier tables have shown, and table adds
// this set's rows to it. alone is true if the page has no other set.
func (s profileSet) table(places map[*result.Result]int, stated map[string]bool, alone bool) profileTable {
	first := s.runs[0]
	details := slices.Clone(first.Compared)
	if s.amongSeeds {
		details = append(details, fmt.Sprintf("seed %d", first.Seed))
	}
	t := profileTable{File: first.File, Detail: strings.Join(details, ", "), Bugs: bugRows(s.runs, stated)}
	for _, r := range s.runs {
		t.Columns = append(t.Columns, profileColumn{r.Profile, r.Verdict, places[r]})
	}

	steps := alignedSteps(s.runs)
	if steps == nil || s.rank <= someInconclusive {
		t.Rows = summaryRows(s.runs)
	}
	shown, footer := shownSteps(steps, alone, s.describeSameSteps())
	t.Rows, t.Footer = append(t.Rows, shown...), footer
	return t
}

// describeSameSteps returns the footer for a table whose steps have equal rows. A row omits the text of a 429.
func (s profileSet) describeSameSteps() string {
	isThrottled := func(r *result.Result) bool { return r.Searches.Throttled() > 0 }
	hasOtherText := func(r *result.Result) bool {
		return r.NodeSwitches().RejectionText != s.runs[0].NodeSwitches().RejectionText
	}
	if slices.ContainsFunc(s.runs, isThrottled) && slices.ContainsFunc(s.runs, hasOtherText) {
		return "Every step has the same status, but the texts of the 429s differ. Click a profile to see its messages."
	}
	return "Every step has the same result. Click a profile to see its messages."
}

// bugRows returns a row for each known bug that any of the runs has reproduced. stated has the rows that earlier
// tables have shown. If the runs have a new row, bugRows leaves out those that would only repeat an earlier one, with
// the same result under each profile. A reader would count such a row as another bug.
func bugRows(runs []*result.Result, stated map[string]bool) []profileRow {
	var all result.Result
	var profiles []string
	for _, r := range runs {
		profiles = append(profiles, r.Profile)
		all.Checks = append(all.Checks, r.Checks...)
	}
	var fresh, repeated []profileRow
	for _, bug := range all.KnownBugs() {
		row := profileRow{Label: bug.Sentence}
		for _, r := range runs {
			row.Cells = append(row.Cells, bugCell(bug, r))
		}
		key := fmt.Sprint(bug.Why, profiles, row)
		if stated[key] {
			repeated = append(repeated, row)
		} else {
			fresh = append(fresh, row)
		}
		stated[key] = true
	}
	if fresh == nil {
		return repeated
	}
	return fresh
}

// bugCell says whether a run has reproduced a bug. The cell has a check mark only if the invariants that would
// reveal the bug were checked, and passed.
func bugCell(bug result.KnownBug, r *result.Result) profileCell {
	for _, own := range r.KnownBugs() {
		if own.Why == bug.Why && own.Provoked {
			return profileCell{"! reproduced" + switchSuffix(own, r) + "; " + triage.ProvokedCaveat, true}
		}
		if own.Why == bug.Why {
			return profileCell{"! reproduced" + switchSuffix(own, r), true}
		}
	}

	worst, found := result.Check{}, false
	for _, c := range r.Checks {
		if slices.Contains(bug.Invariants, c.Name) && (!found || check.Worse(c.Verdict, worst.Verdict)) {
			worst, found = c, true
		}
	}
	switch {
	case worst.Verdict == check.Passed:
		return profileCell{Text: "✓ not reproduced"}
	case worst.Idle:
		return profileCell{Text: "not reproduced: " + worst.Message}
	case worst.Verdict == check.Failed || worst.Verdict == check.ExpectedFailure:
		return profileCell{"! " + worst.Violation() + ", but this bug does not explain it", true}
	}
	return profileCell{Text: "– not checked"}
}

// summaryRows returns a row with each run's summary. A table has it if the runs have no step rows, or did not all
// pass. For a run that passed, the summary is computed again without the checks, so that it says how the searches
// ended. The known bugs already have their own rows.
func summaryRows(runs []*result.Result) []profileRow {
	row := profileRow{Label: "result"}
	for _, r := range runs {
		summary := r.Summary
		if r.Verdict == check.Passed {
			current := result.Result{Searches: r.Searches, Loads: r.Loads, Seed: r.Seed, Migrated: r.Migrated}
			if r.Exploration != nil {
				current.Exploration = new(*r.Exploration) // Copy it, since Add modifies it.
			}
			current.Add()
			summary = current.Summary
		}
		row.Cells = append(row.Cells, profileCell{summary, r.Verdict != check.Passed})
	}
	return []profileRow{row.merged()}
}
