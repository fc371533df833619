package dispatch_test

import (
	"testing"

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
