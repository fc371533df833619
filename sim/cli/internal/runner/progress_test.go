package runner

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/report/progresstext"
	"github.com/wlmsim/wlmsim/sim/result"
)

// progressOutput returns the progress that is printed for ten runs of six seconds each, of which
// the third fails. A width of 0 means that the output is not a terminal.
func progressOutput(t *testing.T, width int) string {
	var out bytes.Buffer
	synctest.Test(t, func(*testing.T) {
		p := NewProgress(&out, width, "run", 10)
		for i := range 10 {
			time.Sleep(6 * time.Second)
			r := &result.Result{File: "f.yaml", Seed: uint64(i), Profile: "reviewed", Verdict: check.Passed}
			if i == 2 {
				r.Verdict = check.Failed
			}
			p.Done(r)
		}
		p.Clear()
	})
	return out.String()
}

func TestProgressPrintsPeriodicLinesAndNamesFailures(t *testing.T) {
	require.Equal(t, `2 of 10 runs, 0 failed, 0 inconclusive, 12s, about 48s left
failed: f.yaml seed 2 profile reviewed
4 of 10 runs, 1 failed, 0 inconclusive, 24s, about 36s left
6 of 10 runs, 1 failed, 0 inconclusive, 36s, about 24s left
8 of 10 runs, 1 failed, 0 inconclusive, 48s, about 12s left
10 of 10 runs, 1 failed, 0 inconclusive, 1m0s
`, progressOutput(t, 0))
}

func TestProgressAdvisesOnceIfMinutesAreLeft(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out bytes.Buffer
		p := NewProgress(&out, 0, "run", 1)
		p.advice = "advice"
		for _, left := range []time.Duration{time.Minute, 9 * time.Minute, 8 * time.Minute} {
			time.Sleep(10 * time.Second)
			progresstext.Report{At: time.Second, PlannedEnd: time.Hour, Left: left}.Update().Deliver(p.waiting, p.advise)
		}
		require.Equal(t, `running for 10s: at 1s of the scenario, about 1m left, waiting for the last step or load to end at 1h
advice
running for 20s: at 1s of the scenario, about 9m left, waiting for the last step or load to end at 1h
running for 30s: at 1s of the scenario, about 8m left, waiting for the last step or load to end at 1h
`, out.String())
	})
}

func TestProgressOfOneRunAmongSeveralIsASentence(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out bytes.Buffer
		p := NewProgress(&out, 0, "run", 2)
		time.Sleep(10 * time.Second)
		progresstext.Report{At: 45 * time.Second, PlannedEnd: time.Hour}.Update().Deliver(p.waiting, nil)
		require.Contains(t, out.String(), "; one is at 45s of the scenario, waiting for the last step or load to end at 1h\n")
	})
}

func TestProgressShowsNoMisleadingNumber(t *testing.T) {
	const status = "failing, at 28 of at least 38,000 schedules, over 1h12m54s left"
	rows := []struct {
		width, ended, total int
		want                string
	}{
		{48, 0, 1, "running for 10s: failing, at 28 of at least..."},
		{80, 0, 2, "0 of 2, 0 failed; one is failing, at 28 of at least 38,000 schedules, over..."},
		{0, 1, 2, "1 of 2 runs, 0 failed, 0 inconclusive, 10s; one is " + status + "\n"},
	}
	for _, row := range rows {
		synctest.Test(t, func(t *testing.T) {
			var out bytes.Buffer
			p := NewProgress(&out, row.width, "run", row.total)
			for range row.ended {
				p.Done(&result.Result{Verdict: check.Passed})
			}

			time.Sleep(10 * time.Second)
			p.waiting(status)

			require.Equal(t, row.want, strings.TrimPrefix(out.String(), "\r\x1b[K"))
		})
	}
}

func TestProgressIsABarOnATerminal(t *testing.T) {
	text := progressOutput(t, 100)
	require.Contains(t, text, "\r\x1b[K[###...........................] 1 of 10 runs, 0 failed, 0 inconclusive, 6s, about 54s left\r\x1b[K")
	require.Contains(t, text, "\r\x1b[Kfailed: f.yaml seed 2 profile reviewed\n")
	require.True(t, bytes.HasSuffix([]byte(text), []byte("\r\x1b[K")), "the bar must be erased at the end")
}

// A line wider than the terminal would wrap, and only its last row would be erased.
func TestABarFitsANarrowTerminal(t *testing.T) {
	for _, width := range []int{10, 40, 60, 90} {
		for line := range strings.SplitSeq(progressOutput(t, width), "\r\x1b[K") {
			if !strings.HasPrefix(line, "failed: ") {
				require.Less(t, len(line), width)
			}
		}
	}
}
