package scenario_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

func TestRecordingIsKnownByWhatTheRecorderWrites(t *testing.T) {
	const one, sum = "load.recorded.throttled", "load.recorded.throttled + load.spared.throttled"
	byTrace := scenario.Via{Word: scenario.ViaTrace}
	rows := []struct {
		name                  string
		via                   scenario.Via
		expect                []scenario.Expression
		wantIs, wantThrottled bool
	}{
		{"no 429", byTrace, []scenario.Expression{one + " == 0"}, true, false},
		{"a few", byTrace, []scenario.Expression{sum + " == 10"}, true, true},
		{"many", byTrace, []scenario.Expression{"95 <= " + sum + " <= 105"}, true, true},
		{"an added zero", byTrace, []scenario.Expression{sum + " == 10", one + " == 0"}, true, true},
		{"a hand-written bound", byTrace, []scenario.Expression{one + " < 5"}, false, false},
		{"a hand-written load", scenario.Via{}, []scenario.Expression{one + " == 5"}, false, true},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			f := &scenario.File{Load: []scenario.Load{{Name: "recorded", Trace: "r.csv", Via: row.via}}}
			for _, e := range row.expect {
				f.Expect = append(f.Expect, scenario.Expectation{Always: e})
			}
			require.Equal(t, row.wantIs, scenario.IsRecording(f))
			require.Equal(t, row.wantThrottled, scenario.RecordingHas429s(f))
		})
	}
}
