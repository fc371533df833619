package world_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/world"
)

func TestPrincipalCrossesClustersOnlyAsSubmitted(t *testing.T) {
	const text = `
profile: %q
cluster: {managers: 1, data: 1}
groups: {g: {node_limit: 1, by: username}}
remotes: {far: {}}
steps: [{at: 0s, search: one, user: alice, index: "far:logs", ccs_minimize_roundtrips: %t, expect: [200, permit]}]
rules: {r: {group: g, %s}}`
	for profile, want := range map[string]check.Verdict{"submitted": check.ExpectedFailure, "reviewed": check.Passed, "3.10": check.Passed} {
		for _, minimized := range []bool{true, false} {
			for _, rule := range []string{`indices: ["far:logs"]`, "users: [alice]"} { // the bytes are scanned, or the requests
				r := run(t, fmt.Sprintf(text, profile, minimized, rule))
				require.Equal(t, check.Passed, r.Verdict, r.Summary)
				c := found(t, r, "principal_stays")
				require.Equal(t, want, c.Verdict, c.Message)
				if want != check.Passed {
					require.Contains(t, c.Message, "far-d1")
				}
			}
		}
	}
}

func TestStepsApplyToRemoteClusters(t *testing.T) {
	r := run(t, `
cluster: {managers: 1, data: 1, latency: 1ms}
groups: {g: {node_limit: 1}}
remotes:
  far: {latency: 100ms, cluster: {data: 2, indices: {logs: {shards: 2}}}, groups: {g: {}}, rules: {r: {group: g, indices: [logs]}}}
  near: {skip_unavailable: true, cluster: {indices: {events: {}}}}
load:
  burst: {from: 5s, burst: 6, index: "far:logs", via: m1, takes: 1s}
steps:
  - {at: 0s, search: every, group: g, index: "*,*:*", expect: [permit, clusters.total == 3, shards.total == 4, took > 200ms, took < 300ms]}
  - {at: 3s, link: [far, rest], duplicate: 0.5, for: 1s} # keeps the latency
  - {at: 3s, search: trips, index: "far:logs", ccs_minimize_roundtrips: false, expect: [took > 600ms, took < 700ms]}
  - {at: 3s, search: direct, via: near-d1, index: events, expect: [200, clusters.total == 0]}
  - {at: 4s, put_group: far-g, node_limit: 1, via: far-m1, expect: 200}
  - {at: 7s, open_pit: point, index: "logs,near:events", keep_alive: 1m}
  - {at: 8s, delay: datanode.answer, node: near, by: 500ms, for: 1s}
  - {at: 8s, search: slow, pit: point, expect: [shards.successful == 2, took > 500ms]}
  - {at: 9s, crash: near, for: 3s}
  - {at: 9s, crash: far-d2}
  - {at: 10s, search: without, pit: point, expect: [200, clusters.skipped == 1]}
  - {at: 11s, search: half, index: "far:logs", ccs_minimize_roundtrips: false, expect: [200, far-d2 in shards.failed_nodes]}
  - {at: 20s, search: back, index: "near:events", expect: clusters.successful == 1}
expect:
  - load.burst.served == 2 and load.burst.refused == 4 # a permit on each gateway
  - state.far-d1.leader == far-m1 and state.d1.members == 2`)
	require.Equal(t, check.Passed, r.Verdict, "%v", r.Checks)
	require.Equal(t, 13, r.Searches.Sent, "legs are not counted as searches")
	require.EqualValues(t, 4, r.Groups["far-g"].Throttled)
}

func TestInvariantsAreCheckedOnRemoteClusters(t *testing.T) {
	r := run(t, `
profile: submitted
cluster: {managers: 1, data: 1}
remotes: {far: {groups: {g: {node_limit: 1}}, rules: {r: {group: g, indices: [logs]}}}}
steps:
  - {at: 0s, fail: counts, node: far-d1}
  - {at: 1s, search: two, searches: 2, index: "far:logs", takes: 1s}`)
	require.Contains(t, found(t, r, "rejection_kept").Message, "remote cluster far: ")
}

// The two ways to search a remote cluster share no merge code.
func TestMinimizedRoundTripsReturnTheSameHits(t *testing.T) {
	_, err := drive(t, "cluster: {managers: 1, data: 1}\nremotes: {far: {cluster: {indices: {logs: {shards: 3}}}}}", func(c *world.Cluster) {
		for _, search := range []string{"/logs,far:logs/_search?size=25", "/*,*:*/_search?from=7&size=5", "/far:logs/_search?from=3&q=a", "/logs,far:logs/_search?from=9&q=a"} {
			_, minimized := ask(t, c, "m1", "GET", search+"&filter_path=hits,_shards,_clusters", "")
			_, byShard := ask(t, c, "m1", "GET", search+"&filter_path=hits,_shards,_clusters&ccs_minimize_roundtrips=false", "")
			require.Contains(t, minimized, `"_index":"far:logs"`)
			require.JSONEq(t, minimized, byShard, search)
		}
	})
	require.NoError(t, err)
}
