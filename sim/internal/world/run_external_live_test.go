package world_test

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/coordinator/rest"
	"github.com/wlmsim/wlmsim/sim/internal/live"
	"github.com/wlmsim/wlmsim/sim/internal/player/load"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

// expectationsOf returns the verdicts and values of all expectations.
func expectationsOf(r *result.Result) (all []string) {
	for _, c := range r.Checks {
		if c.Line > 0 {
			all = append(all, fmt.Sprintf("%s: %s, %s", c.Name, c.Verdict, c.Found))
		}
	}
	return all
}

// awaitingGroup returns the URL of a proxy that holds requests for the cluster state until a node has
// published a group. A scenario cannot wait for that, and on a busy machine it can take any time.
func awaitingGroup(t *testing.T, m live.Member, group string) string {
	node := m.(interface{ State() *cluster.State })
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: m.Addresses().HTTP})
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.URL.Path, "/_cluster/state") {
			assert.Eventually(t, func() bool { return node.State().GroupNamed(group) != nil }, time.Minute, time.Millisecond)
		}
		proxy.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	return server.URL
}

// world.Play does on nodes that are not simulated what world.Run does on simulated ones:
// requests, delays, steps after others, loads and expectations.
func TestAFileIsPlayedOnLiveNodes(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	f, err := scenario.Parse("file.yaml", []byte(`
cluster: {managers: 1, data: 1, latency: 0s, indices: {logs: {shards: 2, takes: 1ms}}}
groups: {old: {node_limit: 1}}
load: {busy: {group: old, index: logs, burst: 5, takes: 2s}}
steps:
  - {at: 1ms, delay: applier.notify, node: d1, id: lag}
  - {at: 2ms, put_group: new, id: create}
  - {at: 100ms, expect: state.d1.leader == m1} # see awaitingGroup
  - {at: 100ms, search: first, via: d1, group: new, size: 0, expect: [200, shards.total == 2]}
  - {after: first, expect: state.d1.groups.old.node_limit == 1 and state.d1.groups.new.node_limit == 0}
  - {after: first, get_groups: seen, via: d1, local: true, expect: new in groups}
  - {after: seen, expect: stats.DEFAULT_WORKLOAD_GROUP.total_completions == 3}
  - {after: seen, end: lag}
  - {after: create, search: second, via: d1, group: new, size: 0, expect: 200}
  - {after: second, put_group: new, node_limit: 1, expect: 200}
  - {after: second, at: 1ms, delete_group: old, expect: 200}
expect:
  - stats.new.total_completions == 3
  - load.busy.served == 1 and load.busy.refused == 4
  - second.node == m1
`))
	require.NoError(t, err)
	simulated, err := world.Run(f, world.Options{})
	require.NoError(t, err)

	profile, err := wlm.ProfileNamed(wlm.Profile310)
	require.NoError(t, err)
	enabled := string(cluster.Enabled)
	c, err := live.Up(ctx, live.Options{Places: live.PlacesOf(f.Filled()), HTTP: "127.0.0.1:0", Node: live.NodeOptions{
		Profile: profile, REST: rest.Config{AllowHolds: true},
		Settings: cluster.SettingsChange{Persistent: map[string]*string{cluster.SettingMode: &enabled}},
	}})
	require.NoError(t, err)
	defer c.Close()
	nodes := map[string]string{}
	for _, m := range c.Members {
		nodes[m.Name()] = "http://" + m.Addresses().HTTP
	}
	logs := f.Filled().Cluster.Indices["logs"]
	request, err := http.NewRequestWithContext(ctx, http.MethodPut, nodes["m1"]+"/logs", strings.NewReader(load.IndexBody(&logs)))
	require.NoError(t, err)
	request.Header.Set("Content-Type", "application/json")
	response, err := http.DefaultClient.Do(request)
	require.NoError(t, err)
	require.Equal(t, http.StatusOK, response.StatusCode)
	require.NoError(t, response.Body.Close())

	nodes["d1"] = awaitingGroup(t, c.Members[1], "new")
	played, err := world.Play(ctx, f, world.External{URLs: nodes}, world.Options{})
	require.NoError(t, err)
	require.Equal(t, expectationsOf(simulated), expectationsOf(played))
	require.Equal(t, simulated.Groups["new"], played.Groups["new"])
	require.Contains(t, expectationsOf(played), `expect second.node == m1: failed, "d1"`, "a failure is noticed")
}
