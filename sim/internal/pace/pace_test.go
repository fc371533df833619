package pace_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/pace"
)

func TestReportParsesAsItPrints(t *testing.T) {
	for _, r := range []pace.Report{
		{At: 250 * time.Millisecond, PlannedEnd: time.Hour},
		{At: 61250 * time.Millisecond, PlannedEnd: 10 * time.Minute, Left: 90 * time.Second},
		{At: time.Minute, Awaiting: "2 searches of load a,\nwaiting for the last step or load to end at 1h"},
	} {
		parsed, ok := pace.Parse(r.String())
		require.True(t, ok, r)
		require.Equal(t, r, parsed)
	}
	for _, line := range []string{"", "at 200 schedules", "at noon, waiting for a search"} {
		_, ok := pace.Parse(line)
		require.False(t, ok, line)
	}
}

func TestTrackerLeavesOutTheStartUpAndNoticesAHang(t *testing.T) {
	second := func(n int64) time.Time { return time.Unix(n, 0) }
	at := func(d time.Duration) pace.Report { return pace.Report{At: d, PlannedEnd: time.Minute} }
	tracker := pace.NewTracker(second(0))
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
	tracker := pace.NewTracker(time.Unix(0, 0))
	tracker.Add(pace.Report{At: time.Minute, PlannedEnd: 10 * time.Minute}, time.Unix(1, 0))
	for second := int64(2); second <= 10; second++ {
		at := 5*time.Minute + time.Duration(second)*time.Second
		tracker.Add(pace.Report{At: at, PlannedEnd: 10 * time.Minute}, time.Unix(second, 0))
	}
	require.Equal(t, 4*time.Minute+50*time.Second, tracker.Latest().Left)
}
