package page

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/result"
)

func TestLatencyIsChartedOnlyIfTheServedSearchesOfItsLoadCanShowIt(t *testing.T) {
	latency := &result.LatencyMS{P50: 1, Max: 9}
	served := result.Searches{Sent: 1, Served: 1, Latency: latency}
	throttled := result.Searches{Sent: 2, Served: 1, Refused: 1, Latency: latency}
	for _, row := range []struct {
		expression string
		few        result.Searches
		loads      []string
		want       []string
	}{
		{`load["few"].from(duration("1s")).latency.max`, throttled, []string{"few", "most"}, []string{"max of few"}},
		{"load.few.latency_all.p50", throttled, []string{"few", "most"}, nil},
		{"load.few.latency_all.median", served, []string{"few", "most"}, []string{"p50 of few"}},
		{"load.most.sent > 0 and let l = load.few; l.latency.p50", served, []string{"few", "most"}, nil},
		{"let l = load.few; l.latency.p50", served, []string{"few"}, []string{"p50 of few"}},
	} {
		t.Run(row.expression, func(t *testing.T) {
			r := runWith("3.10", 0, check.Result{Name: "expect " + row.expression + " < 1ms", Verdict: check.Failed})
			r.Loads = map[string]result.Searches{"few": row.few, "most": served}
			for _, name := range row.loads {
				series := &result.LoadSeries{Interval: 1, Points: []result.Searches{r.Loads[name]}}
				r.LoadDetails = append(r.LoadDetails, result.LoadDetail{Name: name, Series: series})
			}
			var labels []string
			if chart := latencyChartOf(r); chart != nil {
				for _, line := range chart.Lines {
					labels = append(labels, line.Label)
				}
			}
			require.Equal(t, row.want, labels)
		})
	}
}

func TestEntriesWithOneTitleNameOnlyWhatTellsThemApart(t *testing.T) {
	failure := func(name string, line int) check.Result {
		return check.Result{Name: name, Verdict: check.Failed, Line: line}
	}
	var runs []*result.Result
	for seed := range uint64(2) {
		runs = append(runs,
			runWith("3.10", seed, failure("expect a", 1), failure("expect a", 2), failure("expect b", 3), failure("expect c", 4)),
			runWith("reviewed", seed, failure("expect b", 3)))
	}
	var titles []string
	for _, e := range entriesOf(runs, nil) {
		titles = append(titles, e.Title+"; "+e.Distinction)
	}
	require.Equal(t, []string{
		"expect a; line 1", "expect a; line 2", "expect b; profile 3.10", "expect c; ", "expect b; profile reviewed",
	}, titles)
}

func TestSizingSaysWhetherItsAnswerIsForALog(t *testing.T) {
	require.Equal(t, "(as logged)", remarkOnBest(&result.Sizing{Kind: "range", FromLog: new(true)}))
	require.Equal(t, "(as assumed)", remarkOnBest(&result.Sizing{Kind: "range", FromLog: new(false)}))
}

func TestEntryOfUnfinishedRunsHasTheirReasonIfAllShareIt(t *testing.T) {
	titleOf := func(summaries ...string) string {
		var runs []*result.Result
		for seed, summary := range summaries {
			runs = append(runs, runWith("3.10", uint64(seed), check.Result{Name: "process", Verdict: check.Inconclusive, Summary: summary}))
		}
		entries := entriesOf(runs, nil)
		require.Len(t, entries, 1)
		return entries[0].Title
	}
	require.Equal(t, "the cluster did not start", titleOf("the cluster did not start", "the cluster did not start"))
	require.Equal(t, "the run did not finish", titleOf("timeout with 1s simulated", "timeout with 2s simulated"))
	require.Equal(t, "the run did not finish", titleOf("", ""))
}

func TestRemoteClusterHasThe429sOfItsOwnGroups(t *testing.T) {
	r := &result.Result{
		Remotes: []result.Remote{{Alias: "far"}, {Alias: "near"}},
		Groups:  map[string]result.Counters{"far": {Throttled: 1}, "far-a": {Throttled: 2}, "far-b": {Throttled: 4}},
	}
	require.Equal(t, []remoteView{{r.Remotes[0], 6}, {r.Remotes[1], 0}}, newRunView(r).Remotes)
}
