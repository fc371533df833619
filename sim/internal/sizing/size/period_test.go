package size_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/sizing/size"
)

// One search runs at a time for a minute, and then five for ten seconds.
const quietThenBusy = `cluster: {coordinators: 1, latency: 0s}
groups: {g: {node_limit: 1}}
load:
  web: {group: g, user: ann, every: 1s, for: 70s, takes: 500ms}
  peak: {group: g, user: bob, burst: 4, every: 1s, from: 60100ms, for: 9s, takes: 300ms}
`

func TestAGoalOnAPeriodCountsOnlyItsSearches(t *testing.T) {
	path := writeFile(t, quietThenBusy)
	for text, want := range map[string]string{
		"g.throttled < 20%":                                "3",
		"g.from(1m).throttled < 10%":                       "5",
		"g.until(1m).throttled < 1%":                       "1",
		"g.from(59.5s).until(2m).throttled < 30%":          "4",
		"g.from(1m).throttled < 1% except bob":             "1",
		"user:bob.from(65s).throttled < 1%":                "5",
		"load.peak.from(65s).throttled_share < 0.3":        "4",
		`load["peak"].from(1m).until(65s).throttled < 60%`: "3",
	} {
		require.Equal(t, want, best(answer(t, path, goal(text)).Sizing), text)
	}
	s := answer(t, path, goal("load.web.from(1m).latency.p95 < 1s")).Sizing
	require.Equal(t, 10, s.Lines[0].Runs("web.from(1m)")[0].Sent)
}

// Erlang B with 10 erlangs loses 2.2% with 16 permits and 1.3% with 17.
func TestAGoalOnAPeakFollowsErlangB(t *testing.T) {
	if testing.Short() {
		t.Skip("slow and sequential")
	}
	path := writeFile(t, `cluster: {coordinators: 1, latency: 0s}
groups: {g: {node_limit: 1}}
load: {a: {group: g, takes: 100ms, size: 0, rate: 2/s, ramp: [{to: 2/s, for: 5m}, {to: 100/s, for: 0s}], for: 8m}}`)
	require.Equal(t, "17", best(answer(t, path, goal("a.from(5m).throttled < 1.75%")).Sizing))
}

func TestAGoalOnAPeriodOfATraceIsCountedInThatPeriod(t *testing.T) {
	path, rows := writeFile(t, "cluster: {coordinators: 1}\ngroups: {g: {node_limit: 1}}\nload: {a: {group: g, trace: a.csv}}"), "time,duration\n"
	for second := range 200 {
		rows += fmt.Sprintf("%ds,500ms\n", second)
	}
	rows += "200s,1s\n200.1s,1s\n200.2s,1s\n"
	require.NoError(t, os.WriteFile(filepath.Join(filepath.Dir(path), "a.csv"), []byte(rows), 0o666))
	require.Equal(t, "1", best(answer(t, path, goal("g.throttled < 2%")).Sizing))
	s := answer(t, path, goal("g.from(195s).throttled < 2%")).Sizing
	require.Equal(t, "3", best(s))
	require.Equal(t, 8, s.Lines[s.Best-1].Counted["g.from(3m15s)"].Sent)
}

func TestAnUnusablePeriodIsAnError(t *testing.T) {
	path := writeFile(t, quietThenBusy)
	for period, want := range map[string]string{
		"during(crash)":      "without the faults",
		"from(10)":           "missing a unit",
		"since(1s)":          "a period is written",
		"from(9s).until(9s)": "the period is empty",
		"until(0s)":          "the period is empty",
		"from(2h)":           "the loads end at 1m10s",
	} {
		_, err := size.Read(path, goal("web."+period+".throttled < 1%"))
		require.ErrorContains(t, err, want, period)
	}
}
