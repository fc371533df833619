package scenario_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

const loadA = "groups: {g: {node_limit: 1}}\nload: {a: {group: g, rate: 1/s, for: 1s}}\n"

func TestExpectationsWithConfusedUnitsWarn(t *testing.T) {
	latency := scenario.Latency{P50: time.Second}
	env := scenario.Env{Loads: map[string]scenario.LoadAnswer{
		"a": {Sent: 100, Served: 75, Throttled: 25, ThrottledShare: .25, Latency: &latency, LatencyAll: latency},
	}}
	for _, row := range []struct {
		text, warning string
		want          any // nil: it cannot be evaluated
	}{
		{"load.a.served > 99%", "write load.a.served > 99% * load.a.sent", nil},
		{"true or 50% > load.a.throttled", "write load.a.throttled < 50% * load.a.sent", nil},
		{"0% < load.a.failed + load.a.gave_up < 1%", "1% * TOTAL", nil},
		{"stats.g.total_throttled < 5%", "5% * TOTAL", nil},
		{"load.a.throttled_share < 5", "write 5%", true},
		{"load.a.throttled_share <= 1", "write 1%", true},
		{"load.a.throttled_share < 1", "", true},
		{"load.a.throttled_share < 5%", "", false},
		{"load.a.failed == 0%", "", true},
		{"load.a.served > 99% * load.a.sent", "", false},
		{"load.a.served > 50% * 100", "", true},
		{"load.a.served / load.a.sent > 99%", "", false},
		{"load.a.latency.median == 1s and load.a.latency_all.median == 1s", "", true},
	} {
		f, err := scenario.Parse("f.yaml", []byte(loadA+"expect:\n  - "+row.text))
		require.NoError(t, err)
		if row.warning == "" {
			require.Empty(t, f.Warnings(), row.text)
		} else {
			require.ErrorContains(t, f.Warnings(), "f.yaml:4:5: warning: ", row.text)
			require.ErrorContains(t, f.Warnings(), row.warning)
		}
		p, err := f.Compile(scenario.Expression(row.text), scenario.InRun)
		require.NoError(t, err)
		got, err := p.Eval(f.Vars(scenario.InRun, env))
		require.Equal(t, row.want, got, row.text)
		if row.want == nil {
			require.ErrorContains(t, err, row.warning)
		}
	}
}
