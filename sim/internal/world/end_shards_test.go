package world_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/world"
)

// In each file, a request takes longer than the default limit of "settles", while its shards are working.
func TestSlowSearchIsNoHang(t *testing.T) {
	testenv.Slow(t)
	const largePool = "cluster: {nodes: 1, processors: 64, queue: 100, indices: {logs: {takes: 3s, "
	for _, c := range []struct {
		name, text string
		seconds    float64 // the service times, divided by the number of shards that are searched concurrently
	}{
		{"an index that a step creates", `cluster: {nodes: 1, workers: 1}
steps: [{at: 0s, create_index: slow, shards: 1, takes: 10s}]
load: {l: {index: slow, from: 1s, burst: 40}}
expect: [load.l.served == 40]`, 400},
		{"a created index beside retries", `cluster: {nodes: 1}
groups: {g: {node_limit: 1}}
steps: [{at: 0s, create_index: slow, shards: 1, takes: 10m}, {at: 1s, search: a, group: g, index: slow, expect: 200}]
load: {l: {group: g, index: logs, from: 2s, burst: 1, retry: {attempts: 2000, wait: 1s}}}
expect: [load.l.served == 1]`, 600},
		{"beside retries that time out", `cluster: {nodes: 1, queue: 10}
steps: [{at: 0s, create_index: slow, shards: 1, takes: 20m}, {at: 1s, search: a, index: slow, expect: 200}]
load: {l: {index: logs, from: 2s, burst: 1, takes: 2s, retry: {attempts: 500, timeout: 1s, wait: 1s}}}`, 1200},
		{"one shard after another", largePool + `shards: 200}}}
groups: {g: {settings: {search.max_concurrent_shard_requests: 1}}}
steps: [{at: 1s, search: a, group: g, expect: 200}]`, 600},
		{"one shard after another, beside retries", largePool + `shards: 200}}}
groups: {g: {node_limit: 1, settings: {search.max_concurrent_shard_requests: 1}}}
steps: [{at: 1s, search: a, group: g, expect: 200}]
load: {l: {group: g, from: 2s, burst: 1, takes: 0s, retry: {attempts: 2000, wait: 1s}}}`, 600},
		{"one item after another", largePool + `shards: 1}}}
steps: [{at: 1s, search: a, searches: 200, max_concurrent: 1, expect: 200}]`, 600},
		{"each retry visits its shards one by one", largePool + `shards: 200}}}
groups: {g: {settings: {search.max_concurrent_shard_requests: 1}}}
load: {l: {group: g, burst: 1, retry: {attempts: 15, timeout: 590s, wait: 1ms}}}`, 15 * 590},
		{"a search that a step awaits", largePool + `shards: 1000}}}
groups: {g: {settings: {search.max_concurrent_shard_requests: 1}}}
steps: [{at: 1s, search: a, group: g, expect: 200}, {after: a, search: b, takes: 0s, expect: 200}]`, 3000},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := run(t, c.text)
			holds(t, r)
			require.InDelta(t, c.seconds, r.SimulatedSeconds, 5)
		})
	}
}

func TestHeavyTailIsNoHang(t *testing.T) {
	testenv.Slow(t)
	longest := 0.0
	for seed := range uint64(20) {
		r := run(t, `
cluster: {nodes: 1, queue: 10, indices: {logs: {shards: 4, takes: {min: 200ms, alpha: 1.1}}}}
load: {web: {rate: 5/s, for: 1m}}`, func(o *world.Options) { o.Seed = &seed })
		holds(t, r)
		require.Zero(t, r.Loads["web"].GaveUp, "seed %d", seed)
		longest = max(longest, r.SimulatedSeconds)
	}
	require.Greater(t, longest, 600.0, "some seed must draw a very slow search")
}

func TestHangFailsSoonAlthoughShardsAreBusy(t *testing.T) {
	testenv.Slow(t)
	const retry = "retry: {attempts: 1000000, timeout: 1s, wait: 1s}"
	for _, c := range []struct{ name, text string }{
		{"every retry hangs too", `cluster: {nodes: 1, delays: {coordinator.merge: 600h}}
load: {l: {burst: 2, takes: 10ms, ` + retry + `}}`},
		{"another client's retries time out", `cluster: {nodes: 1, queue: 10, delays: {coordinator.merge: 600h}}
steps: [{at: 1s, search: stuck}]
load: {l: {burst: 1, takes: 2s, ` + retry + `}}`},
		{"a step creates a slow index", `cluster: {nodes: 1, delays: {coordinator.merge: 600h}}
steps: [{at: 1s, create_index: slow, takes: 2m}, {at: 2s, search: stuck, index: slow}]`},
		// This run would pass after an hour if wlmsim waited for any shard search, and not only for an overdue one.
		{"another client's retries outlast the hang", `
cluster: {nodes: 1, queue: 10, indices: {logs: {shards: 20}, small: {shards: 1}}, delays: {coordinator.merge: 1h}}
steps: [{at: 1s, search: stuck, index: logs}]
load: {l: {index: small, burst: 1, takes: 3s, retry: {attempts: 200, timeout: 2s, wait: 30s}}}`},
		{"another client's retries need few shards", `
cluster: {nodes: 1, processors: 64, queue: 200, indices: {logs: {shards: 200}, small: {shards: 1}}, delays: {coordinator.merge: 600h}}
steps: [{at: 1s, search: stuck, index: logs}]
load: {l: {index: small, burst: 1, takes: 2s, ` + retry + `}}`},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := run(t, c.text)
			require.Equal(t, check.Failed, settlesOf(r).Verdict)
			require.Contains(t, settlesOf(r).Message, "requests without a response")
			require.Less(t, r.SimulatedSeconds, 600.0)
		})
	}
}

// The retries use up the budget of tasks while the slow search runs. After its cancellation no shard is due, so the
// run must not wait for the end that it would have had. By then, the stuck search would have got its response.
func TestHangFailsSoonAfterASlowSearchIsCancelled(t *testing.T) {
	testenv.Slow(t)
	r := run(t, `
cluster: {nodes: 1, queue: 10, delays: {coordinator.merge: 1h}}
steps: [{at: 0s, create_index: slow, shards: 1, takes: 10h}, {at: 1s, search: stuck, index: logs}]
load:
  cancelled: {index: slow, from: 1s, burst: 1, cancel_after: 15m}
  retrying: {index: logs, from: 2s, burst: 1, takes: 2s, retry: {attempts: 300, timeout: 1s, wait: 1s}}`)
	require.Equal(t, check.Failed, settlesOf(r).Verdict)
	require.Less(t, r.SimulatedSeconds, 1200.0)
}

func TestHangAfterASlowSearchFailsAtTheLimit(t *testing.T) {
	testenv.Slow(t)
	r := run(t, `
cluster: {nodes: 1, queue: 1, indices: {logs: {shards: 1}}, delays: {coordinator.merge: 600h}}
steps: [{at: 1s, search: stuck, takes: 70s}]`)
	require.Contains(t, settlesOf(r).Message, "within the bound of 48m55")
	require.Less(t, r.SimulatedSeconds, 3000.0, "the run waits a minute before it lifts the faults, and then the bound")
}
