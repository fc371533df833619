package controlapi_test

import (
	"cmp"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/cli/internal/controlapi"
	"github.com/wlmsim/wlmsim/sim/internal/live"
	"github.com/wlmsim/wlmsim/sim/internal/live/control"
	"github.com/wlmsim/wlmsim/sim/internal/live/livenet"
	"github.com/wlmsim/wlmsim/sim/internal/player/load"
	"github.com/wlmsim/wlmsim/wlm"
)

// fixture is the control API of one node, without a listener.
type fixture struct {
	*control.Controller
	handler http.Handler
}

func start(t *testing.T, profile string) fixture {
	row, err := wlm.ProfileNamed(profile)
	require.NoError(t, err)
	c, err := live.Up(t.Context(), live.Options{Nodes: 1, HTTP: "127.0.0.1:0", Node: live.NodeOptions{Profile: row, Settings: live.Settings(), Links: livenet.Links{}}})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, c.Close()) })
	require.NoError(t, c.CreateIndex(t.Context(), cluster.CreateIndex{Name: "logs", UUID: strings.Repeat("x", 22), Shards: 1}))
	controller, err := c.Control()
	require.NoError(t, err)
	config := controlapi.Config{Controller: controller, Switches: row.Switches, Nodes: &http.Client{}, Loads: &http.Client{}, Index: "logs"}
	return fixture{controller, controlapi.New(config).Handler}
}

func (f fixture) request(method, command, body string, header http.Header) *httptest.ResponseRecorder {
	r, w := httptest.NewRequest(method, "/_wlmsim/ctl/"+command, strings.NewReader(body)), httptest.NewRecorder()
	r.Header, r.Host = header, cmp.Or(header.Get("Host"), "localhost:1")
	f.handler.ServeHTTP(w, r)
	return w
}

func (f fixture) post(command, body string) *httptest.ResponseRecorder {
	return f.request(http.MethodPost, command, body, nil)
}

func TestOtherOriginsAreForbidden(t *testing.T) {
	f := start(t, wlm.Profile310)
	for _, header := range []http.Header{
		{"Origin": {"http://localhost:2"}},
		{"Origin": {"null"}},
		{"Sec-Fetch-Site": {"same-site"}},
		{"Sec-Fetch-Site": {"cross-site"}},
		{"Sec-Fetch-Site": {"same-origin"}, "Host": {"rebound.example:1"}},
	} {
		require.Equal(t, 403, f.request("POST", "kill", `{"node": "m1"}`, header).Code, header)
		require.Equal(t, 403, f.request("POST", "load", `{"for": "1ms"}`, header).Code, header)
		require.Equal(t, 403, f.request("GET", "status", "", header).Code, header)
	}
	require.Contains(t, f.request("POST", "heal", "", http.Header{"Origin": {"http://localhost:1"}}).Body.String(), `"state":"running"`)
}

func TestInvalidRequestsSayWhy(t *testing.T) {
	f := start(t, wlm.Profile310)
	for _, row := range [][3]string{
		{"kill", `{"nodes": "m1"}`, "unknown field"},
		{"kill", `{"node": "m1"} x`, "one JSON object"},
		{"kill", `{"node": "m7"}`, "one of m1"},
		{"kill", `{"node": "m1", "for": "-1s"}`, "negative"},
		{"kill", strings.Repeat(" ", 1<<20), "too large"},
		{"hold", `{"node": "m1", "step": "x"}`, "unknown step"},
		{"hold", `{"node": "m1", "step": "shards"}`, "use wlmsim run --live"},
		{"hold", `{"node": "m1", "step": "wlm.acquired", "group": "g"}`, "group named"},
		{"slow", `{"sides": [["m1"]], "latency": "2h"}`, "at most 1m"},
		{"heal", `{"id": "f1"}`, "no active fault"},
		{"burst", `{"searches": 1, "node": "all"}`, "a burst goes to one node"},
		{"burst", `{"searches": 1000000}`, "1 to 500"},
		{"load", `{"retry": 3}`, "unknown field"},
		{"load", `{"rate": "60001/m"}`, "at most 1000/s"},
		{"load", `{"for": "61m"}`, "at most 1h"},
		{"load", `{"takes": "61s"}`, "at most 1m"},
		{"load", `{"cancel_after": "soon"}`, "cancel_after"},
		{"load", `{"via": "m7"}`, "one of m1, leader or all"},
		{"load", `{"group": "g"}`, "group named"},
		{"limit", `{"group": "g"}`, "node_limit"},
		{"limit", `{"group": "g", "node_limit": 1, "by": "color"}`, "color"},
	} {
		response := f.post(row[0], row[1])
		require.Equal(t, 400, response.Code, row[2])
		require.Contains(t, response.Body.String(), row[2])
	}
}

func TestLimitCreatesChangesAndRemovesUnderEveryProfile(t *testing.T) {
	for _, profile := range wlm.ProfileNames() {
		f := start(t, profile)
		for _, row := range []struct {
			fields string
			limit  int
			by     cluster.Attribute
		}{
			{`"node_limit": 0`, 0, "group"},
			{`"node_limit": 2, "by": "role"`, 2, "role"},
			{`"node_limit": 3`, 3, "role"},
			{`"node_limit": 3, "by": "group"`, 3, "group"},
			{`"node_limit": 0`, 0, "group"},
		} {
			response := f.post("limit", `{"group": "a/b", `+row.fields+`}`)
			require.Equal(t, 200, response.Code, "%s %s: %s", profile, row.fields, response.Body)
			g, err := f.Status(t.Context()).Group("a/b")
			require.NoError(t, err)
			require.Equal(t, []any{row.limit, row.by}, []any{g.NodeLimit, g.By}, "%s %s", profile, row.fields)
		}
	}
}

func TestBurstFillsTheBucketOfItsUser(t *testing.T) {
	f := start(t, wlm.Profile310)
	f.post("limit", `{"group": "g", "node_limit": 2, "by": "username"}`)
	f.post("hold", `{"node": "m1", "step": "coordinator.merged", "group": "g"}`)
	result := make(chan string, 1)
	go func() { result <- f.post("burst", `{"group": "g", "user": "zoë: x", "searches": 5}`).Body.String() }()
	require.Eventually(t, func() bool { return f.Status(t.Context()).Nodes[0].Throttled == 3 }, time.Minute, 10*time.Millisecond)
	n := f.Status(t.Context()).Nodes[0]
	require.Equal(t, []wlm.BucketUsage{{Group: n.Groups[0].ID, By: "username", Principal: "zoë: x", Held: 2}}, n.Buckets)
	f.post("heal", "")
	require.JSONEq(t, `{"served": 2, "partial": 0, "throttled": 3, "rejected": 0, "failed": 0, "causes": {"node_limit": 3},
		"counts": "2 served, 3 throttled (429: over the node limit), 0 errors",
		"conclusion": {"lines": ["2 served, 3 throttled (429: over the node limit), 0 errors"]}}`, <-result)
}

func TestBurstSaysWhyNoLimitApplies(t *testing.T) {
	f := start(t, wlm.Profile310)
	f.post("limit", `{"group": "open", "node_limit": 0}`)
	f.post("limit", `{"group": "roles", "node_limit": 2, "by": "role"}`)
	f.post("limit", `{"group": "users", "node_limit": 2, "by": "username"}`)
	for fields, want := range map[string]string{
		`"group": "open"`:                   "has no limit",
		`"group": "roles", "user": "alice"`: "the burst has no role",
		`"group": "users", "role": "x"`:     "the burst has no user",
		`"user": "alice"`:                   "no rule assigns them",
		`"group": "roles", "role": "x"`:     `"note":"a burst of 1 is within the limit of group roles: 2 per node, by role; send more than 2`,
	} {
		require.Contains(t, f.post("burst", `{"searches": 1, `+fields+`}`).Body.String(), want, fields)
	}
}

func TestBurstToAMissingLeaderSaysSo(t *testing.T) {
	f := start(t, wlm.Profile310)
	f.post("kill", `{"node": "m1"}`)
	response := f.post("burst", `{"node": "leader", "searches": 1}`)
	require.Equal(t, 409, response.Code)
	require.Contains(t, response.Body.String(), "cluster has no leader")
}

func TestLimitSetsASharedLimitAlone(t *testing.T) {
	f := start(t, wlm.Profile310)
	f.post("limit", `{"group": "g", "node_limit": 2}`)
	response := f.post("limit", `{"group": "g", "node_limit": 0, "shared_limit": 5, "by": "role"}`)
	g, err := f.Status(t.Context()).Group("g")
	require.NoError(t, err)
	require.Equal(t, []any{0, 5, cluster.ByRole}, []any{g.NodeLimit, g.SharedLimit, g.By}, response.Body.String())
}

func TestBurstShowsTheCauseOfAFetchRejection(t *testing.T) {
	f := start(t, wlm.Profile310)
	response, err := http.DefaultClient.Do(put(t, f.Status(t.Context()).Nodes[0].URL+"/_wlmsim/throttle", `{"next": 1, "kind": "pool"}`))
	require.NoError(t, err)
	require.NoError(t, response.Body.Close())
	require.Regexp(t, `"rejected":1,.*rejected execution of TimedRunnable`, f.post("burst", `{"searches": 1}`).Body.String())
}

func put(t *testing.T, url, body string) *http.Request {
	r, err := http.NewRequest(http.MethodPut, url, strings.NewReader(body))
	require.NoError(t, err)
	r.Header.Set("Content-Type", "application/json")
	return r
}

func TestStatusSaysWhySearchesMissALimit(t *testing.T) {
	f := start(t, wlm.ProfileSubmitted)
	f.post("limit", `{"group": "g", "node_limit": 2}`)
	status := f.Status(t.Context())
	id, client := status.Nodes[0].Groups[0].ID, load.Client{HTTP: &http.Client{}, URLs: map[string]string{"m1": status.Nodes[0].URL}}
	defer client.HTTP.CloseIdleConnections()
	send := func(m load.Message) []string {
		require.Equal(t, 200, client.Do(t.Context(), "m1", m).Status)
		return f.Status(t.Context()).Notes
	}
	noRule := `group "g" has a limit but no rule: a search belongs to the group only if it has the header workloadGroupId: ` + id
	misnamed := `a search had the name "g" in its workloadGroupId header, so it joined no group: send the ID ` + id + " instead"
	require.Equal(t, []string{noRule}, send(load.Message{Method: "GET", Path: "/logs/_search", Group: id}))
	require.Equal(t, []string{noRule, misnamed}, send(load.Message{Method: "GET", Path: "/logs/_search", Group: "g"}))
	rule := `{"description": "r", "index_pattern": ["logs"], "workload_group": "` + id + `"}`
	require.Equal(t, []string{misnamed}, send(load.Message{Method: "PUT", Path: "/_rules/workload_group", Body: rule}))

	byGroup := f.Status(t.Context()).Nodes[0].ByGroup
	require.Equal(t, []uint64{1, 1}, []uint64{byGroup[id].Served, byGroup[cluster.DefaultGroupID].Served})
	require.Empty(t, send(load.Message{Method: "GET", Path: "/_search", Group: id}))
}

func TestBurstUsesItsGroupInsteadOfTheRules(t *testing.T) {
	for _, profile := range []string{wlm.ProfileSubmitted, wlm.ProfileReviewed} {
		f := start(t, profile)
		f.post("limit", `{"group": "ruled", "node_limit": 5}`)
		f.post("limit", `{"group": "named", "node_limit": 7}`)
		status := f.Status(t.Context())
		ruled, err := status.Group("ruled")
		require.NoError(t, err)
		client := load.Client{HTTP: &http.Client{}, URLs: map[string]string{"m1": status.Nodes[0].URL}}
		t.Cleanup(client.HTTP.CloseIdleConnections)
		rule := `{"description": "r", "index_pattern": ["logs"], "workload_group": "` + ruled.ID + `"}`
		require.Equal(t, 200, client.Do(t.Context(), "m1", load.Message{Method: "PUT", Path: "/_rules/workload_group", Body: rule}).Status)

		// Once the node has loaded the rule, a client's own search meets the pull request's bug.
		require.Eventually(t, func() bool {
			reply := client.Do(t.Context(), "m1", load.Message{Method: "GET", Path: "/logs/_search", Group: ruled.ID})
			return strings.Contains(string(reply.Body), "[workloadGroupId] already present")
		}, time.Minute, 50*time.Millisecond)
		require.Contains(t, f.post("burst", `{"searches": 1, "group": "named"}`).Body.String(), "within the limit of group named")
		require.Contains(t, f.post("burst", `{"searches": 1}`).Body.String(), "within the limit of group ruled")
	}
}

func TestBurstAsksTheProfileWhetherItHasAName(t *testing.T) {
	f := start(t, wlm.ProfileSubmitted)
	f.post("limit", `{"group": "g", "node_limit": 2, "by": "username"}`)
	require.Contains(t, f.post("burst", `{"searches": 1, "group": "g", "user": ",x"}`).Body.String(), "the burst has no user")
}

// The explanation of a burst names only a cause that the group or the node really has.
func TestBurstExplainsSearchesWithoutAPermit(t *testing.T) {
	f := start(t, wlm.ProfileSubmitted)
	require.Equal(t, 200, f.post("limit", `{"group": "g", "node_limit": 1}`).Code)
	var pending sync.WaitGroup
	defer pending.Wait()
	defer f.post("heal", `{}`)
	await := func(holds func(control.NodeStatus) bool) {
		require.Eventually(t, func() bool {
			node := f.Status(t.Context()).Nodes[0]
			return node.Report != nil && holds(node)
		}, time.Minute, 10*time.Millisecond)
	}

	// An earlier search keeps the only permit, so no search of the burst gets one.
	require.Equal(t, 200, f.post("hold", `{"node": "m1", "step": "wlm.acquired"}`).Code)
	pending.Go(func() { f.post("burst", `{"group": "g", "searches": 1}`) })
	await(func(n control.NodeStatus) bool { return len(n.Buckets) > 0 })
	require.Equal(t, 200, f.post("hold", `{"node": "m1", "step": "wlm.map_write_begin"}`).Code)
	pending.Go(func() { f.post("limit", `{"group": "other", "node_limit": 1}`) })
	await(func(n control.NodeStatus) bool { return n.DefaultThrottled == nil })

	response := f.post("burst", `{"group": "g", "searches": 2}`).Body.String()
	require.Contains(t, response, "m1 could not count the 429s")
	require.NotContains(t, response, "monitor")
}

func TestBurstSendsItsCountsSoFarOnRequest(t *testing.T) {
	f := start(t, wlm.Profile310)
	response := f.request(http.MethodPost, "burst", `{"searches": 2}`, http.Header{"Accept": {"application/x-ndjson"}})
	lines := strings.Split(strings.TrimSpace(response.Body.String()), "\n")
	require.Len(t, lines, 3)
	require.Regexp(t, `"served":0,.*"in_flight":2`, lines[0])
	require.Regexp(t, `"served":1,.*"in_flight":1`, lines[1])
	require.Equal(t, strings.TrimSpace(f.post("burst", `{"searches": 2}`).Body.String()), lines[2])
	require.Equal(t, "application/x-ndjson", response.Result().Header.Get("Content-Type"))
}
