package wake_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/node/internal/wake"
)

func TestFireWakesEveryEarlierWaiterAndNoLaterOne(t *testing.T) {
	isWoken := func(changed <-chan struct{}) bool {
		select {
		case <-changed:
			return true
		default:
			return false
		}
	}
	s := wake.NewSignal()
	first, second := s.Next(), s.Next()
	require.False(t, isWoken(first))

	s.Fire()
	require.True(t, isWoken(first))
	require.True(t, isWoken(second))
	require.False(t, isWoken(s.Next()))
}
