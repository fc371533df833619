package page

import (
	"fmt"
	"slices"

	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/report/triage"
	"github.com/wlmsim/wlmsim/sim/result"
)

// overview has the sentences and figures that head a page, as page.js, list.js, profiles.js and size.js read them.
// Its counts cover all results, even if the page has room for only some of them.
type overview struct {
	Title         string               `json:"title"` // the headline of the list
	AboutProfiles string               `json:"about_profiles,omitempty"`
	SeedRows      []seedRow            `json:"seed_rows,omitempty"`
	Profiles      profileTables        `json:"profiles"`
	Headlines     headlines            `json:"headlines"`
	Sizes         map[int]*sizeFigures `json:"sizes"`
}

func newOverview(results, listed []*result.Result, places map[*result.Result]int) (overview, error) {
	heads, err := headlinesOf(listed)
	if err != nil {
		return overview{}, err
	}
	profiles, err := profileTablesOf(results, places)
	if err != nil {
		return overview{}, err
	}
	return overview{listTitle(results), describeProfiles(results), seedRows(results, places), profiles, heads, sizesOf(listed)}, nil
}

// listTitle counts the verdicts, and then the known bugs. It does not count a result that is inconclusive only
// because its run was stopped.
func listTitle(results []*result.Result) string {
	counted := triage.Counted(results)
	failed := countOf(results, func(r *result.Result) bool { return r.Verdict == check.Failed })
	notPassed := countOf(results, func(r *result.Result) bool { return r.Verdict != check.Passed && !triage.IsOnlyStopped(r) })

	var title string
	switch {
	case counted == 0 && len(results) > 0:
		return "The campaign was stopped before anything had finished"
	case notPassed > 0:
		title = fmt.Sprintf("%s of %s did not pass", english.Thousands(notPassed), english.Thousands(counted))
	case counted < len(results):
		title = english.Thousands(counted) + " passed"
	default:
		title = "All " + english.Thousands(counted) + " passed"
	}

	if failed < notPassed {
		title += fmt.Sprintf(" (%s failed, %s inconclusive)", english.Thousands(failed), english.Thousands(notPassed-failed))
	}
	if n := countOf(results, hasKnownBug); n > 0 {
		title += "; " + english.Thousands(n) + " reproduced a known bug"
	}
	if counted < len(results) {
		title += "; the campaign was stopped"
	}
	return title
}

// seedRow is a row in the list of results that sums up several runs which differ only in their seeds.
type seedRow struct {
	Places   []int  `json:"places"` // positions, from 1, of those of its results that fit into the page
	Text     string `json:"text"`
	Warned   int    `json:"warned,omitempty"` // the number of runs with warnings
	KnownBug bool   `json:"known_bug,omitempty"`
	BySwitch bool   `json:"by_switch,omitempty"` // true if a switch has turned on a known bug in one of the runs
}

// seedRows groups the seeds that have the same verdict. Runs that passed with warnings get a row of their own.
func seedRows(results []*result.Result, places map[*result.Result]int) (rows []seedRow) {
	type kind struct {
		verdict check.Verdict
		isClean bool
	}
	for _, variant := range triage.ByVariant(results) {
		var kinds []kind
		runsOf := map[kind][]*result.Result{}
		for _, r := range slices.DeleteFunc(variant, triage.StandsAlone) {
			k := kind{r.Verdict, r.Verdict == check.Passed && len(r.Warnings) == 0}
			if runsOf[k] == nil {
				kinds = append(kinds, k)
			}
			runsOf[k] = append(runsOf[k], r)
		}
		for _, k := range kinds {
			if row := newSeedRow(runsOf[k], places); len(runsOf[k]) > 1 && row.Places != nil {
				rows = append(rows, row)
			}
		}
	}
	return rows
}

func newSeedRow(runs []*result.Result, places map[*result.Result]int) seedRow {
	row := seedRow{Text: english.Thousands(len(runs)) + " runs"}
	for _, r := range runs {
		if places[r] > 0 {
			row.Places = append(row.Places, places[r])
		}
	}
	row.Warned = countOf(runs, func(r *result.Result) bool { return len(r.Warnings) > 0 })

	withBug := countOf(runs, hasKnownBug)
	withOther := countOf(runs, func(r *result.Result) bool { return !hasKnownBug(r) && otherExpectedFailures(r.Checks) != nil })
	row.KnownBug, row.BySwitch = withBug > 0, slices.ContainsFunc(runs, hasBugOfSwitch)
	switch {
	case runs[0].Verdict != check.Passed:
		row.Text += ", each in one or more entries above"
	case withBug+withOther == 0:
		// The seeds can differ in how many searches they served, so the row quotes the summary of the worst seed.
		worst := slices.MaxFunc(runs, func(a, b *result.Result) int { return slices.Compare(losses(a), losses(b)) })
		row.Text += fmt.Sprintf("; in seed %d, %s", worst.Seed, worst.Summary)
	default:
		if withBug > 0 {
			row.Text += ", " + english.Thousands(withBug) + " with a known bug"
		}
		if withOther > 0 {
			row.Text += ", " + english.Thousands(withOther) + " with a failure that the file expects"
		}
	}
	return row
}

// losses counts a run's searches that were not served in full, with one count per outcome. The worst outcome comes
// first, so comparing two such lists finds the worse run.
func losses(r *result.Result) []int {
	s := &r.Searches
	return []int{s.Errors(), s.Rejected, s.Throttled(), s.GaveUp, s.Partial, s.TimedOut}
}

func hasKnownBug(r *result.Result) bool { return r.KnownBugs() != nil }

func countOf(results []*result.Result, matches func(*result.Result) bool) (n int) {
	for _, r := range results {
		if matches(r) {
			n++
		}
	}
	return n
}
