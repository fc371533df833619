package size

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

func TestLongTraceLosesSeedsAndThenQuietPeriods(t *testing.T) {
	f, err := scenario.Parse("f.yaml", []byte("groups: {g: {node_limit: 1}}\nload: {l: {trace: t.csv, via: d1}}"))
	require.NoError(t, err)
	rows := make([]scenario.Traced, 50) // a burst outside the group
	for _, second := range []time.Duration{100, 200, 201, 202, 300} {
		rows = append(rows, scenario.Traced{At: second * time.Second, Group: "g", Duration: 5 * time.Second})
	}
	f = f.WithTrace("t.csv", rows)
	q := &Question{file: f, count: countOf(f.Filled(), 1, ""), axes: axes{parseAxis("groups.g.node_limit=1")}, options: Options{Sample: true}}
	for budget, want := range map[int]string{9999: "10 seeds", 600: "2 seeds", 15: "1 seed and only the busiest 2s (3 searches, starting at 3m20s)"} {
		q.sample = q.sampleFor(budget, 10)
		require.Equal(t, want, q.sample.String())
		e := explanation{finding: &finding{q: q, sample: q.sample, candidates: []candidate{{}}}, offered: candidate{file: f}}
		require.Equal(t, budget < 9999, strings.Contains(e.notes()[0], want))
	}
}

// Retries cannot be counted. The sample has a long plateau of 3, and misses a burst of 6.
func TestMisleadingSampleIsReplacedByTheWholeTrace(t *testing.T) {
	trace := "time,user,duration\n" + strings.Repeat("0s,ann,1s\n", 6)
	for second := 10; second < 70; second++ {
		trace += fmt.Sprintf("%ds,bob,%dms\n", second, map[bool]int{true: 10, false: 2900}[second < 40])
	}
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "t.csv"), []byte(trace), 0o666))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "f.yaml"), []byte("groups: {g: {}}\nload: {l: {trace: t.csv, group: g, via: d1, retry: {attempts: 2}}}"), 0o666))
	for goal, want := range map[string]string{
		"g.throttled < 1%":  `Start with node_limit 6 for group "g". It is the smallest limit that throttles under 1% of the searches in group "g".`,
		"g.throttled < 25%": `Start with node_limit 3 for group "g". It is the smallest limit that throttles under 25% of the searches in group "g" in the busiest period of the trace.`,
	} {
		q, err := Read(filepath.Join(dir, "f.yaml"), Options{Goals: []string{goal}, Runs: 1})
		require.NoError(t, err)
		q.sample.long = true
		q.sample.period, q.sample.offset = q.busiestPeriod(100) // Each search costs 5.
		require.Len(t, q.sample.period, 20)
		require.Greater(t, q.sample.offset, 10*time.Second)
		r, err := q.Answer(t.Context(), 1, nil)
		require.NoError(t, err)
		require.Equal(t, want, r.Sizing.Answer[0]+" "+r.Sizing.Answer[2])
	}
}

// The searches of the busiest period take far longer than the log's mean, but no longer than they did in the log.
func TestSlowPeriodOfABusyLogIsNotTakenForQueueing(t *testing.T) {
	trace := "time,duration\n"
	for second := range 200 {
		trace += fmt.Sprintf("%ds,%dms\n", second, map[bool]int{true: 10, false: 2900}[second < 180])
	}
	const file = `
imported: {distortions: [{kind: queueing}]}
groups: {g: {}}
load: {l: {trace: t.csv, group: g, via: d1, from: 1m}}`
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "t.csv"), []byte(trace), 0o666))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "f.yaml"), []byte(file), 0o666))

	q, err := Read(filepath.Join(dir, "f.yaml"), Options{Goals: []string{"g.served > 99%"}, Runs: 1})
	require.NoError(t, err)
	q.sample.long = true
	q.sample.period, q.sample.offset = q.busiestPeriod(100)
	require.Len(t, q.sample.period, 20)
	r, err := q.Answer(t.Context(), 1, nil)
	require.NoError(t, err)
	require.Equal(t, []string{"3"}, r.Sizing.Recommended)
}
