package rest_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/cluster/wire"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/coordinator/rest"
	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
	"github.com/wlmsim/wlmsim/wlm"
)

func fill(pattern string) string {
	return strings.NewReplacer("{index}", "logs", "{name}", "g", "{id}", "r", "{node}", "m1", "{group}", "g", "{step}", "wlm.acquired").Replace(pattern)
}

// Invariant 4.
func TestEveryRouteRefusesEveryOtherMethod(t *testing.T) {
	w := newWorld(t)

	for _, route := range w.handler.Routes() {
		for _, method := range []string{http.MethodGet, http.MethodHead, http.MethodPost, http.MethodPut, http.MethodDelete, http.MethodPatch, http.MethodOptions, http.MethodTrace, "LOCK", "get"} {
			if slices.Contains(route.Methods, method) {
				continue
			}
			for _, path := range []string{fill(route.Pattern), fill(route.Pattern) + "/", fill(route.Pattern) + "?pretty"} {
				r := w.do(method, path, `{}`)
				require.Equal(t, http.StatusMethodNotAllowed, r.Code, "%s %s", method, path)
				require.Equal(t, strings.Join(route.Methods, ", "), r.Header().Get("Allow"))
			}
		}
	}

	require.Zero(t, w.cluster.Proposed())
	require.Empty(t, w.searcher.requests)
}

func TestEveryRouteRefusesUnknownParameters(t *testing.T) {
	w := newWorld(t)

	for _, route := range w.handler.Routes() {
		for _, method := range route.Methods {
			r := w.do(method, fill(route.Pattern)+"?no_such=1", `{}`)
			require.Equal(t, http.StatusBadRequest, r.Code, "%s %s", method, route.Pattern)
			if method != http.MethodHead {
				require.Equal(t, "request ["+fill(route.Pattern)+"] contains unrecognized parameter: [no_such]", reason(t, r))
			}
		}
	}

	require.Zero(t, w.cluster.Proposed())
	require.Empty(t, w.searcher.requests)
}

func TestUnknownPathsHaveNoHandler(t *testing.T) {
	w := newWorld(t)
	paths := []string{"/_x", "/_wlm", "/_wlm/", "/_wlm/m1", "/_wlm/m1/nothing", "/_wlm/stats/a/b", "/_rules", "/_search/x", "/a/b", "/a/_search/b", "/_cat", "/_wlmsim", "/_x/_search", "/a/_wlm", "//x//y//"}

	for _, path := range paths {
		r := w.do(http.MethodGet, path, "")
		require.Equal(t, http.StatusBadRequest, r.Code, path)
		require.Contains(t, r.Body.String(), "no handler found for uri", path)
	}

	require.Equal(t, http.StatusOK, w.do(http.MethodGet, "//_wlm//stats/", "").Code, "empty segments are ignored")
}

func TestHoldsNeedTheirFlag(t *testing.T) {
	w := newWorld(t, func(c *rest.Config) { c.AllowHolds = false })
	for _, method := range []string{http.MethodGet, http.MethodPut, http.MethodDelete} {
		r := w.do(method, "/_wlmsim/holds/wlm.acquired", "")
		require.Equal(t, http.StatusForbidden, r.Code)
		require.Contains(t, reason(t, r), "--allow-holds")
	}

	require.Equal(t, http.StatusForbidden, w.do(http.MethodGet, "/_wlmsim/holds", "").Code)
}

// Equal queries have the same canonical form.
func TestTheCoordinatorGetsAllParametersOfASearch(t *testing.T) {
	no := false
	all := []byte(`{"match_all":{}}`)
	cases := []struct {
		name, method, target, body string
		want                       coordinator.Request
	}{
		{"nothing", http.MethodGet, "/_search", "", coordinator.Request{Query: all, Size: 10, ServiceTime: -1}},
		{"empty object", http.MethodPost, "/logs,l*/_search", "{}", coordinator.Request{Index: "logs,l*", Query: all, Size: 10, ServiceTime: -1}},
		{"canonical query", http.MethodPost, "/_search", "{ \"query\" : { \"match\" : { \"b\" : 1.50 , \"a\" : [ 1e2, \"\\u0041\" ] } } }", coordinator.Request{Query: []byte(`{"match":{"a":[100,"A"],"b":1.5}}`), Size: 10, ServiceTime: -1}},
		{"match_all", http.MethodPost, "/_search", `{"query": {"match_all": {} }}`, coordinator.Request{Query: all, Size: 10, ServiceTime: -1}},
		{"body", http.MethodPost, "/_search", `{"from":5,"size":7,"timeout":"3s","_source":false,"track_total_hits":5,"ext":{"wlmsim":{"service_time":"1.5ms"}}}`, coordinator.Request{Query: all, From: 5, Size: 7, Timeout: 3 * time.Second, ServiceTime: 1500 * time.Microsecond}},
		{"parameters before body", http.MethodPost, "/_search?from=1&size=0&timeout=-1&allow_partial_search_results=false", `{"from":5,"size":7,"timeout":"3s"}`, coordinator.Request{Query: all, From: 1, Timeout: -1, ServiceTime: -1, AllowPartial: &no}},
		{"no time at all", http.MethodGet, "/_search?timeout=0", "", coordinator.Request{Query: all, Size: 10, Timeout: 1, ServiceTime: -1}},
		{"no work at all", http.MethodPost, "/_search", `{"ext":{"wlmsim":{"service_time":"0"}}}`, coordinator.Request{Query: all, Size: 10}},
		{"q", http.MethodGet, "/_search?q=a%22b", "", coordinator.Request{Query: []byte(`{"query_string":{"query":"a\"b"}}`), Size: 10, ServiceTime: -1}},
		{"q replaces a query with a terms lookup", http.MethodPost, "/_search?q=a", `{"query":{"terms":{"a":{"index":"users","path":"p","query":{"match_all":{}}}}}}`, coordinator.Request{Query: []byte(`{"query_string":{"query":"a"}}`), Size: 10, ServiceTime: -1}},
		{"where and how", http.MethodGet, "/_search?preference=_shards:0,2%7C_local&routing=a,b&search_type=dfs_query_then_fetch&cancel_after_time_interval=5s&max_concurrent_shard_requests=3&batched_reduce_size=2", "", coordinator.Request{
			Query: all, Size: 10, ServiceTime: -1, Preference: "_shards:0,2|_local", Routing: "a,b", CancelAfter: 5 * time.Second, MaxConcurrentShards: 3, BatchedReduce: 2, DFS: true}},
		{"a distribution", http.MethodPost, "/_search", `{"ext":{"wlmsim":{"service_time":{"lognormal":{"p50":"2ms","p99":"9ms"}}}},"sort":["_doc","_score"]}`, coordinator.Request{
			Query: all, Size: 10, ServiceTime: -1, Service: cluster.ServiceTime{Distribution: cluster.LogNormal, P50: 2 * time.Millisecond, P99: 9 * time.Millisecond}}},
		{"a scroll", http.MethodPost, "/logs/_search?scroll=1m", `{"size":100,"sort":"_doc"}`, coordinator.Request{Index: "logs", Query: all, Size: 100, ServiceTime: -1, Scroll: time.Minute}},
		{"a page by the body", http.MethodPost, "/_search/scroll", `{"scroll_id":"abc","scroll":"2m"}`, coordinator.Request{Query: all, Size: 10, ServiceTime: -1, ScrollID: "abc", Scroll: 2 * time.Minute}},
		{"a page by the path", http.MethodGet, "/_search/scroll/abc?scroll=1m", "", coordinator.Request{Query: all, Size: 10, ServiceTime: -1, ScrollID: "abc", Scroll: time.Minute}},
		{"a page by a parameter", http.MethodGet, "/_search/scroll?scroll_id=abc", "", coordinator.Request{Query: all, Size: 10, ServiceTime: -1, ScrollID: "abc"}},
		{"a point in time", http.MethodPost, "/_search", `{"pit":{"id":"xyz","keep_alive":"1m"}}`, coordinator.Request{Query: all, Size: 10, ServiceTime: -1, PointID: "xyz", KeepAlive: time.Minute}},
		{"lookups", http.MethodPost, "/_search", `{"query":{"bool":{"must":{"terms":{"a":{"index":"users","path":"p","query":{"match":{"b":1}},"routing":"r"},"boost":1.0}},"filter":[{"terms":{"c":["x"]}},{"nested":{"path":"d","query":{"terms":{"e":{"index":"u2","path":"p","query":{"terms":{"f":{"index":"u3","path":"p","query":{"match_all":{}}}}}}}}}}]}}}`, coordinator.Request{
			Query: []byte(`{"bool":{"filter":[{"terms":{"c":["x"]}},{"nested":{"path":"d","query":{"terms":{"e":{"index":"u2","path":"p","query":{"terms":{"f":{"index":"u3","path":"p","query":{"match_all":{}}}}}}}}}}],"must":{"terms":{"a":{"index":"users","path":"p","query":{"match":{"b":1}},"routing":"r"},"boost":1}}}}`),
			Size:  10, ServiceTime: -1, Lookups: []coordinator.Lookup{
				{Index: "u2", ServiceTime: -1, Query: []byte(`{"terms":{"f":{"index":"u3","path":"p","query":{"match_all":{}}}}}`), Lookups: []coordinator.Lookup{{Index: "u3", Query: all, ServiceTime: -1}}},
				{Index: "users", ServiceTime: -1, Query: []byte(`{"match":{"b":1}}`), Routing: "r"},
			}}},
		{"a field named terms", http.MethodPost, "/_search", `{"query":{"match":{"terms":{"query":"x"}}}}`, coordinator.Request{Query: []byte(`{"match":{"terms":{"query":"x"}}}`), Size: 10, ServiceTime: -1}},
		{"a lookup by id", http.MethodPost, "/_search", `{"query":{"terms":{"a":{"index":"users","id":"2","path":"p"}}}}`, coordinator.Request{Query: []byte(`{"terms":{"a":{"id":"2","index":"users","path":"p"}}}`), Size: 10, ServiceTime: -1}},
		{"count", http.MethodPost, "/logs/_count", `{"query":{"term":{"a":1}}}`, coordinator.Request{Index: "logs", Query: []byte(`{"term":{"a":1}}`), ServiceTime: -1, Count: true}},
	}

	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			w := newWorld(t)
			w.cluster.apply(t, &cluster.CreateIndex{Name: "logs", Shards: 1})

			r := w.do(c.method, c.target, c.body, "X-Opaque-Id", "an id", rest.HeaderGroup, "a group")

			require.Equal(t, http.StatusOK, r.Code, r.Body)
			require.Equal(t, "an id", r.Header().Get("X-Opaque-Id"))
			c.want.ID, c.want.OpaqueID, c.want.GroupHeader = "an id", "an id", "a group"
			require.Equal(t, []coordinator.Request{c.want}, w.searcher.requests)
		})
	}
}

// Invariant 5.
func TestEveryKindHasAStatus(t *testing.T) {
	rows := []struct {
		kind   cluster.Kind
		status int
	}{
		{cluster.IllegalArgument, 400},
		{cluster.Parsing, 400},
		{cluster.Validation, 400},
		{cluster.ResourceExists, 400},
		{cluster.ResourceNotFound, 404},
		{cluster.IndexNotFound, 404},
		{cluster.TooMany, 429},
		{cluster.IllegalState, 500},
		{cluster.NullPointer, 500},
		{cluster.ClusterBlock, 503},
		{cluster.NotDiscovered, 503},
		{cluster.OutcomeUnknown, 503},
		{"no_such_exception", 500},
	}

	for _, row := range rows {
		require.Equal(t, row.status, rest.StatusOf(row.kind), row.kind)

		w := newWorld(t)
		w.cluster.broken = &cluster.Error{Kind: row.kind, Reason: "because"}
		r := w.do(http.MethodDelete, "/_wlm/workload_group/x", "")
		require.Equal(t, row.status, r.Code)
		require.Contains(t, reason(t, r), "because")
		if row.kind == cluster.OutcomeUnknown {
			require.Contains(t, reason(t, r), "outcome unknown")
		}
	}
}

func TestTheStatusOfAFailedSearchDependsOnItsShardFailures(t *testing.T) {
	tests := []struct {
		name  string
		kinds []cluster.Kind // of the shards
		want  int
	}{
		{"rejections", []cluster.Kind{cluster.TooMany, cluster.TooMany, cluster.TooMany}, 429},
		{"nodes out of reach", []cluster.Kind{wire.NodeNotConnected, wire.NodeDisconnected}, 500},
		{"a lost connection and rejections", []cluster.Kind{cluster.TooMany, wire.NodeDisconnected, cluster.TooMany}, 500},
		{"the last server error decides", []cluster.Kind{wire.NodeNotConnected, wire.TimedOut}, 503},
		{"shards elsewhere", []cluster.Kind{wire.ShardNotFound, wire.ShardNotFound, wire.ShardNotFound}, 503},
		{"bad requests", []cluster.Kind{cluster.IllegalArgument, cluster.Parsing, cluster.Validation}, 400},
		{"an index deleted meanwhile", []cluster.Kind{cluster.IndexNotFound, cluster.IndexNotFound, cluster.IndexNotFound}, 404},
		{"a bad request and a rejection", []cluster.Kind{cluster.IllegalArgument, cluster.TooMany, cluster.TooMany}, 400},
		{"one that is broken", []cluster.Kind{wire.NodeNotConnected, wire.BadAnswer, wire.NodeNotConnected}, 500},
		{"an unknown kind", []cluster.Kind{"odd", "odd", "odd"}, 500},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			failed := &coordinator.SearchError{Reason: coordinator.AllShardsFailed}
			for shard, kind := range test.kinds {
				failed.Failures = append(failed.Failures, coordinator.ShardFailure{Shard: shard, Error: cluster.Errorf(kind, "why")})
			}
			w := newWorld(t, func(c *rest.Config) {
				c.Searcher = searcher(func(context.Context, coordinator.Request) (*coordinator.Response, error) { return nil, failed })
			})

			require.Equal(t, test.want, w.do(http.MethodGet, "/_search", "").Code)
			status, _, _ := rest.Explain(failed)
			require.Equal(t, test.want, status)
		})
	}
}

func TestHealthWaitsForAStatusOrANumberOfNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		w.cluster.leader = ""
		began := time.Now()
		w.cluster.electAfter(3 * time.Second)

		r := w.doConcurrently(http.MethodGet, "/_cluster/health?wait_for_status=green&wait_for_nodes=%3E%3D2", "")
		require.Equal(t, http.StatusOK, r.Code, r.Body)
		require.InDelta(t, 3*time.Second, time.Since(began), float64(100*time.Millisecond))

		began = time.Now()
		r = w.doConcurrently(http.MethodGet, "/_cluster/health?wait_for_nodes=3&timeout=5s", "")
		require.Equal(t, http.StatusRequestTimeout, r.Code)
		require.Contains(t, r.Body.String(), `"timed_out":true`)
		require.InDelta(t, 5*time.Second, time.Since(began), float64(100*time.Millisecond))
	})
}

func TestHealthCountsANodeOnlyOnceAnIndexCanUseIt(t *testing.T) {
	joined := cluster.Node{Name: "d1", ID: "d1-id-0000000000000000", Roles: []cluster.Role{cluster.Data}}
	for name, before := range map[string]cluster.Command{
		"new node":         &cluster.RemoveNode{Name: "d1"},
		"node of new role": &cluster.PutNode{Node: cluster.Node{Name: "d1", ID: joined.ID, Roles: []cluster.Role{cluster.Manager}}},
	} {
		for _, query := range []string{"wait_for_nodes=2", "wait_for_nodes=ge(2)&local=true"} {
			t.Run(name+", "+query, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					w := newWorld(t)
					w.cluster.apply(t, before)
					require.Contains(t, w.do(http.MethodGet, "/_cluster/health", "").Body.String(), `"number_of_nodes":1,`)
					began := time.Now()
					time.AfterFunc(3*time.Second, func() {
						_, _ = w.cluster.Propose(t.Context(), &cluster.PutNode{Node: joined}) // An error shows as a 408.
					})

					r := w.doConcurrently(http.MethodGet, "/_cluster/health?"+query, "")

					require.Equal(t, http.StatusOK, r.Code, r.Body)
					require.InDelta(t, 3*time.Second, time.Since(began), float64(100*time.Millisecond))
				})
			})
		}
	}
}

func TestHealthWaitsForAClusterManager(t *testing.T) {
	const never = time.Hour
	for _, row := range []struct {
		name, query string
		elected     time.Duration
		status      int
		took        time.Duration
	}{
		{"default wait", "", never, 503, 30 * time.Second},
		{"timeout sets the wait", "timeout=2s&wait_for_status=yellow", never, 503, 2 * time.Second},
		{"shorter wait", "cluster_manager_timeout=1s", never, 503, time.Second},
		{"longer wait", "timeout=1s&master_timeout=5s", never, 503, 5 * time.Second},
		{"local", "local=true", never, 200, 0},
		{"local with a condition", "local=true&wait_for_status=green&timeout=1s", never, 408, time.Second},
		{"invalid request", "wait_for_status=blue", never, 400, 0},
		{"election", "", 3 * time.Second, 200, 3 * time.Second},
		{"condition outlasts the wait", "cluster_manager_timeout=2s&timeout=9s&wait_for_nodes=3", time.Second, 408, 9 * time.Second},
	} {
		t.Run(row.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t)
				w.cluster.leader = ""
				defer w.cluster.electAfter(row.elected).Stop()
				began := time.Now()

				r := w.doConcurrently(http.MethodGet, "/_cluster/health?"+row.query, "")

				require.Equal(t, row.status, r.Code, r.Body)
				require.InDelta(t, row.took, time.Since(began), float64(100*time.Millisecond))
				require.Empty(t, r.Header().Values("Warning"))
			})
		})
	}
}

// electAfter makes m1 the leader after a delay.
func (f *fakeCluster) electAfter(delay time.Duration) *time.Timer {
	return time.AfterFunc(delay, func() {
		f.mu.Lock()
		defer f.mu.Unlock()
		f.leader = "m1"
	})
}

// Also after a failed one, and after nothing else. It has no user.
func TestStepAnsweredComesAfterEverySearch(t *testing.T) {
	var events []probe.Event
	w := newWorld(t, func(c *rest.Config) {
		c.Probe = probe.New("m1", probe.HookFunc(func(e probe.Event) { events = append(events, e) }))
	})

	w.do(http.MethodGet, "/_search", "", "X-Opaque-Id", "1", rest.HeaderUser, "alice")
	w.do(http.MethodGet, "/_count", "", "X-Opaque-Id", "2")
	w.searcher.answer = "rejected"
	w.do(http.MethodGet, "/_search", "", "X-Opaque-Id", "3", rest.HeaderUser, "alice")
	w.do(http.MethodPost, "/_search", "{", "X-Opaque-Id", "4")
	w.do(http.MethodGet, "/_wlm/stats", "", "X-Opaque-Id", "5")

	require.Equal(t, []probe.Event{
		{Step: probe.Answered, Node: "m1", Search: "1", Group: "id-x", Detail: "200"},
		{Step: probe.Answered, Node: "m1", Search: "2", Group: "id-x", Detail: "200"},
		{Step: probe.Answered, Node: "m1", Search: "3", Group: "id-x", Detail: "429"},
		{Step: probe.Answered, Node: "m1", Search: "4", Detail: "400"},
	}, events)
}

func TestResourceLimitsLookLikeJavasDoubles(t *testing.T) {
	rows := []struct{ given, want string }{
		{"0.3", "0.3"},
		{"1", "1.0"},
		{"1.0", "1.0"},
		{"1e0", "1.0"},
		{"0.30", "0.3"},
		{"0.001", "0.001"},
		{"0.00099", "9.9E-4"},
		{"1e-4", "1.0E-4"},
		{"0.1234567890123456789", "0.12345678901234568"},
	}

	for _, row := range rows {
		w := newWorld(t)
		r := w.do(http.MethodPut, "/_wlm/workload_group", `{"name":"g","resiliency_mode":"soft","resource_limits":{"memory":`+row.given+`}}`)
		require.Contains(t, bodyOf(r), `"resource_limits":{"memory":`+row.want+`}`, row.given)
		requireJSON(t, r.Body.Bytes())
	}
}

func TestMetricsCountAnswersAndNameNoUser(t *testing.T) {
	w := newWorld(t)
	w.do(http.MethodGet, "/_search", "", rest.HeaderUser, "hush-hush")
	w.searcher.answer = "rejected"
	w.do(http.MethodGet, "/_search", "", rest.HeaderUser, "hush-hush")

	r := w.do(http.MethodGet, "/_wlmsim/metrics", "", "Accept-Encoding", "gzip")
	text := r.Body.String()

	wantLines := []string{
		`wlmsim_http_answers_total{class="2xx",route="/_search"} 1`,
		`wlmsim_http_answers_total{class="4xx",route="/_search"} 1`,
		`wlmsim_http_throttled_total{route="/_search"} 1`,
		`wlmsim_permits_held{group="id-x"} 11`,
		`wlmsim_members_alive 2`,
		`wlmsim_searches_total{group="id-x",outcome="throttled"} 3`,
		`wlmsim_state_version 3`,
	}
	for _, line := range wantLines {
		require.Contains(t, text, line+"\n")
	}
	require.NotContains(t, text, "hush-hush")
	require.True(t, strings.HasPrefix(r.Header().Get("Content-Type"), "text/plain"))
}

func TestNewReportsAllErrorsOfTheConfig(t *testing.T) {
	_, err := rest.New(rest.Config{
		AllowHolds: true,
		Users:      map[string]rest.User{"": {}, "a": {PasswordHash: []byte("plain"), Roles: []string{""}}},
	})

	require.Error(t, err)
	wantErrors := []string{
		"Cluster is",
		"Searcher is",
		"Contexts is",
		"Permits is",
		"Outcomes is",
		"Holds, which AllowHolds needs",
		`name of user "" is 0 bytes`,
		`user "a" has no bcrypt hash`,
		`user "a" has a role`,
	}
	for _, fault := range wantErrors {
		require.ErrorContains(t, err, fault)
	}
}

func TestTheServerHasTimeouts(t *testing.T) {
	w := newWorld(t, func(c *rest.Config) { c.Log = slog.New(slog.NewTextHandler(io.Discard, nil)) })

	s := rest.NewServer(w.handler)

	require.Equal(t, 4<<20, s.MaxHeaderBytes)
	require.Positive(t, s.ReadHeaderTimeout)
	require.Positive(t, s.IdleTimeout)
	require.Positive(t, s.ReadTimeout)
	require.Zero(t, s.WriteTimeout, "it would end long searches")
}

// If OpenSearch has an error for the request, it is that one.
func TestAWrongSearchAfterIsRefused(t *testing.T) {
	rows := []struct{ name, query, body, want string }{
		{"no sort", "", `"search_after":[1]`, "Sort must contain at least one field."},
		{"sorted only by score", "", `"search_after":[1.5],"sort":"_score"`, "Sort must contain at least one field."},
		{"more values than sort fields", "", `"search_after":["a",null,true],"sort":["_score","_doc"]`, "search_after has 3 value(s) but sort has 2."},
		{"with from", "", `"search_after":[1],"sort":["_doc"],"from":5`, "`from` parameter must be set to 0 when `search_after` is used."},
		{"in a scroll", "?scroll=1m", `"search_after":[1],"sort":["_doc"]`, "`search_after` cannot be used in a scroll context."},
		{"no values", "", `"search_after":[]`, "Values must contains at least one value."},
		{"a number", "", `"search_after":1`, "Unknown key for a VALUE_NUMBER in [search_after]: expected an array with one value per sort field"},
		{"null", "", `"search_after":null`, "Unknown key for a VALUE_NULL in [search_after]: expected an array with one value per sort field"},
		{"nested array", "", `"search_after":[1,[2]]`, "Expected [VALUE_STRING] or [VALUE_NUMBER] or [VALUE_BOOLEAN] or [VALUE_NULL] but found [START_ARRAY] inside search_after."},
	}

	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			w := newWorld(t)
			r := w.do(http.MethodPost, "/_search"+row.query, "{"+row.body+"}")
			require.Equal(t, http.StatusBadRequest, r.Code, row.body)
			require.Equal(t, row.want, reason(t, r), row.body)

			require.Equal(t, http.StatusBadRequest, w.do(http.MethodPost, "/_count", "{"+row.body+"}").Code, "a count has none")
		})
	}
}

// With OpenSearch's limits. The error does not contain the whole request.
func TestLongRequestsAreRejectedWithAShortError(t *testing.T) {
	const path = "/_wlm/workload_group/"
	longest := strings.Repeat("n", 4096-len("GET "+path+" HTTP/1.1"))
	alike := ""
	for i := range 500 {
		alike += fmt.Sprintf("&siz%d", i)
	}
	headers := func(size int) []string {
		return []string{"X-A", strings.Repeat("a", size-len("Host: example.com"+"X-A: "))}
	}

	cases := []struct {
		name, method, target, body string
		headers                    []string
		status                     int
		why                        string // type and reason
	}{
		{"the longest line", http.MethodGet, path + longest, "", nil, 404, "resource_not_found_exception"},
		{"a longer line", http.MethodGet, path + longest + "n", "", nil, 400, `too_long_http_line_exception","reason":"An HTTP line is larger than 4096 bytes."`},
		{"900 KB of escapes", http.MethodGet, path + strings.Repeat("%01", 300_000), "", nil, 400, `too_long_http_line_exception","reason":"An HTTP line is larger than 4096 bytes."`},
		{"900 KB of parameters", http.MethodGet, "/_search?" + strings.Repeat("a=1&", 225_000), "", nil, 400, `too_long_http_line_exception","reason":"An HTTP line is larger than 4096 bytes."`},
		{"many unknown parameters", http.MethodGet, "/_search?" + alike, "", nil, 400, "contains unrecognized parameters"},
		{"the longest headers", http.MethodGet, "/_search", "", headers(16384), 200, ""},
		{"longer headers", http.MethodGet, "/_search", "", headers(16385), 400, `too_long_http_header_exception","reason":"HTTP header is larger than 16384 bytes."`},
		{"a long value in a body", http.MethodPut, path + "g", `{"settings":{"search.max_buckets":"` + strings.Repeat("x", 1_000_000) + `"}}`, nil, 400, "illegal_argument_exception"},
	}

	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			r := newWorld(t).do(c.method, c.target, c.body, c.headers...)
			require.Equal(t, c.status, r.Code, "%.1000s", r.Body)
			require.Contains(t, r.Body.String(), c.why)
			require.Less(t, r.Body.Len(), 10_000)
		})
	}
}

// The errors are those of OpenSearch 3.9.
func TestABodyNeedsAJSONContentType(t *testing.T) {
	w := newWorld(t)
	rows := []struct {
		given  []string
		status int
		says   string
	}{
		{[]string{"application/json"}, http.StatusOK, "took"},
		{[]string{"Application/JSON; charset=latin1"}, http.StatusOK, "took"},
		{[]string{"application/x-ndjson"}, http.StatusOK, "took"},
		{[]string{"application/vnd.opensearch+json; compatible-with=3"}, http.StatusOK, "took"},
		{nil, http.StatusNotAcceptable, `{"error":"Content-Type header [] is not supported","status":406}`},
		{[]string{"application/x-www-form-urlencoded"}, http.StatusNotAcceptable, `"Content-Type header [application/x-www-form-urlencoded] is not supported"`},
		{[]string{"json"}, http.StatusBadRequest, `"content_type_header_exception","reason":"java.lang.IllegalArgumentException: invalid Content-Type header [json]"`},
		{[]string{"application/json,text/plain"}, http.StatusBadRequest, "invalid Content-Type header [application/json,text/plain]"},
		{[]string{"application/json", "text/plain"}, http.StatusBadRequest, "only one Content-Type header should be provided"},
	}

	for _, row := range rows {
		for _, body := range []string{"{}", ""} {
			r := httptest.NewRequest(http.MethodPost, "/_search", strings.NewReader(body))
			r.Header["Content-Type"] = row.given

			recorder := httptest.NewRecorder()
			w.handler.ServeHTTP(recorder, r)

			if body == "" {
				require.Equal(t, http.StatusOK, recorder.Code, "without a body the type is ignored: %q", row.given)
				continue
			}
			require.Equal(t, row.status, recorder.Code, "%q", row.given)
			require.Contains(t, recorder.Body.String(), row.says)
		}
	}
}

// A panic is logged where checks see it, and ends the connection, not the node.
func TestAPanicIsLoggedAndEndsTheConnection(t *testing.T) {
	var log bytes.Buffer
	w := newWorld(t, func(c *rest.Config) {
		c.Log = slog.New(slog.NewTextHandler(&log, nil))
		c.Permits = func() []wlm.GroupPermits { panic("out of permits") }
	})

	require.PanicsWithValue(t, http.ErrAbortHandler, func() { w.do(http.MethodGet, "/_wlmsim/state", "") })
	require.Regexp(t, `level=ERROR msg="a request panicked" panic="out of permits" stack=.*TestAPanicIsLogged`, log.String())
}
