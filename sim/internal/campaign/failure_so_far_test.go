package campaign_test

import (
	"context"
	"encoding/json"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/campaign"
	"github.com/wlmsim/wlmsim/sim/internal/report/progresstext"
	"github.com/wlmsim/wlmsim/sim/result"
)

// failingWorker returns a worker that reports a failure in its progress, and then runs a shell command.
func failingWorker(t *testing.T, then string) func(...string) *exec.Cmd {
	found := &result.Result{Incomplete: true, Exploration: &result.Exploration{Schedules: 7}}
	do("fail", found)
	line, err := json.Marshal(progresstext.Update{Text: "failing", Failure: found})
	require.NoError(t, err)
	return func(...string) *exec.Cmd { return exec.Command("sh", "-c", `echo "$0"; `+then, string(line)) }
}

// Invariants 3 and 5.
func TestExplorationKeepsItsFailureWithoutAResult(t *testing.T) {
	rows := []struct {
		name, then string
		interrupts bool
		schedules  int
	}{
		{"killed", "kill -9 $$", false, 7},
		{"interrupted", "exec sleep 600", true, 7},
		{"a result replaces it", `echo '{"verdict": "failed", "exploration": {"schedules": 9}}'`, false, 9},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			ctx, stop := context.WithCancel(t.Context())
			defer stop()
			c := campaign.Config{Start: failingWorker(t, row.then)}
			c.Progress = func(string) {
				if row.interrupts {
					stop()
				}
			}

			results, err := campaign.Run(ctx, c, []campaign.Task{newTask(t, 0)})

			require.ErrorIs(t, err, ctx.Err())
			require.Len(t, results, 1)
			require.Equal(t, check.Failed, results[0].Verdict)
			require.Equal(t, row.schedules, results[0].Exploration.Schedules)
		})
	}
}
