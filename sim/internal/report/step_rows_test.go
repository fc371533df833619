package report_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/columns"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/report"
	"github.com/wlmsim/wlmsim/sim/result"
)

func TestLongTableOfStepsKeepsItsFirstFailure(t *testing.T) {
	testenv.Slow(t)
	text := func(o report.Options, results ...*result.Result) string {
		var b strings.Builder
		require.NoError(t, report.Write(&b, "text", results, o))
		return b.String()
	}
	for _, failure := range []int{0, 70, 99} {
		t.Run(fmt.Sprint(failure), func(t *testing.T) {
			r := &result.Result{File: "long.yaml", Verdict: check.Failed}
			for i := range 100 {
				r.StepRows = append(r.StepRows, result.StepRow{
					At:           new(float64(i)),
					Action:       fmt.Sprintf("search s%d as \x1b[2J日本 via m1", i),
					Results:      []string{"429 node limit; first, second, third held all 3 permits"},
					Unmet:        i == failure,
					FirstFailure: i == failure,
				})
			}
			short := text(report.Options{}, r)
			require.Contains(t, short, fmt.Sprintf("✕ search s%d ", failure))
			require.Contains(t, short, "rows; --verbose shows all")
			require.NotContains(t, short, "\x1b")
			lines := strings.Split(strings.TrimSpace(short), "\n")
			require.LessOrEqual(t, len(lines), 20)
			for _, line := range lines[1:] {
				require.True(t, strings.HasPrefix(line, "  "), line)
				require.LessOrEqual(t, columns.Width(line), 80, line)
			}
			require.Equal(t, 100, strings.Count(text(report.Options{Verbose: true}, r), "search s"))
			require.NotContains(t, text(report.Options{Verbose: true}, r, r), "search s", "a campaign has no rows")
		})
	}
}

func TestResultsStayInTheirColumnBesideActionsOfAnyLength(t *testing.T) {
	for words := range 30 {
		r := &result.Result{StepRows: []result.StepRow{
			{Action: "search \"first\" via m1", Results: []string{"200; first, second, third held all 3 permits"}},
			{Action: "put_settings" + strings.Repeat(" a=b", words), Results: []string{"200"}},
		}}
		table := report.Steps(r)
		for line := range strings.SplitSeq(table, "\n") {
			require.LessOrEqual(t, columns.Width(line), 80, table)
			if before, _, found := strings.Cut(line, "200"); found {
				require.Equal(t, strings.Index(table, "result"), columns.Width(before), table)
			}
		}
	}
}
