package size

import (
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
	q := &Question{file: f, count: countOf(f.Filled(), 1, ""), axes: []axis{axisOf("groups.g.node_limit=1")}, options: Options{Sample: true}}
	for budget, want := range map[int]string{9999: "10 seeds", 600: "2 seeds", 15: "1 seed and only the busiest 2s (3 searches, starting at 3m20s)"} {
		q.sample = q.sampleFor(budget, 10)
		require.Equal(t, want, q.sample.String())
		require.Equal(t, budget < 9999, strings.Contains(q.notes(&line{})[0], want))
	}
}
