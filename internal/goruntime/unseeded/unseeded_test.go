package unseeded_test

import (
	"runtime"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/goruntime/unseeded"
)

// With testing/synctest, this crashes the race detector of Go 1.26 on several processors.
func TestDueTimersDoNotCrashTheRaceDetector(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(4))
	t.Run("overlapping bubbles", func(t *testing.T) {
		for range 3 {
			t.Run("bubble", func(t *testing.T) {
				t.Parallel()
				unseeded.Test(t, fireTimers)
			})
		}
	})
	require.Equal(t, 4, runtime.GOMAXPROCS(0), "the processors after the last bubble")
}

func fireTimers(*testing.T) {
	var all sync.WaitGroup
	for range 8 {
		all.Go(func() {
			for range 10000 {
				<-time.After(0)
			}
		})
	}
	all.Wait()
}
