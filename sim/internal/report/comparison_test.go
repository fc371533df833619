package report_test

import (
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/report"
	"github.com/wlmsim/wlmsim/sim/result"
)

// limitsUpTo returns the runs of --set groups.g.node_limit=1,2,... on a file with one load.
func limitsUpTo(n int) (all []*result.Result) {
	for limit := 1; limit <= n; limit++ {
		r := compared(limit, 1, fmt.Sprint(limit, "ms"), check.Passed)
		r.Loads = map[string]result.Searches{"app": {}}
		all = append(all, r)
	}
	return all
}

func TestComparisonFillsEachBlockAndKeepsTheOrder(t *testing.T) {
	var headings []string
	for line := range strings.Lines(narrowText(t, limitsUpTo(12)...)) {
		if strings.HasPrefix(strings.TrimSpace(line), "node_limit=") {
			headings = append(headings, strings.Join(strings.Fields(strings.ReplaceAll(line, "node_limit=", "")), " "))
		}
	}
	// The labels leave 59 of 80 places, and a column takes 14 or 15.
	require.Equal(t, []string{"1 2 3 4", "5 6 7 8", "9 10 11 12"}, headings)
}

// Allocations stand in for time, which a busy machine distorts.
func TestComparisonCostGrowsLinearly(t *testing.T) {
	testenv.Slow(t)
	allocations := func(values int) float64 {
		results := limitsUpTo(values)
		return testing.AllocsPerRun(1, func() { require.NoError(t, report.Write(io.Discard, "text", results, report.Options{})) })
	}
	require.Less(t, allocations(200), 5*allocations(50))
}

func BenchmarkComparison(b *testing.B) {
	for _, values := range []int{10, 200, 1000} {
		results := limitsUpTo(values)
		for _, format := range []string{"text", "markdown", "json"} {
			b.Run(fmt.Sprintf("values=%d/%s", values, format), func(b *testing.B) {
				for b.Loop() {
					require.NoError(b, report.Write(io.Discard, format, results, report.Options{}))
				}
			})
		}
	}
}
