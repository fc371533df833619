package interleave_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"
	"golang.org/x/sync/semaphore"
	"golang.org/x/sync/singleflight"

	"github.com/wlmsim/wlmsim/sim/interleave"
)

// passes explores everything, and then only the named package of x/sync, which fails unless it is preempted.
func passes(t *testing.T, name string, body func(testing.TB)) {
	needHooks(t)
	interleave.Test(t, interleave.Options{Schedules: schedules(), EarlyTimers: true}, body)
	interleave.Test(t, interleave.Options{Schedules: schedules(), Packages: []string{"golang.org/x/sync/" + name}}, body)
}

func TestSemaphorePasses(t *testing.T) {
	passes(t, "semaphore", func(t testing.TB) {
		permits := semaphore.NewWeighted(2)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		var held atomic.Int64
		use := func(n int64) func() {
			return func() {
				if permits.Acquire(ctx, n) == nil {
					assert.LessOrEqual(t, held.Add(n), int64(2))
					held.Add(-n)
					permits.Release(n)
				}
			}
		}
		together(use(1), use(2), use(1), cancel)
		require.True(t, permits.TryAcquire(2))
	})
}

func TestErrgroupPasses(t *testing.T) {
	failed := errors.New("failed")
	passes(t, "errgroup", func(t testing.TB) {
		group, ctx := errgroup.WithContext(t.Context())
		group.SetLimit(2)
		group.Go(func() error { <-ctx.Done(); return ctx.Err() })
		group.Go(func() error { return nil })
		group.Go(func() error { return failed })
		require.Equal(t, failed, group.Wait())
	})
}

func TestSingleflightPasses(t *testing.T) {
	passes(t, "singleflight", func(t testing.TB) {
		var group singleflight.Group
		var running atomic.Int32
		load := func() (any, error) {
			defer running.Add(-1)
			return running.Add(1), nil
		}
		do := func() {
			n, _, _ := group.Do("key", load)
			assert.EqualValues(t, 1, n)
		}
		together(do, do, func() { assert.EqualValues(t, 1, (<-group.DoChan("key", load)).Val) })
	})
}
