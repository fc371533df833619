package datanode

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
)

// Real timers fire late, simulated ones do not, so this test finishes a search
// late by hand. The next search starts at the instant when the worker should have
// been free, but not before its own arrival.
func TestALateTimerDoesNotDelayTheNextSearch(t *testing.T) {
	cases := []struct {
		name          string
		arrives, ends time.Duration // of the second search, which takes 10 ms
	}{
		{"before the worker was free", 5 * time.Millisecond, 20 * time.Millisecond},
		{"after the worker was free", 15 * time.Millisecond, 25 * time.Millisecond},
	}

	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				began := time.Now()
				p := pool{workers: 1, queueSize: 1}
				submit := func() *shardSearch {
					searches := []shardSearch{{state: planned, service: 10 * time.Millisecond}}
					p.submit(&job{searches: searches}, 0)
					return &searches[0]
				}

				first := submit()
				first.timer.Stop()
				time.Sleep(c.arrives)
				second := submit()
				time.Sleep(18*time.Millisecond - c.arrives)
				p.finish(first)

				require.Equal(t, c.ends, second.endsAt.Sub(began))
				second.timer.Stop()
			})
		})
	}
}
