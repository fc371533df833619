package world_test

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

func TestSlowShardsHoldTheirThreads(t *testing.T) {
	testenv.Slow(t)
	for name, text := range map[string]string{
		// In 10 s, 4 threads start 4 × ⌈10 / 0.52⌉ = 80 shards, and 20 more are left in the queue. The other
		// 300 of 400 are rejected. A shard waits for five rounds of 520 ms, and is served in the sixth.
		"an overloaded pool serves at its capacity, and recovers at once": `
cluster: {coordinators: 1, managers: 1, workers: 4, queue: 20, indices: {logs: {shards: 3, takes: 20ms}}}
load: {web: {every: 25ms, for: 13s, size: 0}}
steps: [{at: 1s, delay: shards, node: d2, by: 500ms, for: 10s, id: hot}]
expect:
  - load.web.during(hot).partial >= 298 && load.web.during(hot).partial <= 302
  - load.web.during(hot).latency.max > 3s && load.web.during(hot).latency.max < 3150ms
  - load.web.from(11700ms).latency.max < 50ms`,

		// Service is uniform in 0..100 ms, so E[S] = 50 ms and E[S²] = 3333 ms². At 10 arrivals a second, the
		// Pollaczek–Khinchine formula gives a wait of 0.01 × 3333 / (2 × 0.5) = 33 ms.
		"the mean latency is that of an M/G/1 queue": `
cluster: {managers: 1, data: 1, workers: 1, latency: 1us, indices: {logs: {takes: 0s}}}
load: {web: {via: m1, rate: 10/s, for: 200s, size: 0}}
steps: [{at: 0s, delay: shards, node: d1, by: 0s..100ms}]
expect: [load.web.latency.mean > 73ms, load.web.latency.mean < 93ms]`,

		"delays add up, count towards the timeout, and outlast a restart": `
cluster: {managers: 1, data: 1, indices: {logs: {takes: 100ms}}}
steps:
  - {at: 1s, delay: shards, node: d1, by: 200ms}
  - {at: 1s, delay: shards, node: all, by: 300ms, for: 3s}
  - {at: 2s, search: both, via: m1, expect: [200, took > 600ms, took < 650ms]}
  - {at: 2s, search: timed, via: m1, timeout: 400ms, expect: [200, timed_out, shards.failed == 0, took < 450ms]}
  - {at: 5s, crash: d1, for: 1s}
  - {at: 15s, search: one, via: m1, expect: [200, took > 300ms, took < 350ms]}`,

		"a run waits for a shard that is slower than its other bounds": `
cluster: {managers: 1, data: 1, queue: 1}
steps:
  - {at: 1s, delay: shards, node: d1, by: 10m, for: 1s}
  - {at: 1500ms, search: slow, via: m1, expect: [200, took > 10m]}`,
	} {
		t.Run(name, func(t *testing.T) {
			require.Empty(t, passesWithSeeds(t, text).Warnings)
		})
	}
}

func TestSlowShardsOnANodeWithoutShardsWarn(t *testing.T) {
	r := passesWithSeeds(t, `
cluster: {managers: 1, data: 1}
steps: [{at: 0s, delay: shards, node: m1, by: 1s}, {at: 1s, search: s, via: m1, expect: took < 1s}]`)
	require.Contains(t, warningsOf(r), "no shard was searched on m1")
}

func TestSlowShardsAreValidated(t *testing.T) {
	for keys, want := range map[string]string{"": `missing "by"`, ", by: 1s, count: 1": "affects the whole node"} {
		_, err := scenario.Parse("test.yaml", []byte("steps: [{at: 1s, delay: shards, node: d1"+keys+"}]"))
		require.ErrorContains(t, err, want)
	}
}

// If the delay held no thread, each search would take 200 ms. The last one takes 1.6 s instead, and the
// bound leaves room for a busy machine that spreads out the burst.
func TestLiveSlowShardsHoldTheirThreads(t *testing.T) {
	testenv.Slow(t)
	f, err := scenario.Parse("test.yaml", []byte(`
cluster: {managers: 1, data: 1, workers: 1}
load: {web: {via: m1, from: 100ms, burst: 8, size: 0}}
steps: [{at: 0s, delay: shards, node: d1, by: 200ms}]
expect: [load.web.served == 8, load.web.latency.max > 500ms]`))
	require.NoError(t, err)
	r, err := world.RunLive(context.Background(), f, world.Options{})
	require.NoError(t, err)
	require.Equal(t, check.Passed, r.Verdict, "%v", r.Checks)
}
