package campaign_test

import (
	"context"
	"os/exec"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/campaign"
	"github.com/wlmsim/wlmsim/sim/result"
)

func TestFailingExplorationIsRetriedOnlyForAPanic(t *testing.T) {
	rows := []struct {
		end  string
		want []string
	}{
		{"kill -9 $$", []string{"failing"}},
		{"echo 'panic: injected' >&2; exit 2", []string{"failing", "being retried, failing"}},
	}
	for _, row := range rows {
		var progress []string
		c := campaign.Config{Start: failingWorker(t, row.end), Progress: func(text string) { progress = append(progress, text) }}

		results, err := campaign.Run(t.Context(), c, []campaign.Task{newTask(t, 0)})

		require.NoError(t, err)
		require.Equal(t, row.want, progress)
		require.Equal(t, "injected", results[0].Checks[0].Name)
	}
}

// The second exploration never ends by itself, and the first fails only once the second has begun.
func TestFirstFailureEndsALaterExploration(t *testing.T) {
	tasks := []campaign.Task{newTask(t, 0), newTask(t, 0)}
	begun := make(chan struct{})
	c := campaign.Config{Jobs: 2, StopAtFirst: true, Limit: time.Hour}
	markBegun := sync.OnceFunc(func() { close(begun) })
	c.Progress = func(string) { markBegun() }
	done := 0
	c.Done = func(*result.Result) { done++ }
	c.Start = func(args ...string) *exec.Cmd {
		if args[1] == tasks[0].Path {
			<-begun
			return exec.Command("echo", `{"verdict": "failed"}`)
		}
		return exec.Command("sh", "-c", `while echo '{"progress": "fine"}'; do sleep 0.1; done`)
	}

	results, err := campaign.Run(t.Context(), c, tasks)

	require.NoError(t, err)
	require.Len(t, results, 1)
	require.Equal(t, 1, done, "the second exploration is not reported")
}

func TestProgressStaysWithAFailingExploration(t *testing.T) {
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	tasks := []campaign.Task{newTask(t, 0), newTask(t, 0)}
	startFailing, reported := failingWorker(t, "exec sleep 600"), make(chan struct{})
	startOther := sync.OnceFunc(func() { close(reported) })

	var progress []string
	c := campaign.Config{Jobs: 2, Done: func(*result.Result) { stop() }}
	c.Progress = func(text string) {
		progress = append(progress, text)
		startOther()
	}
	c.Start = func(args ...string) *exec.Cmd {
		if args[1] == tasks[0].Path {
			return startFailing()
		}
		<-reported
		return exec.Command("echo", `{"progress": "fine"} {"verdict": "passed"}`)
	}

	_, err := campaign.Run(ctx, c, tasks)

	require.ErrorIs(t, err, context.Canceled)
	require.Equal(t, []string{"failing"}, progress)
}
