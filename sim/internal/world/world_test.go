package world_test

import (
	"testing"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// After a live run, a memberlist probe can wait for its timeout, which is longer than goleak waits.
func TestMain(m *testing.M) {
	testenv.UseOneProcessor()
	goleak.VerifyTestMain(m, goleak.IgnoreAnyFunction("github.com/hashicorp/memberlist.(*Memberlist).probeNode"))
}

// run runs a valid file.
func run(t testing.TB, text string, options ...func(*world.Options)) *result.Result {
	t.Helper()
	f, err := scenario.Parse("test.yaml", []byte(text))
	require.NoError(t, err)
	o := world.Options{Path: "test.yaml"}
	for _, option := range options {
		option(&o)
	}
	r, err := world.Run(f, o)
	require.NoError(t, err)
	return r
}

func TestANodeThrottlesWithANewGroupBeforeItsListenersRun(t *testing.T) {
	holds(t, run(t, `
groups: {early: {node_limit: 1}}   # 3.10 throttles nobody until it has applied the first limit
steps:
  - {at: 10s, delay: applier.published, node: d2, for: 2s}
  - {at: 10s, put_group: late, node_limit: 1, expect: 200}
  - {at: 11s, search: one, group: late, via: d2, takes: 5s, expect: [200, permit]}
  - {at: 11s, search: two, group: late, via: d2, expect: 429}
expect:
  - stats.d2.DEFAULT_WORKLOAD_GROUP.total_throttled == 0
`))
}

func TestNodeLimitOfNoneAlsoRemovesAnOmittedSharedLimit(t *testing.T) {
	for update, status := range map[string]string{
		"node_limit: none":                  "200",
		"node_limit: none, shared_limit: 1": "429",
		"shared_limit: none":                "429",
	} {
		holds(t, run(t, `
cluster: {nodes: 1}
groups: {g: {node_limit: 1, shared_limit: 1}}
steps:
  - {at: 1s, put_group: g, `+update+`, expect: 200}
  - {at: 2s, search: a, group: g, takes: 3s, expect: 200}
  - {at: 3s, search: b, group: g, expect: `+status+`}`))
	}
}
