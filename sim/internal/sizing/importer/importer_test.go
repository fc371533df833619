package importer_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/internal/player/load"
	"github.com/wlmsim/wlmsim/sim/internal/sizing/importer"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/sim/simtest"
)

// generatedCluster has a group for each way of tagging, and more rules than fit on a page.
func generatedCluster(seed uint64) string {
	random := rand.New(rand.NewPCG(seed, 0))
	text := `
cluster:
  managers: 1
  data: 2~4
  coordinators: 0~2
  workers: 20~30
  latency: 100us..500us
  aliases: {orders: [orders-v2]}
  indices:
    logs-2026.03.16: {shards: 1~2, takes: {mean: 60ms}}
    logs-2026.03.17: {shards: 1~2, takes: {mean: 60ms}}
    orders-v2: {shards: 1~3, replicas: 0~1, takes: {mean: 40~90ms}}
    wiki: {shards: 1~2, takes: {mean: 40~90ms}}
users: {ann: [analyst, own_index]}
groups:
  by-alias: {node_limit: 20~40, by: username}
  by-header: {node_limit: 20~40, resiliency_mode: soft}
  by-index: {node_limit: 20~40, resource_limits: {memory: 0.1~5}}
  by-prefix: {node_limit: 20~40, by: username}
  by-role: {node_limit: 20~40, by: role, resiliency_mode: monitor}
load:
  a: {user: shop, index: orders, rate: 3~6/s, for: 20s, size: 0}
  b: {user: etl, group: by-header, index: wiki, rate: 3~6/s, for: 20s, size: 0}
  c: {users: 5, index: logs-*, rate: 3~6/s, for: 20s, size: 0}
  d: {user: svc-mail, index: wiki, rate: 3~6/s, for: 20s, size: 0}
  e: {user: ann, index: wiki, rate: 3~6/s, for: 20s, size: 0}
rules:
  alias: {group: by-alias, indices: [orders]}
  index: {group: by-index, indices: [logs-*]}
  prefix: {group: by-prefix, users: [svc-*]}
  role: {group: by-role, roles: [analyst]}
`
	for i := range 50 {
		text += fmt.Sprintf("  unused%d: {group: by-index, indices: [unused%[1]d]}\n", i)
	}
	return regexp.MustCompile(`\d+~\d+`).ReplaceAllStringFunc(text, func(bounds string) string {
		var low, high int
		fmt.Sscanf(bounds, "%d~%d", &low, &high)
		return strconv.Itoa(low + random.IntN(high-low+1))
	})
}

// auditOf returns who searched what in a run with seed 1.
func auditOf(f *scenario.File) string {
	log := "time,user,roles,index,group,node\n"
	for i := range f.Load {
		plan := load.NewPlan(f, &f.Load[i], 1)
		for s, more := plan.Next(); more; s, more = plan.Next() {
			log += fmt.Sprintf("%v,%s,%s,%s,%s,%s\n", s.At, s.User, strings.Join(s.Roles, ";"), s.Index, s.Group, plan.Node(s.Number, 1))
		}
	}
	return log
}

func TestRoundTrip(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	for seed := range testenv.Iterations[uint64](2, 20) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) { roundTrip(t, generatedCluster(seed)) })
	}
}

func roundTrip(t *testing.T, text string) {
	original, err := scenario.Parse("original.yaml", []byte(text))
	require.NoError(t, err)
	var seen *importer.Cluster
	simtest.Run(t, simtest.Options{Scenario: text, Seed: 1}, func(c *simtest.Cluster) {
		seen, err = importer.Watch(c.Context(), importer.Login{URL: c.URL("m1"), Transport: c.Transport()}, 20*time.Second, func(time.Duration) {})
	})
	require.NoError(t, err)
	draft := seen.Draft(40, false)
	require.NoError(t, draft.Verify())
	counted, err := scenario.Parse("imported.yaml", draft.Text())
	require.NoError(t, err)
	require.NotRegexp(t, `svc|analyst|\bann\b`, string(draft.Text()))
	original = original.Filled()
	replayed := imported(t, readLog(t, auditOf(original)), seen)
	require.NotRegexp(t, `svc|analyst|\bann\b`, fmt.Sprint(replayed.Rules, replayed.Trace("requests")))

	want := simulate(t, original)
	// Counters give each group's rate roughly, a log gives its searches exactly.
	for f, tolerance := range map[*scenario.File]float64{counted: 0.25, replayed: 0} {
		require.Equal(t, original.Groups, f.Groups)
		require.Len(t, f.Rules, len(original.Rules))
		require.Equal(t, original.NodeNames(), f.NodeNames())
		require.Equal(t, original.Cluster.Workers, f.Cluster.Workers)
		got := simulate(t, f)
		require.InEpsilon(t, want.Searches.Latency.Mean, got.Searches.Latency.Mean, 0.15)
		scale := 20 / cmp.Or(time.Duration(f.Load[0].For).Seconds(), 20)
		for name, g := range want.Groups {
			require.InEpsilon(t, g.Searches.Served, scale*float64(got.Groups[name].Searches.Served), tolerance, "group %s of\n%s", name, scenario.Print(f))
		}
	}
}

// Whole nodes replay a trace like the fast model, which the other tests use.
func TestFullRunReplaysDurationsNodesAndGroups(t *testing.T) {
	trace := writeFile(t, "time,index,takes,duration,node,group\n0s,all,10ms,1s,d1,g\n900ms,all,10ms,1s,d1,g\n900ms,all,10ms,1s,d2,g\n1s,all,10ms,1s,d1,g\n")
	require.NoError(t, os.WriteFile(trace+".yaml", []byte(`
cluster: {managers: 1, data: 2, latency: 10us, indices: {logs: {shards: 30}}, aliases: {all: [logs]}}
groups: {g: {node_limit: 1}}
load: {l: {trace: file, via: trace}}
expect: [load.l.served == 3, load.l.refused == 1]
`), 0o666))
	simtest.Run(t, simtest.Options{File: trace + ".yaml"}, func(*simtest.Cluster) { time.Sleep(3 * time.Second) })
}
