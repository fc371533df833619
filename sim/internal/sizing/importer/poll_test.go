package importer_test

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/internal/sizing/importer"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

const secret = "4111-1111"

// nodeTotal is the format of a node's stats, with its time and its total.
const nodeTotal = `{"timestamp": %d, "indices": {"search": {"request": {"took": {"total": %d}}}}}`

// busyNode is a cluster whose node n1 starts a search every 100 ms, each of which takes 250 ms.
type busyNode struct {
	fake
	// disturb may respond in place of the cluster to a request for tasks, and then returns true.
	disturb   func(w http.ResponseWriter, passed time.Duration) bool
	downAfter time.Duration // From then on no request gets a response, unless it is 0.
	locked    bool          // Every request gets a 403.
	noCounter bool
	stuckNode bool          // A second node has running searches, but its total stays at 0.
	index     string        // The searches are of this index expression; "" means logs.
	async     bool          // They are asynchronous searches.
	joinsAt   time.Duration // From then on they go to a new node, n2, unless it is 0.

	polls        []time.Duration
	statsFilters []string // These are the filter_path of each request for the per-index counters.
	warned       []string // These warnings came before the first poll.
	draft        *importer.Draft
	printed      string
}

func (b *busyNode) RoundTrip(r *http.Request) (*http.Response, error) {
	w, passed := httptest.NewRecorder(), time.Since(b.start)
	ms := int(passed.Milliseconds())
	finished := (ms + 750) / 100 // The first search started 900 ms before the test.
	joined := b.joinsAt != 0 && passed > b.joinsAt
	switch {
	case b.locked:
		w.WriteHeader(http.StatusForbidden)
	case b.downAfter != 0 && passed > b.downAfter:
		return nil, io.EOF
	case r.URL.Path == "/_tasks":
		b.polls = append(b.polls, passed)
		if b.disturb != nil && b.disturb(w, passed) {
			break
		}
		node, action, prefix := "n1", "indices:data/read/search", ""
		if joined {
			node = "n2"
		}
		if b.async {
			action, prefix = "indices:data/read/opendistro/asynchronous_search", "[asynchronous search] :"
		}
		var tasks []object
		for id := finished + 1; id*100-1000 <= ms && slices.Contains(strings.Split(r.URL.Query().Get("actions"), ","), action); id++ {
			tasks = append(tasks, object{"node": node, "id": id, "action": action, "start_time_in_millis": id*100 - 1000,
				"description": prefix + "indices[" + cmp.Or(b.index, "logs") + `], search_type[QUERY_THEN_FETCH], source[{"term":{"indices[card]":"` + secret + `"}}]`})
		}
		if b.stuckNode {
			tasks = append(tasks, object{"node": "n2", "id": ms / 500, "start_time_in_millis": ms / 500 * 500, "description": "indices[logs]"})
		}
		json.NewEncoder(w).Encode(object{"tasks": tasks})
	case r.URL.Path == "/_stats/search":
		b.statsFilters = append(b.statsFilters, r.URL.Query().Get("filter_path"))
		return b.fake.RoundTrip(r)
	case strings.Contains(r.URL.RawQuery, "timestamp") && b.stuckNode:
		fmt.Fprintf(w, `{"nodes": {"n1": `+nodeTotal+`, "n2": `+nodeTotal+`}}`, ms, finished, ms, 0)
	case strings.HasPrefix(r.URL.Path, "/_nodes/stats") && b.noCounter:
		fmt.Fprintf(w, `{"nodes": {"n1": {"timestamp": %d}}}`, ms)
	case strings.HasPrefix(r.URL.Path, "/_nodes/_all"):
		fmt.Fprint(w, `{"nodes": {"n1": {"name": "n1", "roles": ["data"], "thread_pool": {"search": {"size": 4}}}}}`)
	case strings.Contains(r.URL.RawQuery, "timestamp") && joined:
		fmt.Fprintf(w, `{"nodes": {"n1": `+nodeTotal+`, "n2": `+nodeTotal+`}}`, ms, (b.joinsAt.Milliseconds()+750)/100, ms, finished)
	case strings.Contains(r.URL.RawQuery, "timestamp"):
		fmt.Fprintf(w, `{"nodes": {"n1": {"timestamp": %d, "indices": {"search": {"request": {"took": {"total": %d}}}}}}}`, ms, finished)
	default:
		return b.fake.RoundTrip(r)
	}
	return w.Result(), nil
}

// poll polls for a minute of virtual time, or until it is interrupted.
func (b *busyNode) poll(t *testing.T, interruptAfter time.Duration) (f *scenario.File, err error) {
	var seen *importer.Cluster
	var requests *importer.Requests
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), interruptAfter)
		defer cancel()
		b.start, b.indices = time.Now(), []string{"logs"}
		warn := func(text string) {
			if b.polls == nil {
				b.warned = append(b.warned, text)
			}
		}
		seen, requests, err = importer.Poll(ctx, importer.Login{URL: "http://fake.invalid", Transport: b}, time.Minute, func(time.Duration, int) {}, warn)
	})
	if err != nil {
		require.NotContains(t, err.Error(), secret)
		return nil, err
	}
	var written strings.Builder
	b.draft = requests.Replay(seen, "trace.csv")
	require.NoError(t, b.draft.Verify())
	b.draft.Report(&written)
	b.printed = written.String()
	f = imported(t, requests, seen)
	require.NotRegexp(t, secret+"|card", fmt.Sprint(&written, string(b.draft.Text()), f.Trace("requests")))
	return f, nil
}

func respond(status int, from, to time.Duration) func(http.ResponseWriter, time.Duration) bool {
	return func(w http.ResponseWriter, passed time.Duration) bool {
		if passed < from || passed >= to {
			return false
		}
		http.Error(w, secret, status)
		return true
	}
}

func TestPolledSearchRunsAtLeastAsLongAsItDid(t *testing.T) {
	b := &busyNode{}
	f, err := b.poll(t, time.Hour)
	require.NoError(t, err)
	rows := f.Trace("requests")
	require.InDelta(t, 602, len(rows), 2)
	require.Equal(t, map[string]int{"logs": len(rows)}, f.Imported.Seen)
	for _, row := range rows[3 : len(rows)-3] {
		require.True(t, row.Duration >= 249*time.Millisecond && row.Duration <= 400*time.Millisecond, row)
	}
	gaps := map[time.Duration]bool{}
	for i := range b.polls[1:] {
		gaps[(b.polls[i+1] - b.polls[i]).Round(10*time.Millisecond)] = true
	}
	require.InDelta(t, 600, len(b.polls), 25)
	require.Len(t, gaps, 11, "polls are 50 to 150 ms apart")
}

func TestPollsSlowDownForABusyCluster(t *testing.T) {
	if testenv.Race() {
		t.Skip("slow")
	}
	throttling := &busyNode{disturb: respond(http.StatusTooManyRequests, 20*time.Second, 40*time.Second)}
	f, err := throttling.poll(t, time.Hour)
	require.NoError(t, err)
	require.InDelta(t, 400, len(throttling.polls), 40)
	require.InDelta(t, 210, entry(f, scenario.LogPollGaps).Count, 20, "the searches of the gap do not become one burst")

	slow := &busyNode{disturb: func(http.ResponseWriter, time.Duration) bool { time.Sleep(time.Second); return false }}
	_, err = slow.poll(t, time.Hour)
	require.NoError(t, err)
	require.InDelta(t, 30, len(slow.polls), 1)
}

func TestPollsThatEndEarlyAreKept(t *testing.T) {
	if testenv.Race() {
		t.Skip("slow")
	}
	for name, test := range map[string]struct {
		cluster   busyNode
		interrupt time.Duration
	}{
		"interrupted":        {busyNode{}, 10 * time.Second},
		"connection lost":    {busyNode{downAfter: 10 * time.Second}, time.Hour},
		"permission revoked": {busyNode{disturb: respond(http.StatusForbidden, 10*time.Second, time.Hour)}, time.Hour},
		"errors to the end":  {busyNode{disturb: respond(http.StatusTooManyRequests, 40*time.Second, time.Hour)}, time.Hour},
		"server errors":      {busyNode{disturb: respond(http.StatusInternalServerError, 10*time.Second, time.Hour)}, time.Hour},
	} {
		f, err := test.cluster.poll(t, test.interrupt)
		require.NoError(t, err, name)
		seconds := map[bool]int{false: 10, true: 40}[name == "errors to the end"]
		require.InDelta(t, 10*seconds+2, len(f.Trace("requests")), 3, name)
		require.Contains(t, f.Imported.Warnings[0], fmt.Sprintf("polling stopped after %ds of 1m0s", seconds), name)
	}
	_, err := (&busyNode{disturb: respond(http.StatusForbidden, 0, time.Hour)}).poll(t, time.Hour)
	require.ErrorContains(t, err, "cluster:monitor/tasks/lists")
}

func TestOnlyANodeThatNeverRespondedMayNeedTLS(t *testing.T) {
	f, err := (&busyNode{downAfter: time.Second}).poll(t, time.Hour)
	require.NoError(t, err)
	require.Contains(t, f.Imported.Warnings[0], "http://fake.invalid is not responding")

	_, err = (&busyNode{downAfter: -1}).poll(t, time.Hour)
	require.ErrorContains(t, err, "try https://")
}

func TestPartialListOfTasksEndsNoSearch(t *testing.T) {
	for _, partial := range []string{
		`{"node_failures": [{"node_id": "n1"}]}`, `{"task_failures": [{"node_id": "n1"}]}`, `{"node_failures": [{"type": "failed_node_exception"}]}`,
	} {
		f, err := (&busyNode{disturb: func(w http.ResponseWriter, passed time.Duration) bool {
			failing := passed/(100*time.Millisecond)%7 == 3
			if failing {
				fmt.Fprint(w, partial)
			}
			return failing
		}}).poll(t, 10*time.Second)
		require.NoError(t, err)
		require.InDelta(t, 102, len(f.Trace("requests")), 4, partial)
		for _, row := range f.Trace("requests")[3:90] {
			require.True(t, row.Missed || row.Duration >= 249*time.Millisecond, "%s: %v", partial, row)
		}
	}
}

func TestStallIsLeftOutAndReported(t *testing.T) {
	const from, to = 3 * time.Second, 4500 * time.Millisecond
	for name, disturb := range map[string]func(http.ResponseWriter, time.Duration) bool{
		"429s":                        respond(http.StatusTooManyRequests, from, to),
		"404s of a route that worked": respond(http.StatusNotFound, from, to),
		"one slow poll": func(_ http.ResponseWriter, passed time.Duration) bool {
			if passed > from && passed < to {
				time.Sleep(to - passed)
			}
			return false
		},
	} {
		b := &busyNode{disturb: disturb}
		f, err := b.poll(t, 12*time.Second)
		require.NoError(t, err, name)
		gaps := entry(f, scenario.LogPollGaps)
		require.InDelta(t, 122, len(f.Trace("requests"))+gaps.Count, 3, name)
		require.InDelta(t, gaps.Count+2, 10*time.Duration(gaps.Time).Seconds(), 2, name)
		require.Regexp(t, `warning +slow or failed polls left out [\d.]+s on at least one node, with \d+ requests, and the peak may lie there`, b.printed, name)
		for _, row := range f.Trace("requests") {
			require.Less(t, row.Duration, 500*time.Millisecond, name)
		}
	}
}

func TestAsynchronousSearchesAreSeen(t *testing.T) {
	f, err := (&busyNode{async: true}).poll(t, 5*time.Second)
	require.NoError(t, err)
	require.InDelta(t, 52, f.Imported.Seen["logs"], 2)
}

func TestNodeThatJoinsIsACoordinator(t *testing.T) {
	f, err := (&busyNode{joinsAt: 2 * time.Second}).poll(t, 5*time.Second)
	require.NoError(t, err)
	rows := f.Trace("requests")
	require.Equal(t, scenario.ViaTrace, f.Load[0].Via.Word)
	require.Equal(t, []string{"d1", "c1"}, []string{rows[0].Node, rows[len(rows)-1].Node})
	require.Zero(t, entry(f, scenario.LogPollGaps))
}

func withRules(rules ...object) fake {
	groups := []object{{"_id": "a", "name": "a", "resiliency_mode": "soft"}, {"_id": "b", "name": "b", "resiliency_mode": "soft"}}
	return fake{responses: object{"/_wlm/workload_group": object{"workload_groups": groups}, "/_rules/workload_group": object{"rules": rules}}}
}

func refusing(path string, status int) fake {
	return fake{status: func(requested string, _ int) int { return map[string]int{path: status}[requested] }}
}

func TestSetupProblemsAreSaidBeforePolling(t *testing.T) {
	byIndex, byUser := object{"workload_group": "a", "index_pattern": []string{"logs"}}, object{"workload_group": "b", "principal": object{"username": []string{"backup"}}}
	unreadableRules := withRules(byIndex)
	unreadableRules.status = refusing("/_rules/workload_group", 403).status
	disabled := fake{responses: object{"/_cluster/settings": object{"defaults": object{"search.request_stats_enabled": "true"}, "persistent": object{"search.request_stats_enabled": "false"}}}}
	for _, test := range []struct {
		cluster busyNode
		want    string
	}{
		{busyNode{}, `^$`},
		{busyNode{fake: withRules(byIndex)}, `^$`},
		{busyNode{fake: withRules(byIndex, byUser)}, `^no group can be sized`},
		{busyNode{fake: unreadableRules}, `rule/_get\nno group can be sized from polls until the cluster's rules can be read$`},
		{busyNode{fake: refusing("/_cat/aliases", 500)}, `aliases could not be read`},
		{busyNode{noCounter: true}, `2\.17 .* search\.request_stats_enabled`},
		{busyNode{fake: disabled}, `2\.17 .* search\.request_stats_enabled`},
		{busyNode{fake: refusing("/_wlm/workload_group", 403)}, `needs the permission cluster:admin/opensearch/wlm/workload_group/_get$`},
		{busyNode{fake: refusing("/_cat/aliases", 403)}, `needs the permission indices:admin/aliases/get$`},
		{busyNode{fake: refusing("/_rules/workload_group", 401)}, `401 Unauthorized: the cluster refuses this route`},
	} {
		_, err := test.cluster.poll(t, time.Second)
		require.NoError(t, err)
		require.Regexp(t, test.want, strings.Join(test.cluster.warned, "\n"))
	}
}

func TestPollErrorsSayWhatHappened(t *testing.T) {
	for want, b := range map[string]busyNode{
		`^GET /_tasks: 500 Internal Server Error$`:         {disturb: respond(500, 0, time.Hour)},
		`^this cluster does not support GET /_tasks$`:      {disturb: respond(404, 0, time.Hour)},
		`403 Forbidden: log in .* SigV4 is not supported$`: {locked: true},
		`^nothing can be sized: .* outside system indices`: {index: ".kibana"},
	} {
		_, err := b.poll(t, time.Hour)
		require.Regexp(t, want, err)
	}
}

func TestClusterIsCalledIdleOnlyIfThePollsShowIt(t *testing.T) {
	always := func(body string) func(http.ResponseWriter, time.Duration) bool {
		return func(w http.ResponseWriter, _ time.Duration) bool {
			fmt.Fprint(w, body)
			return true
		}
	}
	for want, b := range map[string]busyNode{
		`^nothing can be sized: .* did not list its searches for 1m0`: {disturb: always(`{"node_failures": [{"node_id": "n1"}]}`)},
		`^nothing can be sized: .* not all nodes count`:               {disturb: always(`{}`), noCounter: true},
	} {
		_, err := b.poll(t, time.Hour)
		require.Regexp(t, want, err)
	}
}

// A cluster matches rules against the expression as it was sent, but a trace cannot have every expression.
func TestRulesAreForExpressionsAsSent(t *testing.T) {
	for index, want := range map[string][]string{"logs-2026.03.17": {"logs-*"}, "eu:logs-*": nil, "<logs-{now/d}>": nil, "logs*,-logs-old": nil} {
		b := &busyNode{index: index}
		f, err := b.poll(t, time.Second)
		require.NoError(t, err)
		var patterns []string
		for _, r := range f.Rules {
			patterns = append(patterns, r.Indices...)
		}
		require.Equal(t, want, patterns, index)
		require.Equal(t, len(f.Trace("requests")), f.Imported.Seen[b.draft.FirstGroup()], index)
	}
	f, err := (&busyNode{index: "eu:logs-1", fake: withRules(object{"workload_group": "b", "index_pattern": []string{"eu:logs-*"}})}).poll(t, time.Second)
	require.NoError(t, err)
	require.Equal(t, map[string]int{"b": len(f.Trace("requests"))}, f.Imported.Seen)
}

func TestRewrittenExpressionMatchesNoFurtherRule(t *testing.T) {
	for _, index := range []string{"<logs-{now/d}>", "logs:app-*"} {
		b := &busyNode{index: index, fake: withRules(object{"workload_group": "a", "index_pattern": []string{"logs-*"}})}
		f, err := b.poll(t, time.Second)
		require.NoError(t, err)
		require.Zero(t, f.Imported.Seen["a"], index)
		require.Contains(t, b.printed, "searches in no group", index)
	}
}

func TestScreenHasWhatChangesTheNextStep(t *testing.T) {
	b := &busyNode{responses: object{"/_cluster/settings": object{"persistent": object{"wlm.workload_group.mode": "off\nload: {}\u2028x"}}}}
	_, err := b.poll(t, time.Second)
	require.NoError(t, err)
	require.Regexp(t, `^measured  \d+ searches in .*\nmeasured  the polls saw 100% of the imported searches\nassumed   you want a per-user limit\. No workload groups .*: logs\nwarning   polling stopped .*\n$`, b.printed)
	require.Regexp(t, `(?s)\n# skipped   groups: .*\n# measured  1 data node.*\n# assumed   search pools`, string(b.draft.Text()))
	require.NotContains(t, string(b.draft.Text()), "simulated")
}

func TestPollsWithoutTheCounterSaySearchesAreMissing(t *testing.T) {
	b := &busyNode{noCounter: true}
	f, err := b.poll(t, 5*time.Second)
	require.NoError(t, err)
	require.Equal(t, scenario.Distortion{Kind: scenario.LogPollGaps}, entry(f, scenario.LogPollGaps))
	require.NotContains(t, b.printed, "%")
}

func TestNodeThatFallsSilentLeavesAGap(t *testing.T) {
	f, err := (&busyNode{disturb: func(w http.ResponseWriter, passed time.Duration) bool {
		if passed < 10*time.Second { // Until then, the descriptions are malformed.
			fmt.Fprintf(w, `{"tasks": [{"node": "n1", "id": 1, "description": "indices[logs, source[{\"a\":[\"%s\"]}]"}]}`, secret)
		} else {
			fmt.Fprint(w, `{"node_failures": [{"node_id": "n1"}]}`)
		}
		return true
	}}).poll(t, time.Hour)
	require.NoError(t, err)
	gaps := entry(f, scenario.LogPollGaps)
	require.Zero(t, gaps.Count, "the number is unknown")
	require.InDelta(t, 50, time.Duration(gaps.Time).Seconds(), 0.5)
}

func TestOneNodeWithAStuckTotalIsReported(t *testing.T) {
	b := &busyNode{stuckNode: true}
	f, err := b.poll(t, 5*time.Second)
	require.NoError(t, err)
	require.Contains(t, b.printed, "not all nodes count their searches")
	require.Zero(t, entry(f, scenario.LogPolled).Total)
}

func TestIntermittentErrorsKeepPollsSlow(t *testing.T) {
	requests := 0
	b := &busyNode{disturb: func(w http.ResponseWriter, _ time.Duration) bool {
		requests++
		throttled := requests%3 != 0
		if throttled {
			w.WriteHeader(http.StatusTooManyRequests)
		}
		return throttled
	}}
	_, err := b.poll(t, 20*time.Second)
	require.NoError(t, err)
	require.Less(t, len(b.polls), 30, "a backoff that each success resets sends about 80")
}

func TestWindowsRequestOnlyTheQueryTotal(t *testing.T) {
	b := &busyNode{}
	_, err := b.poll(t, 1500*time.Millisecond)
	require.NoError(t, err)
	require.Len(t, b.statsFilters, 3, "one window lies between the first and the last reading")
	require.Equal(t, "_shards.failed,indices.*.total.search.query_total", b.statsFilters[1])
}

func TestFailedLastReadingIsReported(t *testing.T) {
	const timeout = -1
	for _, test := range []struct {
		path   string
		status int
		want   string
	}{
		{"/_wlm/stats", 500, `warning +the cluster's group stats could not be read, .* may be too low`},
		{"/_stats/search", 500, `warning +the cluster could not be read after polling`},
		{"/_cat/indices", 500, `warning +the cluster could not be read after polling`},
		{"/_stats/search", timeout, `missed a further 7 that a limit throttled`},
	} {
		b := &busyNode{fake: withRules(object{"workload_group": "a", "index_pattern": []string{"logs"}})}
		group := object{"total_throttled": 0}
		b.responses["/_wlm/stats"] = object{"n1": object{"workload_groups": object{"a": group}}}
		b.status = func(path string, second int) int {
			if path == "/_wlm/stats" && second > 0 {
				group["total_throttled"] = 7
			}
			if path == test.path && second > 0 {
				return test.status
			}
			return 0
		}
		_, err := b.poll(t, 2*time.Second)
		require.NoError(t, err)
		require.Regexp(t, test.want, b.printed, test.path)
	}
}
