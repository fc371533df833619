package sync_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/preempt/sync"
)

func TestMutexIsExclusive(t *testing.T) {
	var m sync.Mutex
	m.Lock()
	require.False(t, m.TryLock())
	m.Unlock()
	require.True(t, m.TryLock())
}

func TestRWMutexAdmitsReadersOrOneWriter(t *testing.T) {
	var m sync.RWMutex
	m.Lock()
	require.False(t, m.TryRLock())
	m.Unlock()
	m.RLock()
	require.True(t, m.TryRLock())
	m.RUnlock()
	require.False(t, m.TryLock())
	m.RUnlock()
	require.True(t, m.TryLock())
}
