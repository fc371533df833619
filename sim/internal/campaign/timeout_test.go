package campaign_test

import (
	"encoding/json"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/campaign"
	"github.com/wlmsim/wlmsim/sim/internal/report/progresstext"
)

// reportSlowly imitates a run that lasts until its standard input ends. Its clock advances by step with
// each report.
func reportSlowly(r progresstext.Report, step time.Duration) {
	ended := make(chan struct{})
	go func() {
		_, _ = os.Stdin.Read(make([]byte, 1))
		close(ended)
	}()
	for ; ; r.At += step {
		_ = json.NewEncoder(os.Stdout).Encode(progresstext.Update{Text: "any wording", Report: &r})
		select {
		case <-ended:
			return
		case <-time.After(10 * time.Millisecond):
		}
	}
}

// Invariant 3.
func TestTimeoutDependsOnProgress(t *testing.T) {
	const suggests = `^timeout after \w+, with \w+ of 10h simulated: at this speed, --timeout \w+ would do$`
	rows := []struct {
		name, harm string
		config     campaign.Config
		message    string // The run passes if this is empty.
		processes  int
	}{
		{"a fixed limit applies once", "advance", campaign.Config{}, suggests, 1},
		{"also with Twice", "advance", campaign.Config{Twice: true}, suggests, 1},
		{"an extended limit lets it finish", "advance", campaign.Config{ExtendLimit: true}, "", 1},
		{"not after the planned end", "overrun", campaign.Config{ExtendLimit: true},
			`simulated, past the last step and load and waiting for a search: try --timeout \w+$`, 1},
		{"not while the clock stands still", "stall", campaign.Config{ExtendLimit: true},
			`with 1s of 10h simulated: the run was blocked\b`, 2},
	}
	if testing.Short() {
		rows = rows[:1]
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			untilReady(t, func(timeout time.Duration) bool {
				input, release, err := os.Pipe()
				require.NoError(t, err)
				defer input.Close()
				defer release.Close()
				if row.message == "" {
					defer time.AfterFunc(3*timeout, func() { release.Close() }).Stop()
				}

				c, processes, announced := row.config, 0, false
				c.Limit = timeout
				c.Start = func(args ...string) *exec.Cmd {
					processes++
					worker := workerStarter(row.harm + " 1")(args...)
					worker.Stdin = input
					return worker
				}
				c.Progress = func(text string) { announced = strings.HasPrefix(text, "being retried, ") }
				results, err := campaign.Run(t.Context(), c, []campaign.Task{newTask(t, 1)})
				require.NoError(t, err)
				r := results[0]
				if row.message == "" {
					return r.Verdict == check.Passed
				}
				require.Equal(t, check.Inconclusive, r.Verdict)
				require.GreaterOrEqual(t, r.WallSeconds, timeout.Seconds())

				// A starved worker looks like one that hangs, so a mismatch means trying a longer timeout.
				t.Logf("%d processes: %.200s", processes, r.Checks[0].Message)
				matches := regexp.MustCompile(row.message).MatchString(r.Checks[0].Message)
				return matches && processes == row.processes && announced == (processes > 1)
			})
		})
	}
}
