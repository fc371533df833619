package worldtest

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

const generated = "generated: true\ncluster: {managers: 1, data: 1, indices: {logs: {}, zones: {}}, aliases: {latest: [logs, zones]}}\n"

// The searches end in another order than they began, and both a remote and a local owner count them.
func TestConcurrentSearchesWithOneOpaqueIDAreToldApart(t *testing.T) {
	for _, via := range []string{"m1", "d1"} {
		r, byName := verdicts(t, generated+`groups: {g: {node_limit: 1, shared_limit: 2}}
steps:
  - {at: 0ms, search: dashboard-1, group: g, via: `+via+`, takes: 3s, expect: 200}
  - {at: 100ms, search: dashboard-2, group: g, via: `+via+`, takes: 2s, expect: 200}
  - {at: 200ms, search: dashboard-3, group: g, via: `+via+`, takes: 1s, timeout: 5s, expect: 200}
  - {at: 300ms, search: dashboard-4, group: g, via: `+via+`, expect: 429}`)
		require.Equal(t, check.Passed, r.Verdict, "%v", r.Checks)
		for _, name := range []string{"admission_matches", "grants_match", "one_outcome", "permits_bounded", "permits_return", "rejection_justified"} {
			require.Equal(t, check.Passed, byName[name], name)
		}
	}
}

func TestOverlappingPermitMessagesOfOneOpaqueIDAreToldApart(t *testing.T) {
	r, byName := verdicts(t, generated+`groups: {g: {shared_limit: 3}}
steps:
  - {at: 0ms, link: [m1, d1], latency: 40ms, for: 5s}
  - {at: 100ms, search: dashboard-1, group: g, via: m1, takes: 1s, expect: 200}
  - {at: 110ms, search: dashboard-2, group: g, via: m1, takes: 1s, expect: 200}`)
	require.Equal(t, check.Passed, r.Verdict, "%v", r.Checks)
	require.Equal(t, check.Passed, byName["grants_match"])
}

func TestOnlyGeneratedTestsWaitForAbandonedContexts(t *testing.T) {
	const steps = "steps: [{at: 0s, search: s, scroll: 20s}, {at: 0s, open_pit: p, keep_alive: 30s}]"
	r, byName := verdicts(t, generated+steps)
	require.Equal(t, check.Passed, byName["idle gauges"])
	require.GreaterOrEqual(t, r.SimulatedSeconds, 30.0)

	r, byName = verdicts(t, steps)
	require.NotContains(t, byName, "idle gauges")
	require.Less(t, r.SimulatedSeconds, 20.0)
}

func TestOnlyTheKeyOrTheReleasedSentenceMakesARunStrict(t *testing.T) {
	const released = "about: A generated test, which is checked more strictly as long as it has this sentence.\n"
	for head, strict := range map[string]bool{
		"generated: true\nabout: An abandoned scroll expires.\n": true,
		released:                     true,
		"about: A generated test.\n": false,
	} {
		_, byName := verdicts(t, head+"cluster: {managers: 1, data: 1}\nsteps: [{at: 0s, search: s}]")
		_, checked := byName["idle gauges"]
		require.Equal(t, strict, checked, head)
	}
}

// The run waits only for the keep-alives in its file, so a scroll that the test opens looks like a leak.
func TestIdleGaugesFailOnAContextThatStaysOpen(t *testing.T) {
	f, err := scenario.Parse("test.yaml", []byte(generated))
	require.NoError(t, err)
	var beginErr error
	r, err := world.Drive(f, world.Options{}, func(c *world.Cluster) {
		_, beginErr = c.Begin("{search: s, index: logs, scroll: 1h}")
	})
	require.NoError(t, err)
	require.NoError(t, beginErr)
	require.Equal(t, check.Failed, r.Verdict)
	require.Contains(t, r.Summary, "node d1, open scroll contexts: 1")
}

func TestIndexOfAGeneratedTestReturnsToItsAlias(t *testing.T) {
	r, _ := verdicts(t, generated+`steps:
  - {at: 0s, delete_index: zones}
  - {at: 1s, create_index: zones, shards: 3}
  - {at: 2s, search: s, index: latest, expect: shards.total == 4}`)
	require.Equal(t, check.Passed, r.Verdict, "%v", r.Checks)
}
