package world_test

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// holds requires that every check passed.
func holds(t *testing.T, r *result.Result) {
	t.Helper()
	for _, c := range r.Checks {
		if c.Verdict == check.Failed || c.Verdict == check.Inconclusive {
			t.Errorf("%s: %s: %s", c.Name, c.Verdict, c.Message)
		}
	}
	require.Equal(t, check.Passed, r.Verdict)
}

// Each scenario tests one kind of step. Its "about" is the name of its subtest.
func TestEveryKindOfStep(t *testing.T) {
	testenv.Slow(t)
	paths, err := filepath.Glob("testdata/steps/*.yaml")
	require.NoError(t, err)
	require.NotEmpty(t, paths)
	for _, path := range paths {
		f, err := scenario.Read(path)
		require.NoError(t, err)
		t.Run(f.About, func(t *testing.T) {
			t.Log(path)
			r, err := world.Run(f, world.Options{Path: path})
			require.NoError(t, err)
			holds(t, r)
		})
	}
}

// Whatever lasts ends with a step.
func TestAStepEndsWhatAnEarlierOneBegan(t *testing.T) {
	testenv.Slow(t)
	for name, text := range map[string]string{
		"a cut": `
steps:
  - {at: 1s, link: [d1, rest], loss: 1, id: cut}
  - {at: 60s, expect: state.m1.members == 5}
  - {at: 61s, end: cut}
  - {at: 120s, expect: [state.m1.members == 6, state.d1.members == 6]}
`,
		"a slow link": `
steps:
  - {at: 1s, link: [m1, rest], latency: 1s, id: slow}
  - {at: 2s, search: during, expect: took > 1s}
  - {at: 10s, end: slow}
  - {at: 11s, search: after, expect: took < 100ms}
`,
		"a crash": `
steps:
  - {at: 1s, crash: d2, id: down}
  - {at: 59s, search: during, via: d2, expect: 0}
  - {at: 60s, end: down}
  - {at: 120s, search: after, via: d2, expect: 200}
`,
		"an absence": `
steps:
  - {at: 1s, leave: d2, id: away}
  - {at: 60s, end: away}
  - {at: 120s, expect: state.m1.members == 6}
`,
		"a full disk": `
steps:
  - {at: 1s, fail: disk, node: d2, id: full}
  - {at: 2s, put_group: a, expect: 200}
  - {at: 3s, expect: state.d2.version < state.d1.version}
  - {at: 4s, end: full}
  - {at: 60s, expect: state.d2.version == state.m1.version}
`,
		"delays of a named step, and only the one that is named": `
steps:
  - {at: 1s, delay: coordinator.merge, node: m1, only: first, id: one}
  - {at: 1s, delay: coordinator.merge, node: m1, only: second, id: two}
  - {at: 1s, delay: coordinator.merge, node: d1, by: 1s, id: each}
  - {at: 2s, search: first, expect: [took > 1s, took < 2s]}
  - {at: 2s, search: second, expect: [took > 2s, took < 3s]}
  - {at: 2s, search: third, expect: took < 100ms}
  - {at: 2s, search: slow, via: d1, expect: took > 1s}
  - {at: 3s, end: one}
  - {at: 4s, end: two}
  - {at: 4s, end: each}
  - {at: 5s, search: after, via: d1, expect: took < 100ms}
`,
		"a delay of gossip keeps the order of a grant and its release": `
cluster: {managers: 1, data: 1, coordinators: 1, indices: {logs: {takes: 10ms}}}
groups: {g: {shared_limit: 1}}
steps:
  - {at: 1s, search: first, group: g, via: c1, takes: 1s, expect: 200}
  - {at: 3s, delay: gossip, node: d1, for: 2s}
  - {at: 3100ms, search: unanswered, group: g, via: c1, expect: 429}
  - {at: 4s, expect: permits.d1.g.shared == 0}
  - {at: 6s, search: last, group: g, via: c1, expect: 200}
`,
		"a delay of gossip that ends in a pause": `
cluster: {managers: 1, data: 1, coordinators: 1}
steps:
  - {at: 1s, search: first, via: c1, expect: 200}
  - {at: 3s, delay: gossip, node: c1, for: 2s}
  - {at: 3100ms, search: held, via: c1, expect: [200, took > 4s]}
  - {at: 4s, pause: c1, for: 4s}
`,
		"a crash loses the delayed gossip": `
cluster: {managers: 1, data: 1, coordinators: 1}
steps:
  - {at: 1s, search: first, via: c1, expect: 200}
  - {at: 3s, delay: gossip, node: d1, for: 1s}
  - {at: 3100ms, search: lost, via: c1, expect: 500}
  - {at: 3500ms, crash: d1, for: 5s}
  - {at: 20s, search: last, via: c1, expect: 200}
`,
		"delays of a disk and of gossip": `
steps:
  - {at: 1s, delay: disk, node: leader, by: 1s, id: slow}
  - {at: 2s, put_group: a, expect: took > 1s}
  - {at: 10s, end: slow}
  - {at: 11s, put_group: b, expect: took < 1s}
  - {at: 20s, delay: gossip, node: d1, id: starved}
  - {at: 21s, search: during, expect: [200, took > 1500ms]}
  - {at: 23s, end: starved}
  - {at: 30s, search: after, expect: shards.failed == 0}
`,
	} {
		t.Run(name, func(t *testing.T) { holds(t, run(t, text)) })
	}
}

func TestADelayOfOneSearchOrGroupLetsTheOthersPass(t *testing.T) {
	holds(t, run(t, `
groups: {slow: {node_limit: 1}, fast: {node_limit: 1}}
steps:
  - {at: 1s, delay: wlm.acquired, node: m1, only: slow, by: 1s}
  - {at: 1s, delay: coordinator.merge, node: m1, only: late, by: 3s}
  - {at: 2s, search: one, group: slow, expect: [took > 1s, took < 2s]}
  - {at: 2s, search: two, group: fast, expect: took < 100ms}
  - {at: 2s, search: late, expect: took > 3s}
`))
}

// Steps come after the end of others: of a request, of a fault on several nodes, and of
// all executions of a repeated step.
func TestAStepComesAfterAnother(t *testing.T) {
	holds(t, run(t, `
cluster: {latency: 1ms, indices: {logs: {takes: 1s}}}
steps:
  - {at: 1s, search: first}
  - {after: first, at: 2s, search: second}
  - {after: second, search: third, expect: 200}
  - {at: 3900ms, expect: [first.status == 200, second.status == 0]}
  - {at: 5100ms, expect: [second.status == 200, third.status == 0]}
  - {at: 6100ms, expect: third.status == 200}
  - {at: 7s, search: repeated, every: 2s, times: 3}
  - {after: repeated, put_group: a, expect: 200}
  - {at: 11900ms, get_groups: early, expect: len(groups) == 0}
  - {at: 20s, delay: datanode.answer, node: all, for: 10s, id: held}
  - {after: held, search: last, expect: [200, took < 2s]}
`))
}
