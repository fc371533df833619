package size_test

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/internal/sizing/size"
)

// The naive search simulates every limit up to the result with all seeds, because --set lists them.
func TestPilotFindsTheLowestLimitThatMeetsTheGoal(t *testing.T) {
	testenv.Slow(t)
	random := rand.New(rand.NewPCG(testenv.Seed(t), 0))
	for range testenv.Iterations(1, 15) {
		for _, retry := range []string{"", ", retry: {attempts: 2, wait: 50ms}"} {
			text := fmt.Sprintf(`
cluster: {managers: 1, data: 1, workers: 100}
groups: {g: {node_limit: none}}
load: {web: {group: g, via: d1, rate: 100/s, takes: {mean: %dms}, for: 55s%s}}`, 40+random.IntN(40), retry)
			path, options := writeFile(t, text), goal(fmt.Sprintf("web.throttled < %d%%", 1+random.IntN(5)))
			options.Runs = 3

			s := answer(t, path, options).Sizing
			limit, err := strconv.Atoi(best(s))
			require.NoError(t, err)
			require.NotEqual(t, []string{"1"}, s.Lines[0].Values, "no pilot has run")
			require.Equal(t, []string{strconv.Itoa(limit - 1)}, s.Lines[s.Best-2].Values, "the table shows the limit below")

			var limits []string
			for i := range limit {
				limits = append(limits, strconv.Itoa(i+1))
			}
			options.Set = []string{"groups.g.node_limit=" + strings.Join(limits, ",")}
			naive := answer(t, path, options).Sizing
			require.Equal(t, naive.Lines[naive.Best-1], s.Lines[s.Best-1], text)
		}
	}
}

func TestProgressEstimateAllowsForAPilot(t *testing.T) {
	testenv.Slow(t)
	path := writeFile(t, `
cluster: {managers: 1, data: 1, workers: 100}
groups: {g: {node_limit: none}}
load: {web: {group: g, via: d1, rate: 100/s, takes: {mean: 50ms}, for: 55s}}`)
	options := goal("web.throttled < 2%")
	options.Runs = 10
	q, err := size.Read(path, options)
	require.NoError(t, err)
	done := 0
	_, err = q.Answer(t.Context(), 2, func() { done++ })
	require.NoError(t, err)
	require.InEpsilon(t, done, q.Runs(), 0.4)
}

// With one worker, these limits need three batches. With twenty workers, they need one.
func TestBatchesDoNotChangeTheTable(t *testing.T) {
	path := writeFile(t, `
cluster: {managers: 1, data: 1}
groups: {g: {node_limit: none}}
load: {web: {users: 5, group: g, via: d1, rate: 50/s, takes: 50ms, for: 1s}}`)
	var tables []any
	for _, workers := range []int{1, 20} {
		q, err := size.Read(path, size.Options{Set: []string{"groups.g.node_limit=1,2,3,4,5"}, Runs: 4, Seed: 1})
		require.NoError(t, err)
		r, err := q.Answer(t.Context(), workers, nil)
		require.NoError(t, err)
		require.Len(t, r.Sizing.Lines[4].Loads["web"], 4)
		tables = append(tables, r.Sizing.Lines)
	}
	require.Equal(t, tables[0], tables[1])
}
