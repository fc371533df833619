package interleave_test

import (
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/interleave/testdata/ledger"
)

// With twelve goroutines, the table is longer than its usual limit.
func TestTableHasEveryStepOfTheCodeUnderTest(t *testing.T) {
	for _, goroutines := range []int{1, 12} {
		o := explore(t, defaults, func(t testing.TB) {
			together(slices.Repeat([]func(){new(ledger.Ledger).Book}, goroutines)...)
			t.Fail()
		})
		require.Equal(t, 12*goroutines, strings.Count(o.failure, " at ledger/ledger.go:"), o.failure)
	}
}

func TestTableCollapsesPolling(t *testing.T) {
	const period = 10 * time.Millisecond
	for _, row := range []struct {
		name  string
		await func(ready *atomic.Bool)
	}{
		{"sleep", func(ready *atomic.Bool) {
			for !ready.Load() {
				time.Sleep(period)
			}
		}},
		{"AfterFunc", func(ready *atomic.Bool) {
			done := make(chan struct{})
			var poll func()
			poll = func() {
				if ready.Load() {
					close(done)
				} else {
					time.AfterFunc(period, poll)
				}
			}
			poll()
			<-done
		}},
		{"a goroutine for each round", func(ready *atomic.Bool) {
			for isReady := false; !isReady; time.Sleep(period) {
				together(func() { isReady = ready.Load() })
			}
		}},
	} {
		t.Run(row.name, func(t *testing.T) {
			o := explore(t, defaults, func(t testing.TB) {
				var ready atomic.Bool
				go func() {
					time.Sleep(time.Second)
					ready.Store(true) // amid the polling
				}()
				row.await(&ready)
				t.Fail()
			})
			require.Regexp(t, `(?s)….*`+lineWith(t, "amid the polling"), o.failure)
			require.Less(t, strings.Count(o.failure, "\n"), 50, o.failure)
		})
	}
}

func TestPanicInOnceFuncNamesTheUsersLine(t *testing.T) {
	o := explore(t, defaults, func(testing.TB) {
		var none *atomic.Int32
		sync.OnceFunc(func() {
			none.Add(1) // the nil counter
		})()
	})
	require.Contains(t, o.failure, "panic: in the test body, at "+lineWith(t, "the nil counter")+": ")
	require.NotContains(t, strings.Split(o.failure, "step by step:")[0], "oncefunc.go")
}
