package dispatch_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/dispatch"
)

func TestWindowSendsWaitingRequestsInOrder(t *testing.T) {
	var w dispatch.Window[int]
	for i := range 4 {
		require.Equal(t, i < 2, w.Add(i, dispatch.Limit(4, 2)))
	}
	for _, want := range []int{2, 3, 0} {
		got, ok := w.Next()
		require.Equal(t, want, got)
		require.Equal(t, want > 0, ok)
	}
	require.True(t, w.Add(4, 2), "one place is free")
	require.False(t, w.Add(5, 2))
	require.True(t, w.Add(6, dispatch.Limit(2, 2)), "a small search has no limit")
}

func TestSpacerGivesEachEventItsOwnInstant(t *testing.T) {
	var s dispatch.Spacer
	start := time.Unix(1, 0)
	require.Zero(t, s.Delay(start))
	require.Equal(t, dispatch.Tick, s.Delay(start))
	require.Equal(t, 2*dispatch.Tick, s.Delay(start))
	require.Equal(t, 2*dispatch.Tick, s.Delay(start.Add(dispatch.Tick)), "it follows those that still wait")
	require.Zero(t, s.Delay(start.Add(time.Second)))
}
