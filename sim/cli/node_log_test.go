package cli

import (
	"log/slog"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/live/control"
)

func TestLogOmitsOnlyIdenticalWarnings(t *testing.T) {
	var log strings.Builder
	root := omitRepeats(slog.NewTextHandler(&log, nil))
	start := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	for _, row := range []struct {
		name, node, group string
		level             slog.Level
		after             time.Duration
		lines, notes      int // of ten records
	}{
		{"first", "m1", "a", slog.LevelWarn, 0, 2, 1},
		{"another group", "m1", "b", slog.LevelWarn, time.Second, 2, 1},
		{"another node", "m2", "a", slog.LevelWarn, time.Second, 2, 1},
		{"errors", "m1", "a", slog.LevelError, time.Second, 10, 0},
		{"within the minute", "m1", "a", slog.LevelWarn, 59 * time.Second, 0, 0},
		{"after the minute", "m1", "a", slog.LevelWarn, 60 * time.Second, 2, 1},
		{"within a later minute", "m1", "b", slog.LevelWarn, 60 * time.Second, 0, 0},
		{"after that minute", "m1", "b", slog.LevelWarn, 61 * time.Second, 2, 1},
	} {
		log.Reset()
		handler := root.WithAttrs([]slog.Attr{slog.String("node", row.node)})
		for range 10 {
			record := slog.NewRecord(start.Add(row.after), row.level, "not counted", 0)
			record.Add("group", row.group)
			require.NoError(t, handler.Handle(t.Context(), record))
		}
		require.Equal(t, row.lines, strings.Count(log.String(), "\n"), row.name)
		require.Equal(t, row.notes, strings.Count(log.String(), "repeats are omitted"), row.name)
	}
}

func TestUpLogsAFewWarningsWhileItsCountersAreUnreadable(t *testing.T) {
	t.Parallel()
	c := startControlled(t, "--nodes", "1", "--profile", "submitted", "--allow-faults")
	var pending sync.WaitGroup
	defer pending.Wait()
	defer c.ctl("heal")
	c.ctl("hold m1 wlm.map_write_begin")
	pending.Go(func() { c.try("limit other 1") })
	c.await(func(s *control.Status) bool { return s.Nodes[0].DefaultThrottled == nil })

	code, _, errs := c.try("burst --takes 0s")
	require.Zero(t, code, errs)
	require.Equal(t, 2, strings.Count(c.log(), `was not counted" node=m1 group=DEFAULT_WORKLOAD_GROUP`))
}
