package world_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

func TestQueueOfChanges(t *testing.T) {
	testenv.Slow(t)
	for name, text := range map[string]string{
		"rules and joins bypass it, and a kill ends the publication": `
cluster: {failure_detection: opensearch}
groups: {g: {node_limit: 1}}
steps:
  - {at: 1s, delay: applier.published, node: d3, for: 20s}
  - {at: 1s, put_group: g, node_limit: 2, expect: [200, took > 9s, took < 12s]}
  - {at: 2s, put_group: g, node_limit: 3, expect: [200, took > 8s, took < 11s]}
  - {at: 3s, put_rule: r, group: g, indices: [logs]}
  - {at: 4s, expect: state.d1.version == state.d3.version + 1}
  - {at: 5s, join: d4}
  - {at: 8s, expect: [state.d1.members == 7, state.d1.version == state.d3.version + 2]}
  - {at: 11s, crash: d3, for: 5s}`,

		"a rule does not delay the next change": `
cluster: {failure_detection: opensearch}
groups: {g: {node_limit: 1}}
steps:
  - {at: 1s, delay: applier.published, node: d3, for: 10s}
  - {at: 1s, put_rule: r, group: g, indices: [logs]}
  - {at: 2s, put_group: g, node_limit: 2}
  - {at: 3s, expect: state.d1.version == state.d3.version + 1}`,

		"a removal goes ahead of queued changes, which then no longer wait": `
cluster: {failure_detection: opensearch}
groups: {g: {node_limit: 1}}
steps:
  - {at: 1s, pause: d3, for: 70s}
  - {at: 20s, put_group: g, node_limit: 2, every: 1s, times: 5, expect: [200, took < 31s]}
  - {at: 49s, expect: state.d1.members == 6}
  - {at: 51s, expect: state.d1.members == 5}`,

		"a leader that is paused briefly keeps it": `
cluster: {failure_detection: opensearch}
groups: {g: {node_limit: 1}}
steps:
  - {at: 1s, delay: applier.published, node: d3, for: 10s}
  - {at: 1s, put_group: g, node_limit: 2, via: d1, expect: 200}
  - {at: 2s, put_group: g, node_limit: 3, via: d1, expect: [200, took > 22s, took < 24s]}
  - {at: 5s, pause: m1, for: 20s}
  - {at: 30s, expect: state.d1.leader == "m1"}`,

		"a leader that is replaced during a pause never publishes it": `
cluster: {failure_detection: opensearch}
groups: {g: {node_limit: 5}}
load: {after: {group: g, via: d1, burst: 5, takes: 100ms, from: 70s}}
steps:
  - {at: 1s, delay: applier.published, node: d3, for: 10s}
  - {at: 1s, put_group: g, node_limit: 6, via: d1, expect: 503}
  - {at: 2s, put_group: g, node_limit: 1, via: d1, expect: 503}
  - {at: 5s, pause: m1, for: 50s}
expect: [load.after.served == 5]`,

		"a run waits for a queue that outlasts the bound on settling": `
cluster: {failure_detection: opensearch, managers: 1, data: 1, delays: {applier.published: 10s}}
groups: {g: {node_limit: 1}}
steps:
  - {at: 1s, put_group: g, node_limit: 2, every: 10ms, times: 40, expect: 200}`,

		"a later step awaits a change that is queued for minutes": `
cluster: {failure_detection: opensearch, managers: 1, data: 1}
groups: {g: {node_limit: 1}}
steps:
  - {at: 1s, delay: applier.published, node: d1, id: lag}
  - {at: 1s, put_group: g, node_limit: 2, via: m1, every: 1s, times: 8}
  - {at: 10s, put_group: g, node_limit: 3, via: m1, id: last, expect: [200, took > 4m]}
  - {after: last, end: lag}`,

		"a run waits for queued changes whose clients are gone": `
cluster: {failure_detection: opensearch, managers: 1, data: 1, coordinators: 1, delays: {applier.published: 10s}}
groups: {g: {node_limit: 1}}
steps:
  - {at: 1s, put_group: g, node_limit: 2, via: c1, every: 10ms, times: 30}
  - {at: 2s, crash: c1, for: 1s}`,
	} {
		t.Run(name, func(t *testing.T) { passesWithSeeds(t, text) })
	}
}

func TestStepAfterAStuckQueueNeverStarts(t *testing.T) {
	f, err := scenario.Parse("test.yaml", []byte(`
cluster: {failure_detection: opensearch, managers: 1, data: 1}
steps:
  - {at: 1s, delay: applier.published, node: m1, id: lag}
  - {at: 1s, put_group: g, id: stuck}
  - {after: stuck, end: lag}`))
	require.NoError(t, err)
	r, err := world.Run(f, world.Options{})
	require.NoError(t, err)
	require.Equal(t, check.Inconclusive, r.Verdict)
	require.Contains(t, fmt.Sprint(r.Checks), "it waits for stuck, which has not ended")
}

func TestNoteOnOverlappingUpdates(t *testing.T) {
	testenv.Slow(t)
	const (
		lag    = "{at: 1s, delay: applier.published, node: d3, for: 5s}"
		update = "{at: %s, put_group: g, node_limit: 2, via: d1}"
	)
	at := func(time string) string { return fmt.Sprintf(update, time) }
	for _, row := range []struct {
		name, detection string
		steps           []string
		noted           bool
	}{
		{"beside a lagging node", "fast", []string{lag, at("1s"), at("2s")}, true},
		{"sent together beside a lagging node", "fast", []string{lag, at("1s"), at("1s")}, true},
		{"queued", "opensearch", []string{lag, at("1s"), at("2s")}, false},
		{"one after the other", "fast", []string{lag, at("1s"), at("7s")}, false},
		{"in a healthy cluster", "fast", []string{at("1s"), at("1s")}, false},
		{"with a rule", "fast", []string{lag, at("1s"), "{at: 2s, put_rule: r, group: g, indices: [logs]}"}, false},
		{"during an election", "fast", []string{"{at: 1s, crash: m1, for: 5s}", "{at: 1s, crash: m2, for: 5s}", at("2s"), at("3s")}, false},
	} {
		t.Run(row.name, func(t *testing.T) {
			r := passesWithSeeds(t, fmt.Sprintf("cluster: {failure_detection: %s}\ngroups: {g: {node_limit: 1}}\nsteps: [%s]",
				row.detection, strings.Join(row.steps, ", ")))
			require.Equal(t, row.noted, strings.Contains(fmt.Sprint(r.Notes), "updates overlapped"), "%v", r.Notes)
			require.Empty(t, r.Warnings)
		})
	}
}
