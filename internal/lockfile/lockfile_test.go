package lockfile_test

import (
	"errors"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/lockfile"
)

func TestLockExcludesOthersUntilItEnds(t *testing.T) {
	path := filepath.Join(t.TempDir(), "lock")
	for _, end := range []func(*lockfile.Lock) error{(*lockfile.Lock).Close, (*lockfile.Lock).Remove, (*lockfile.Lock).Close} {
		lock, err := lockfile.Acquire(path)
		require.NoError(t, err)
		_, err = lockfile.Acquire(path)
		require.ErrorIs(t, err, lockfile.ErrLocked)
		require.NoError(t, end(lock))
	}
}

func TestRemovalNeverLeavesTwoOwners(t *testing.T) {
	path := filepath.Join(t.TempDir(), "lock")
	var owners atomic.Int64
	var rivals sync.WaitGroup
	for range 4 {
		rivals.Go(func() {
			for range 2000 {
				lock, err := lockfile.Acquire(path)
				if errors.Is(err, lockfile.ErrLocked) || !assert.NoError(t, err) {
					continue
				}
				assert.EqualValues(t, 1, owners.Add(1))
				assert.FileExists(t, path)
				owners.Add(-1)
				assert.NoError(t, lock.Remove())
			}
		})
	}
	rivals.Wait()
}
