package progresstext_test

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/report/progresstext"
)

func TestUpdateKeepsItsValuesAcrossJSON(t *testing.T) {
	text, err := json.Marshal(progresstext.Report{At: time.Second, PlannedEnd: time.Hour, Left: time.Minute}.Update())
	require.NoError(t, err)
	var update progresstext.Update
	require.NoError(t, json.Unmarshal(text, &update))
	var got []any
	update.Deliver(func(line string) { got = append(got, line) }, func(left time.Duration) { got = append(got, left) })
	require.Equal(t, []any{time.Minute, "at 1s of the scenario, about 1m left, waiting for the last step or load to end at 1h"}, got)
}

func TestTrackerLeavesOutTheStartUpAndNoticesAHang(t *testing.T) {
	second := func(n int64) time.Time { return time.Unix(n, 0) }
	at := func(d time.Duration) progresstext.Report { return progresstext.Report{At: d, PlannedEnd: time.Minute} }
	tracker := progresstext.NewTracker(second(0))
	require.False(t, tracker.Advancing(second(0)))

	require.True(t, tracker.Add(at(time.Second), second(10)))
	require.Zero(t, tracker.Latest().Left)
	require.True(t, tracker.Add(at(3*time.Second), second(14)))
	require.Equal(t, 2*57*time.Second, tracker.Latest().Left)

	require.True(t, tracker.Advancing(second(30)))
	require.False(t, tracker.Add(at(3*time.Second), second(59)))
	require.False(t, tracker.Advancing(second(60)))
}

func TestTrackerForgetsTheSpeedBeforeALateLoad(t *testing.T) {
	tracker := progresstext.NewTracker(time.Unix(0, 0))
	tracker.Add(progresstext.Report{At: time.Minute, PlannedEnd: 10 * time.Minute}, time.Unix(1, 0))
	for second := int64(2); second <= 10; second++ {
		at := 5*time.Minute + time.Duration(second)*time.Second
		tracker.Add(progresstext.Report{At: at, PlannedEnd: 10 * time.Minute}, time.Unix(second, 0))
	}
	require.Equal(t, 4*time.Minute+50*time.Second, tracker.Latest().Left)
}
