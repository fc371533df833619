package simtest

import (
	"flag"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
	"github.com/wlmsim/wlmsim/sim/explore"
	"github.com/wlmsim/wlmsim/sim/internal/report/progresstext"
)

type logLines struct {
	TB
	lines []string
}

func (l *logLines) Logf(format string, args ...any) {
	l.lines = append(l.lines, fmt.Sprintf(format, args...))
}

// An exploration cannot run in a bubble, so this test reports the progress itself.
func TestExploreLogsItsProgressAndStillWatchesTheDeadline(t *testing.T) {
	verbose := flag.Lookup("test.v").Value
	defer verbose.Set(verbose.String())
	require.NoError(t, verbose.Set("true"))

	synctest.Test(t, func(t *testing.T) {
		log, watched := &logLines{TB: t}, 0
		report := logProgress(log, explore.Options{Watch: func(progresstext.Exploration) { watched++ }})
		for done := 1; done <= 7; done++ {
			time.Sleep(5 * time.Second)
			report(progresstext.Exploration{Done: done, Left: 10 - done, Growing: done < 5})
		}
		require.Equal(t, 7, watched)
		require.Equal(t, []string{
			"simtest: still exploring, after 3 schedules",
			"simtest: still exploring, after 6 of up to 10 schedules",
		}, log.lines)
	})
}
