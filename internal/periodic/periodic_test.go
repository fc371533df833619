package periodic

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
)

func TestStopWaitsForTheCallInProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began, ended := time.Now(), []time.Duration{}
		stop := Every(10*time.Second, func() {
			time.Sleep(2 * time.Second)
			ended = append(ended, time.Since(began))
		})
		time.Sleep(21 * time.Second)
		stop()
		require.Equal(t, []time.Duration{12 * time.Second, 22 * time.Second}, ended)
		time.Sleep(time.Minute)
		require.Len(t, ended, 2)
	})
}
