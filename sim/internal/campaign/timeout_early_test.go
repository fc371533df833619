package campaign

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestWorkerThatWasStillStartingIsNotCalledBlocked(t *testing.T) {
	early := &timeout{after: 15 * time.Millisecond}
	summary, _ := early.describe("goroutine 1 gp=0x1 m=0 [running, locked to thread]:\nruntime.doInit1()")
	require.Equal(t, "timeout after 15ms, before the run had reported any progress: raise --timeout", summary)

	summary, _ = early.describe("goroutine 1 gp=0x1 m=nil [chan receive]:\nruntime.gopark()")
	require.Equal(t, "timeout after 15ms: the run was blocked", summary)
}
