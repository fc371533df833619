package fastmodel_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/sizing/fastmodel"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// inBothEngines returns the results of a scenario, by engine.
func inBothEngines(t *testing.T, text string) map[string]*result.Result {
	t.Helper()
	f, err := scenario.Parse("both.yaml", []byte(text))
	require.NoError(t, err)
	fast, err := fastmodel.Run(f, 1)
	require.NoError(t, err)
	full, err := world.Run(f, world.Options{Seed: new(uint64(1))})
	require.NoError(t, err)
	return map[string]*result.Result{"fast model": fast, "full simulation": full}
}

func TestSimultaneousEventsHaveOneOrder(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	for _, row := range []struct {
		name, loads string
		served      int // of load a, without a missing shard
	}{
		{"a release precedes an arrival", "a: {group: g, via: m1, index: one, every: 100ms, for: 5s}", 50},
		{"the first load gets the permit", "a: {group: g, via: m1, index: one, every: 1s, for: 20s}, b: {group: g, via: m1, index: one, every: 1s, for: 20s}", 20},
		{"the second load does not", "b: {group: g, via: m1, index: one, every: 1s, for: 20s}, a: {group: g, via: m1, index: one, every: 1s, for: 20s}", 0},
		// A node has room for 4 shards, which the first two searches of each burst take.
		{"a burst arrives in order", "a: {via: m1, index: six, burst: 10, every: 1s, for: 20s}", 2 * 20},
	} {
		for engine, r := range inBothEngines(t, `
cluster:
  {managers: 1, data: 3, latency: 0s, workers: 2, queue: 2, placement: balanced,
   indices: {one: {shards: 1, takes: 100ms}, six: {shards: 6, replicas: 0, takes: 100ms}}}
groups: {g: {node_limit: 1}}
load: {`+row.loads+`}`) {
			require.Equal(t, row.served, r.Loads["a"].Served-r.Loads["a"].Partial, "%s, in the %s", row.name, engine)
		}
	}
}

// Eight searches get a shared permit from d2, and wait on d1 for its only worker. The two nodes have room
// for 20 shards, which the first five searches take. If all eight resumed at once, most would lack a shard.
func TestSearchesWithSharedPermitsResumeInOrder(t *testing.T) {
	text := `
cluster:
  {managers: 1, data: 2, latency: 1ms, workers: 1, queue: 9, placement: balanced,
   indices: {two: {shards: 2, takes: 100ms}, four: {shards: 4, replicas: 1, takes: 10ms}}}
groups: {g: {shared_limit: 8}}
load:
  busy: {via: m1, index: two, size: 0, every: 1s, for: 10s}
`
	for i := range 8 {
		text += fmt.Sprintf("  a%d: {group: g, via: d1, index: four, size: 0, every: 1s, from: %dms, for: 10s}\n", i, 15+5*i)
	}
	for engine, r := range inBothEngines(t, text) {
		var whole []int
		for i := range 8 {
			load := r.Loads[fmt.Sprint("a", i)]
			whole = append(whole, load.Served-load.Partial)
		}
		require.Equal(t, []int{10, 10, 10, 10, 10, 0, 0, 0}, whole, "served in full in the %s", engine)
	}
}
