package world_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

func TestLoadsBehaveLikeRealSendersDuringFaults(t *testing.T) {
	testenv.Slow(t)
	const three = "cluster: {managers: 1, data: 1, coordinators: 3, failure_detection: opensearch}\n"
	for _, row := range []struct{ name, file string }{
		{"a pause catches every worker", three + `
load: {web: {clients: 9, think: 100ms, for: 10s, takes: 50ms}}
steps: [{at: 2s, pause: c2, for: 6s}]
expect: [load.web.from(4s).until(7s).sent == 0]`},
		{"a timeout is retried on another node", three + `
load: {web: {every: 100ms, takes: 50ms, for: 6s, retry: {attempts: 2, timeout: 1s}}}
steps: [{at: 1s, pause: c2, for: 4s}]
expect: [load.web.served == 60, load.web.latency.max > 1s, load.web.latency.max < 1200ms]`},
		{"so is that of a multi-search", three + `
load: {web: {every: 100ms, searches: 3, via: c2, for: 6s, retry: {attempts: 2, timeout: 1s}}}
steps: [{at: 1s, pause: c2, for: 4s}]
expect: [load.web.served == 180, load.web.latency.max < 1200ms]`},
		{"an avoided node delays no further search", three + `
load: {web: {every: 100ms, via: coordinators, for: 8s, retry: {attempts: 2, timeout: 1s, avoid: 1m}}}
steps: [{at: 0s, pause: c2, for: 8s}]
expect: [load.web.served == 80, load.web.from(5s).latency.max < 200ms]`},
		{"a rolling restart leaves one node", three + `
groups: {shop: {node_limit: 4}}
load: {web: {group: shop, every: 100ms, takes: 750ms, for: 12s, retry: {attempts: 3, statuses: [0], avoid: 1m}}}
steps: [{at: 2s, crash: c1, for: 1s}, {at: 6s, crash: c2, for: 1s}]
expect: [load.web.until(2s).throttled == 0, load.web.from(8s).throttled_share > 45%]`},
	} {
		t.Run(row.name, func(t *testing.T) { passesWithSeeds(t, row.file) })
	}
}

func TestNoteWhenCancelAfterPreventsARetry(t *testing.T) {
	for keys, want := range map[string]bool{
		"cancel_after: 1s, retry: {attempts: 3, statuses: [0]}":  true,
		"cancel_after: 3s, retry: {attempts: 3, statuses: [0]}":  false,
		"cancel_after: 1s, retry: {attempts: 3}":                 false,
		"cancel_after: 1s, retry: {attempts: 3, timeout: 600ms}": false,
		"cancel_after: 1s": false,
	} {
		requireNote(t, "load: {web: {burst: 1, takes: 2s, "+keys+"}}", "cancel_after covers all attempts", want)
	}
}

// No expectation depends on the machine's speed: the jobs hold their permits until they give up, and no
// attempt of the last load can be served in time.
func TestLiveLoadsShareTheBalancerAndTimeOut(t *testing.T) {
	testenv.Slow(t)
	f, err := scenario.Parse("test.yaml", []byte(`
cluster: {managers: 1, data: 1, coordinators: 3, failure_detection: opensearch}
groups: {shop: {node_limit: 1}}
load:
  a: {group: shop, via: balancer, burst: 1, takes: 1m, cancel_after: 1s}
  b: {group: shop, via: balancer, burst: 1, takes: 1m, cancel_after: 1s}
  c: {group: shop, via: balancer, burst: 1, takes: 1m, cancel_after: 1s}
  slow: {via: coordinators, burst: 1, takes: 1m, retry: {attempts: 3, timeout: 200ms, avoid: 1m}}
expect:
  - load.a.gave_up + load.b.gave_up + load.c.gave_up == 3
  - load.slow.attempts == 3 and load.slow.gave_up == 1`))
	require.NoError(t, err)
	r, err := world.RunLive(t.Context(), f, world.Options{})
	require.NoError(t, err)
	require.Equal(t, check.Passed, r.Verdict, "%v", r.Checks)
}
