package survey_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/queue"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/sim/simtest"
	"github.com/wlmsim/wlmsim/sim/survey"
)

const known = `
cluster: {managers: 1, data: 3, workers: 4, queue: 100, latency: 100us..500us, indices: {dash: {shards: 3, takes: {p50: 40ms, p99: 200ms}}, nightly-2026.12.01: {shards: 2, takes: {mean: 60ms}}}}
load:
  a: {index: dash, rate: 18/s, for: 4m, size: 0}
  b: {index: nightly-2026.12.01, rate: 4/s, for: 4m, size: 0}
`

// A cluster with a known load is described by what it says of itself, and the description
// behaves like it.
func TestAnImportedClusterBehavesLikeTheOriginal(t *testing.T) {
	mean := func(f *scenario.File) (time.Duration, error) {
		r, err := queue.Run(f, 1)
		if err != nil {
			return 0, err
		}
		return time.Duration(r.Searches.Latency.Mean * float64(time.Millisecond)), nil
	}
	var draft *survey.Draft
	simtest.Run(t, simtest.Options{Scenario: known}, func(c *simtest.Cluster) {
		seen, err := survey.Watch(c.Context(), survey.Login{URL: c.URL("m1"), Transport: c.Transport()}, 3*time.Minute, func(time.Duration) {})
		require.NoError(t, err)
		draft = seen.Draft(40)
	})
	require.NoError(t, draft.Fit(mean))
	imported, err := scenario.Parse("imported.yaml", draft.Text())
	require.NoError(t, err)
	original, err := scenario.Parse("known.yaml", []byte(known))
	require.NoError(t, err)
	want, err := queue.Run(original, 7)
	require.NoError(t, err)
	got, err := queue.Run(imported, 7)
	require.NoError(t, err)
	rates := map[string]float64{}
	for _, l := range imported.Load {
		rates[l.Name] = l.Rate.Count
	}
	require.InEpsilon(t, 18, rates["dash"], 0.05)
	require.InEpsilon(t, 4, rates["nightly"], 0.05)
	require.InEpsilon(t, want.Loads["a"].Latency.P50, got.Loads["dash"].Latency.P50, 0.1)
	require.InEpsilon(t, want.Loads["b"].Latency.P50, got.Loads["nightly"].Latency.P50, 0.1)
}
