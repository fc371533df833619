package world_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/groupstats"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/wlm"
)

// A counter that is declared but never incremented is 0 everywhere.
func TestEachCounterRisesInARun(t *testing.T) {
	r := requirePassed(t, `
profile: "3.11"
cluster:
  processors: 4
  data: 1
  indices: {logs: {takes: 2s}, costly: {takes: 30s, cpu: 1}}
groups:
  limited: {node_limit: 1, shared_limit: 1}
  queued: {node_limit: 1, queue: 1}
  watched: {node_limit: 1, resiliency_mode: monitor}
  near: {resource_limits: {cpu: 0.6}}
  over: {resource_limits: {cpu: 0.2}}
steps:
  - {at: 1s, search: local, group: limited, index: logs, via: d1, expect: 200}
  - {at: 1100ms, search: shared, group: limited, index: logs, via: d1, expect: 200}
  - {at: 1200ms, search: throttled, group: limited, index: logs, via: d1, expect: 429}
  - {at: 1300ms, search: within, group: watched, index: logs, via: d1, expect: 200}
  - {at: 1400ms, search: beyond, group: watched, index: logs, via: d1, expect: 200}
  - {at: 1500ms, search: holder, group: queued, index: logs, via: d1, takes: 1s, expect: 200}
  - {at: 1600ms, search: waiter, group: queued, index: logs, via: d1, takes: 1s, expect: 200}
  - {at: 1700ms, search: excess, group: queued, index: logs, via: d1, expect: 429}
  - {at: 1800ms, expect: stats.queued.queue.current == 1}
  - {at: 5s, search: cancelled, group: over, index: costly, via: d1, expect: 500}
  - {at: 10s, search: first, group: near, index: costly, via: d1, takes: 4s, expect: 200}
  - {at: 10s, search: second, group: near, index: costly, via: d1, takes: 4s, expect: 200}
  - {at: 13s, search: rejected, group: near, index: logs, via: d1, expect: 429}
`)
	var sum result.Counters
	for _, counters := range r.Groups {
		groupstats.Add(&sum, counters)
	}
	values := map[string]uint64{}
	for _, counter := range groupstats.Of(sum) {
		values[counter.Name] = counter.Value
	}
	for _, counter := range groupstats.Of(wlm.GroupStats{}) {
		if counter.Name == "queue.current" { // This is a gauge, which a step has read.
			continue
		}
		require.NotZero(t, values[counter.Name],
			"nothing raised %s: raise it in package wlm, or add a step to this test if it needs other traffic", counter.Name)
	}
}

// Here c1 coordinates every search. A counter that stays 0 on d1 rises only on coordinators, so an
// expectation about it on d1 needs the note.
func TestEachIdleCounterOfADataNodeGetsANote(t *testing.T) {
	const file = `
cluster:
  processors: 4
  data: 1
  coordinators: 1
  indices: {costly: {takes: 4s, cpu: 1}}
groups: {g: {node_limit: 3, resource_limits: {cpu: 0.2}}}
load: {busy: {group: g, via: c1, every: 300ms, for: 10s}}
expect:
`
	text, counters := file, groupstats.Of(wlm.GroupStats{})
	for _, counter := range counters {
		text += "  - stats.d1.g." + counter.Name + " == 0\n"
	}
	r := run(t, text)
	for _, counter := range counters {
		metric := "stats.d1.g." + counter.Name
		i := slices.IndexFunc(r.Checks, func(c result.Check) bool { return c.Name == "expect "+metric+" == 0" })
		require.GreaterOrEqual(t, i, 0, metric)
		noted := slices.ContainsFunc(r.Notes, func(note result.Warning) bool {
			return strings.Contains(note.Message, metric+" had nothing to count")
		})
		require.Equal(t, r.Checks[i].Verdict == check.Passed, noted,
			"%s is %s: see shardStats in sim/internal/player/observer/notes.go", metric, r.Checks[i].Found)
	}
}
