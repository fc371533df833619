package columns_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/columns"
)

var (
	threads = []string{"the-first-thread", "the-second-thread"}
	rows    = []columns.ScheduleRow{
		{First: 1, Last: 1, Thread: threads[0], Text: "locks"},
		{First: 1, Last: 1, Thread: threads[0], Text: "stops"},
		{First: 2, Last: 4, Thread: threads[1], Text: "waits"},
	}
)

func TestEachThreadHasAColumn(t *testing.T) {
	lines := columns.Schedule(rows, threads, 80)
	require.Len(t, lines, 4)
	for i, want := range [][]string{{"1", "●", "locks"}, {"●", "stops"}, {"2–4", "●", "waits"}} {
		require.Equal(t, want, strings.Fields(lines[i+1]))
		before, _, _ := strings.Cut(lines[i+1], "●")
		require.Len(t, []rune(before), strings.Index(lines[0], rows[i].Thread))
	}
}

func TestRangeThatContinuesAStepHasBothEnds(t *testing.T) {
	lines := columns.Schedule([]columns.ScheduleRow{{First: 1, Last: 2, Text: "sends"}, {First: 2, Last: 3, Text: "receives"}}, nil, 80)
	require.Equal(t, []string{"2–3", "receives"}, strings.Fields(lines[2]))
}

func TestNarrowTableNamesTheThreadInEachRow(t *testing.T) {
	lines := columns.Schedule(rows, threads, 40)
	require.Equal(t, []string{"step", "thread", "what", "happens"}, strings.Fields(lines[0]))
	require.Equal(t, []string{"2–4", threads[1], "waits"}, strings.Fields(lines[len(lines)-1]))
}
