package fastmodel_test

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/internal/player/load"
	"github.com/wlmsim/wlmsim/sim/internal/sizing/fastmodel"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// generateReplay returns a crowded scenario with a trace, and a node to take down or "". Each feature that
// depends on the seed is rare, so that it is often the only one.
func generateReplay(t *testing.T, random *rand.Rand) (f *scenario.File, down string) {
	pick := func(options ...string) string { return options[random.IntN(len(options))] }
	rarely := func(usual string, options ...string) string {
		if random.IntN(8) > 0 {
			return usual
		}
		return pick(options...)
	}
	client := func() string {
		return "via: " + pick("trace", "trace", "d1", "all", "balancer", "[d1, d2]", pick("random", "data", "{d1: 1, d2: 3}")) +
			pick("", ", size: 0", ", timeout: 60ms", ", cancel_after: 80ms", ", group: b", ", allow_partial: false") +
			pick("", ", retry: {attempts: 3}", ", retry: {attempts: 3, wait: 20ms, timeout: 70ms, avoid: 50ms, jitter: "+rarely("none", "full", "equal")+"}")
	}
	text := fmt.Sprintf(`
cluster:
  managers: 1
  data: %s
  coordinators: %s
  workers: %s
  queue: %s
  latency: %s
  indices: {logs: {shards: %s, replicas: %s, takes: {mean: 30ms}}, shop: {takes: {mean: 30ms}}}
groups:
  a: {by: username, node_limit: %s%s}
  b: {by: username, node_limit: 2}
rules:
  byIndex: {group: a, indices: [logs]}
  byUser: {group: b, users: [ann]}
  byRole: {group: a, roles: [analyst]}
load:
  first: {trace: t.csv, %s}
%s`,
		pick("2", "3"), pick("0", "1", "2"), pick("1", "3", "20"), pick("2", "1000"),
		rarely(pick("0s", "10us", "5ms"), "1ms..9ms"), pick("1", "3", "14"), pick("0", "1"),
		pick("1", "3"), rarely("", ", shared_limit: 2"), client(),
		pick("", "  second: {trace: t.csv, from: 7ms, "+client()+"}", rarely("", "  second: {rate: 50/s, for: 500ms, via: d1}", "  second: {burst: 3, via: d1}")))
	f, err := scenario.Parse("replay.yaml", []byte(text))
	require.NoError(t, err, text)

	lacks := pick("", "", "duration", "node", rarely("", "time"))
	rows := make([]scenario.Traced, 40)
	for i := range rows {
		row := scenario.Traced{
			At:          time.Duration(i/2) * 20 * time.Millisecond,
			User:        pick("ann", "bob"),
			Roles:       []string{pick("analyst", "guest")},
			Index:       pick("logs", "logs", "shop", "*"),
			Node:        pick("d1", "d2"),
			ServiceTime: time.Duration(random.IntN(2)*20-1) * time.Millisecond,
			Duration:    time.Duration(1+random.IntN(100)) * time.Millisecond,
		}
		switch {
		case i%4 > 0:
		case lacks == "duration":
			row.Duration, row.ServiceTime = 0, 10*time.Millisecond
		case lacks == "time":
			row.Duration, row.ServiceTime = 0, -1
		case lacks == "node":
			row.Node = ""
		}
		rows[i] = row
	}
	t.Log(text, "\nsome rows lack: ", lacks)
	return f.WithTrace("t.csv", rows).Filled(), pick("", "", "d1", "d2")
}

// Package size runs only one seed where load.IgnoresSeed holds. This fails if the model makes a random choice
// of which that function does not know.
func TestSeedsHaveEqualResultsWhereOneIsSkipped(t *testing.T) {
	seed := testenv.Seed(t)
	files := testenv.Iterations[uint64](300, 5000)
	var tried, skipped uint64
	for i := range files {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, i))
			f, down := generateReplay(t, random)
			tried++
			if !load.IgnoresSeed(f, down) {
				return
			}
			skipped++
			first, err := fastmodel.RunContext(t.Context(), f, random.Uint64(), fastmodel.Options{Down: down})
			require.NoError(t, err)
			second, err := fastmodel.RunContext(t.Context(), f, random.Uint64(), fastmodel.Options{Down: down})
			require.NoError(t, err)
			second.Seed = first.Seed
			require.Equal(t, first, second, "with %q down", down)
		})
	}
	require.GreaterOrEqual(t, skipped, tried/4)
}

// The model learns a search's shards in real time, which must not count towards the search's own deadline.
func TestRealTimeCancelsNoSearch(t *testing.T) {
	f, err := scenario.Parse("f.yaml", []byte(`
cluster: {latency: 0s, settings: {search.cancel_after_time_interval: 1micros}}
load: {l: {burst: 1, via: d1, takes: 0s}}`))
	require.NoError(t, err)
	r, err := fastmodel.Run(f, 1)
	require.NoError(t, err)
	require.Equal(t, 1, r.Loads["l"].Served)
}
