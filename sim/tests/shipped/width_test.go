package shipped_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/columns"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/internal/report"
	"github.com/wlmsim/wlmsim/sim/result"
)

// The report of an example fits a terminal of 80 columns. Lines that start with the file's path are
// exempt, since editors need them whole, and the path is left out of the headline.
func TestReportsFitEightyColumns(t *testing.T) {
	testenv.Slow(t)
	var withLoads []string
	for _, path := range scenarioPaths(t) {
		if f := cachedScenario(t, path); f.Explore == nil && len(f.Load) > 0 {
			withLoads = append(withLoads, path)
		}
	}
	for _, path := range sampled(withLoads) {
		t.Run(path, func(t *testing.T) {
			t.Parallel()
			r := runScenario(t, path, "")
			r.File = "file.yaml"
			var text strings.Builder
			require.NoError(t, report.Write(&text, "text", []*result.Result{r}, report.Options{Width: 80}))
			require.Contains(t, text.String(), "served")
			for line := range strings.SplitSeq(text.String(), "\n") {
				if !strings.HasPrefix(line, r.File+":") {
					require.LessOrEqual(t, columns.Width(line), 80, text.String())
				}
			}
		})
	}
}

// A pass fits a terminal of 24 rows, unless its own outcomes need more. These examples have the most terms
// that the report could define: a stall, messages, a known bug's schedule, and a limit that was not applied.
func TestPassingExplorationsFitTwentyFourRows(t *testing.T) {
	testenv.Slow(t)
	const height, width = 24, 80
	for _, path := range []string{
		"clusters/a-grant-races-with-its-timeout.yaml", "3.10/the-first-limit-is-late.yaml", "explore/the-registration-lag.yaml",
	} {
		t.Run(path, func(t *testing.T) {
			t.Parallel()
			r, _ := explored(t, path, "")
			requireExplorationPassed(t, r)
			var text strings.Builder
			require.NoError(t, report.Write(&text, "text", []*result.Result{r}, report.Options{Width: width}))
			rows := 0
			for line := range strings.Lines(text.String()) {
				rows += max(1, (columns.Width(strings.TrimSuffix(line, "\n"))+width-1)/width)
			}
			require.LessOrEqual(t, rows, height, text.String())
		})
	}
}
