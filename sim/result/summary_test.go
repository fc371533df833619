package result_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/result"
)

func TestTheSummarySaysWhatHappened(t *testing.T) {
	one := func(v check.Verdict, name, message, schedule string) result.Check {
		return result.Check{Verdict: v, Name: name, Message: message, Schedule: schedule}
	}
	failed := one(check.Failed, "expect a < 5", "expectation failed: a is 7, expected < 5\nreproduced 10 of 10 times", "")
	forbidden := one(check.Failed, "never a > 0", "forbidden outcome is possible: a > 0, with a 1", "x y")
	bug := one(check.ExpectedFailure, "rejection_attribution", "a rejection was counted on another group: …", "x y")
	fails := one(check.ExpectedFailure, "fails a == 200", "a is 429, expected 200", "")
	const commas, merged = "names are joined and split on commas", "a search counts against the limit of another user or role, because "
	const splits = "the node splits a name at a comma"
	known := func(invariant, why string) result.Check {
		return result.Check{Verdict: check.ExpectedFailure, Name: invariant, KnownBugs: check.ListOf(why)}
	}
	errors := result.Searches{Sent: 50, Served: 9, Refused: 1, Failed: 40}
	race := func() *result.Exploration {
		return &result.Exploration{Schedules: 4000, Complete: true, Outcomes: []result.Outcome{{Schedules: 3998}, {Schedules: 2, Forbidden: true, Schedule: "x y"}}}
	}
	loads := map[string]result.Searches{"quiet": {Sent: 1200, Served: 1200}, "noisy": {Sent: 20, Served: 5, Refused: 15}}
	for _, row := range []struct {
		want   string
		r      result.Result
		checks []result.Check
	}{
		{"a is 7, expected < 5", result.Result{}, []result.Check{failed}},
		{"a is 7, expected < 5; 1 more check failed", result.Result{}, []result.Check{failed, failed}},
		{"p99 latency of a is 7s, expected < 5s", result.Result{}, []result.Check{one(check.Failed, "expect load.a.latency.p99 < 5s", "expectation failed: load.a.latency.p99 is 7s, expected < 5s", "")}},
		{"a user name leaves its node", result.Result{}, []result.Check{one(check.Failed, "principal_stays", "…", "")}},
		{"a throttled search is counted against the wrong group, in 2 of 4,000 schedules", result.Result{Exploration: race()}, []result.Check{bug, forbidden}},
		// The two forbidden schedules are not those in which the first check fails.
		{"a is 7, expected < 5; 1 more check failed", result.Result{Exploration: race()}, []result.Check{failed, forbidden}},
		{"expected failure: a throttled search is counted against the wrong group", result.Result{}, []result.Check{bug}},
		{"expected failure: a is 429, expected 200", result.Result{}, []result.Check{fails}},
		{"known bug reproduced: " + merged + splits, result.Result{}, []result.Check{known("buckets_distinct", commas), fails}},
		{
			"known bug reproduced: a search counts against the limit of another user or role, and a search runs without a permit, because " + splits,
			result.Result{}, []result.Check{known("permits_required", commas), known("buckets_distinct", commas)},
		},
		{
			"known bug reproduced: an earlier wording; also reproduced: " + merged + splits +
				"; expected failure: a throttled search is counted against the wrong group",
			result.Result{}, []result.Check{known("principal_stays", "an earlier wording"), known("buckets_distinct", commas), bug},
		},
		{"40 of 50 searches failed and 1 was throttled", result.Result{Searches: errors}, nil},
		{
			"40 of 50 searches from web failed and 1 was throttled; 15 of 20 searches from noisy were throttled",
			result.Result{Loads: map[string]result.Searches{"web": errors, "noisy": loads["noisy"]}}, nil,
		},
		{ // A step's search has failed.
			"1 of 1,221 searches failed and 15 were throttled",
			result.Result{Loads: loads, Searches: result.Searches{Sent: 1221, Served: 1205, Refused: 15, Failed: 1}}, nil,
		},
		{"15 of 20 searches from noisy were throttled, all 1,200 searches from quiet were served", result.Result{Loads: loads}, nil},
		{"1 of 3 searches failed", result.Result{Searches: result.Searches{Sent: 3, Failed: 1}}, nil},
		{"1 of 3 searches was throttled", result.Result{Searches: result.Searches{Sent: 3, Refused: 1}}, nil},
		{"all invariants and expectations hold", result.Result{}, nil},
	} {
		row.r.Add(row.checks...)
		require.Equal(t, row.want, row.r.Summary)
	}
}
