package page

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/result"
)

const swallowed = "a failed counter update swallows the 429"

func runWith(profile string, seed uint64, checks ...check.Result) *result.Result {
	r := &result.Result{File: "a.yaml", Profile: profile, Seed: seed}
	r.Add(result.Of(checks)...)
	return r
}

func rejectionKept(v check.Verdict, bugs ...string) check.Result {
	return check.Result{Name: "rejection_kept", Verdict: v, KnownBugs: check.ListOf(bugs...)}
}

func TestHeadlineStatesEachKindOfExpectedFailure(t *testing.T) {
	bug := rejectionKept(check.ExpectedFailure, swallowed)
	provoked := bug
	provoked.FastDetectionBugs = bug.KnownBugs
	fails := check.Result{Name: "fails a == 429", Verdict: check.ExpectedFailure, Message: "a is 200, expected 429"}
	breaks := check.Result{Name: "no_panic", Verdict: check.ExpectedFailure}
	failed := check.Result{Name: "expect b", Verdict: check.Failed}
	const admitted = "a search over the limit is admitted, because the node drops the 429 if it cannot count it"

	for _, row := range []struct {
		name               string
		checks             []check.Result
		lead, text, remark string
	}{
		{"a bug and its expectation", []check.Result{bug, fails}, "Passed, and reproduced a known bug", admitted + "$", ""},
		{"a provoked bug", []check.Result{provoked}, "Passed, and reproduced a known bug", admitted + "; wlmsim's fast failure detection may", ""},
		{"a bug and breaks", []check.Result{bug, breaks}, "Passed, and reproduced a known bug", admitted, "As the file expects, a node panics."},
		{"a bug and a failure", []check.Result{bug, failed}, "It also reproduced a known bug", admitted, ""},
		{"only fails", []check.Result{fails}, "Passed, with a failure that the file expects", "a is 200, expected 429", ""},
		{"only breaks", []check.Result{breaks}, "Passed, with a failure that the file expects", "a node panics", ""},
	} {
		t.Run(row.name, func(t *testing.T) {
			r := runWith("submitted", 0, row.checks...)
			r.Summary = "known bugs reproduced: the wording of an earlier release"
			h, ok := newHeadline(r)
			require.True(t, ok)
			require.Equal(t, row.lead, h.Lead)
			require.Len(t, h.Statements, 1)
			require.Regexp(t, "^"+row.text, h.Statements[0].Text)
			require.Equal(t, row.remark, h.Remark)
			require.NotContains(t, h.Summary, "earlier release")
		})
	}
}

func TestOverviewCountsResultsThatThePageOmits(t *testing.T) {
	var results []*result.Result
	for seed := range uint64(10) {
		results = append(results, runWith("submitted", seed, rejectionKept(check.Passed)))
	}
	overviewOfFirst := func() overview {
		o, err := newOverview(results, results[:1], map[*result.Result]int{results[0]: 1})
		require.NoError(t, err)
		return o
	}

	results[7].Searches, results[7].Summary = result.Searches{Sent: 2, Failed: 1}, "1 of 2 searches failed"
	require.Equal(t, "All 10 passed", overviewOfFirst().Title)
	require.Equal(t, []seedRow{{Places: []int{1}, Text: "10 runs; in seed 7, 1 of 2 searches failed"}}, overviewOfFirst().SeedRows)

	results[9] = runWith("submitted", 9, rejectionKept(check.ExpectedFailure, swallowed))
	require.Equal(t, "All 10 passed; 1 reproduced a known bug", overviewOfFirst().Title)
	require.Equal(t, []seedRow{{Places: []int{1}, Text: "10 runs, 1 with a known bug", KnownBug: true}}, overviewOfFirst().SeedRows)

	results[1] = runWith("submitted", 1, rejectionKept(check.Inconclusive))
	results[8] = runWith("submitted", 8, rejectionKept(check.Failed))
	require.Equal(t, "2 of 10 did not pass (1 failed, 1 inconclusive); 1 reproduced a known bug", overviewOfFirst().Title)
	important, _ := byImportance(results)
	require.Same(t, results[8], important[0])
}

func firstProfileTable(t *testing.T, results ...*result.Result) (table profileTable, omitted int) {
	t.Helper()
	all, err := profileTablesOf(results, nil)
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(all.Tables[0], &table))
	return table, all.Omitted
}

func TestProfileGetsATickOnlyIfTheInvariantHeld(t *testing.T) {
	for verdict, want := range map[check.Verdict]string{
		check.Passed:       "✓ not reproduced",
		check.NotChecked:   "– not checked",
		check.Inconclusive: "– not checked",
		check.Failed:       "! a search runs that should have been throttled, but this bug does not explain it",
	} {
		table, _ := firstProfileTable(t,
			runWith("submitted", 0, rejectionKept(check.ExpectedFailure, swallowed)), runWith("reviewed", 0, rejectionKept(verdict)))
		require.Equal(t, "! reproduced", table.Bugs[0].Cells[0].Text)
		require.Equal(t, want, table.Bugs[0].Cells[1].Text)
	}
}

func TestBugRowIsLeftOutOnlyIfItRepeatsAnEarlierRowBesideANewOne(t *testing.T) {
	const other = "another bug"
	stated := map[string]bool{}
	rowsOf := func(submitted, reviewed check.Result) []profileRow {
		return bugRows([]*result.Result{runWith("submitted", 0, submitted), runWith("reviewed", 0, reviewed)}, stated)
	}
	fixed := rejectionKept(check.Passed)

	first := rowsOf(rejectionKept(check.ExpectedFailure, swallowed), fixed)
	require.Len(t, first, 1)
	require.Equal(t, first, rowsOf(rejectionKept(check.ExpectedFailure, swallowed), fixed), "a file's only bug stays")

	both := rejectionKept(check.ExpectedFailure, swallowed, other)
	rows := rowsOf(both, fixed)
	require.Len(t, rows, 1)
	require.Contains(t, rows[0].Label, other)
	require.Len(t, rowsOf(both, both), 2, "the other profile has another result here")
}

func TestProfileTablesBeginWithTheWorstFileAndSeed(t *testing.T) {
	var results []*result.Result
	for file := range maxProfileTables + 2 {
		for seed := range uint64(3) {
			reviewed := runWith("reviewed", seed, rejectionKept(check.Passed))
			if file == maxProfileTables+1 && seed == 2 {
				reviewed = runWith("reviewed", seed, rejectionKept(check.Failed))
			}
			submitted := runWith("submitted", seed, rejectionKept(check.ExpectedFailure, swallowed))
			submitted.File, reviewed.File = fmt.Sprint(file), fmt.Sprint(file)
			results = append(results, submitted, reviewed)
		}
	}
	table, omitted := firstProfileTable(t, results...)
	require.Equal(t, fmt.Sprint(maxProfileTables+1), table.File)
	require.Equal(t, "seed 2", table.Detail)
	require.Equal(t, 2, omitted)
}

func TestStepsOfProfilesAreAlignedByActionAndRepetition(t *testing.T) {
	step := func(at float64, action string, results ...string) result.StepRow {
		return result.StepRow{At: &at, Action: action, Results: results}
	}
	rows := alignedSteps([]*result.Result{
		{StepRows: []result.StepRow{step(1, "search", "200"), step(3, "search", "200")}},
		{StepRows: []result.StepRow{step(1, "search", "200"), step(2, "lag", "no counters"), step(3.5, "search", "429")}},
	})
	require.Equal(t, []profileRow{
		{At: "1\u00a0s", Label: "search", Cells: []profileCell{{Text: "200"}}, start: 1},
		{At: "2\u00a0s", Label: "lag", Cells: []profileCell{{Text: "–"}, {Text: "no counters"}}, start: 2},
		{At: "3\u00a0s or 3.5\u00a0s", Label: "search", Cells: []profileCell{{Text: "200"}, {Text: "429"}}, start: 3},
	}, rows)
}

func TestSizePagePoolsSearchesAndShowsRejections(t *testing.T) {
	runs := []result.Searches{{Sent: 1, Served: 1}, {Sent: 9, Served: 1, Refused: 3, Failed: 5, Rejected: 5}}
	f := newSizeFigures(&result.Sizing{Names: []string{"web"}, Lines: []result.Line{{Loads: map[string][]result.Searches{"web": runs}}}})
	require.Equal(t, percentage{0.3, "30% ±24"}, f.Lines[0].Throttled, "the mean of the two shares would be 17%")
	require.Equal(t, "web rejected", f.Further[0])
	require.Equal(t, "50%", f.Lines[0].Further[0])
}
