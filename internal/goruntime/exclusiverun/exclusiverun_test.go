package exclusiverun

import (
	"sync"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"
)

func TestTurnExcludesOthersUntilItIsCleanedUp(t *testing.T) {
	require.True(t, Take())
	End(func() { require.False(t, process.TryRLock()) })

	release := Share()
	require.False(t, process.TryLock())
	release()

	turns := 0
	var all sync.WaitGroup
	for range 8 {
		all.Go(func() {
			Take()
			End(func() { turns++ })
		})
	}
	all.Wait()
	require.Equal(t, 8, turns)
}

func TestHolderNeverWaitsForItself(t *testing.T) {
	require.True(t, Take())
	require.Panics(t, func() { Take() })
	require.Panics(t, func() { Share() })
	synctest.Test(t, func(t *testing.T) {
		require.False(t, Take())
		End(func() { t.Error("a bubble ended the turn of its holder") })
		Share()()
	})
	End(func() {})
	require.Panics(t, func() { End(func() {}) })
}
