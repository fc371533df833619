package rest_test

import (
	"encoding/json"
	"net/http"
	"reflect"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/coordinator/documents"
	"github.com/wlmsim/wlmsim/coordinator/rest"
)

// strict checks with another parser that an accepted body is one object in UTF-8 (invariant 1).
// encoding/json does not find duplicate names and names in the wrong case;
// TestMalformedBodiesAreRejected covers these.
func strict(t *testing.T, body string) map[string]any {
	t.Helper()
	var object map[string]any
	require.True(t, utf8.ValidString(body), "accepted although not UTF-8: %q", body)
	require.True(t, json.Valid([]byte(body)), "accepted although not JSON: %q", body)
	d := json.NewDecoder(strings.NewReader(body))
	d.UseNumber() // a number of any size is JSON
	require.NoError(t, d.Decode(&object), "%q", body)
	require.NotNil(t, object)
	return object
}

// write sends a write and checks the response: a success increments the version
// by one, and any error has an expected status.
func write(t *testing.T, w *world, method, path, body string) (accepted bool) {
	t.Helper()
	before := w.cluster.State().Version()
	r := w.do(method, path, body)
	if r.Code == http.StatusOK {
		require.Equal(t, before+1, w.cluster.State().Version())
		return true
	}
	require.Contains(t, []int{400, 404, 500}, r.Code, "%s", r.Body)
	if r.Code == 500 {
		require.Regexp(t, "null_pointer_exception|required fields are missing", r.Body.String(), "%q", body)
	}
	return false
}

func FuzzGroupBodies(f *testing.F) {
	seeds := []string{
		`{` + groupHead + `,"throttling":{"attribute":"username","node_limit":10},"settings":{"search":{"max_buckets":1}}}`,
		`{` + groupHead + `,"throttling":{}}`,
		`{` + groupHead + `,"throttling":null,"settings":null}`,
		`{"throttling":{"node_limit":null}}`,
		`{"throttling":{"node_limit":1e1}}`,
		`{"name":"\ud800"}`,
		`{}`,
		``,
		"\xef\xbb\xbf{}",
		`{"a":1,"a":2}`,
		`{"resource_limits":{"cpu":0.1}} x`,
		`{"resource_limits":{"cpu":1e400}}`,
		`{` + groupHead + `,"throttling":{"by":"role","node_limit":"+10"}}`,
		`{` + groupHead + `,"throttling":{"node_limit":"-0"}}`,
		`{"throttling":{"by":true,"node_limit":[1]},"resource_limits":{"cpu":" 0.1"}}`,
	}
	for _, seed := range seeds {
		f.Add(seed)
	}

	f.Fuzz(func(t *testing.T, body string) {
		rows := []struct {
			form       cluster.DimensionKey
			throttling string
		}{
			{cluster.KeyAttribute, `{"attribute":"role","node_limit":3}`},
			{cluster.KeyBy, `{"by":"role","node_limit":3}`},
		}

		for _, row := range rows {
			in := func(c *rest.Config) { c.Dimension = row.form }
			w := newWorld(t, in)
			if write(t, w, http.MethodPut, "/_wlm/workload_group", body) {
				object := strict(t, body)
				g := w.cluster.State().GroupNamed(object["name"].(string))
				require.NotNil(t, g)
				require.Empty(t, g.Faults(row.form), "%q", body)
			}

			w = newWorld(t, in)
			require.Equal(t, http.StatusOK, w.createGroup("old", row.throttling).Code)
			if write(t, w, http.MethodPost, "/_wlm/workload_group/old", body) {
				strict(t, body)
				require.Empty(t, w.cluster.State().GroupNamed("old").Faults(row.form), "%q", body)
			}
		}
	})
}

// A group has the name that it was created with, and is found by it.
func FuzzGroupNames(f *testing.F) {
	for _, seed := range append(append([]string{"analytics", "a/b", "a?b#c", "..", ".", "%2F", ""}, separators...), lookalikes...) {
		f.Add(seed)
	}

	f.Fuzz(func(t *testing.T, name string) {
		w := newWorld(t)
		quoted, err := json.Marshal(name)
		require.NoError(t, err)
		if !utf8.ValidString(name) {
			quoted = []byte(`"` + name + `"`) // the bytes as they are
		}
		body := `{"name":` + string(quoted) + `,"resiliency_mode":"soft","resource_limits":{"cpu":0.1}}`

		if !write(t, w, http.MethodPut, "/_wlm/workload_group", body) {
			return
		}
		require.True(t, utf8.ValidString(name))
		g := w.cluster.State().GroupNamed(name)
		require.NotNil(t, g)

		r := w.do(http.MethodGet, "/_wlm/workload_group/"+percent(name), "")
		require.Equal(t, http.StatusOK, r.Code)
		var answer struct {
			Groups []struct{ Name string } `json:"workload_groups"`
		}
		requireDecode(t, r.Body.Bytes(), &answer)
		require.Equal(t, name, answer.Groups[0].Name)

		require.True(t, write(t, w, http.MethodDelete, "/_wlm/workload_group/"+percent(name), ""))
		require.Equal(t, http.StatusNotFound, w.do(http.MethodGet, "/_wlm/workload_group/"+percent(name), "").Code)
	})
}

func FuzzRuleBodies(f *testing.F) {
	seeds := []string{
		`{"description":"d","workload_group":"id-0000000000000000001","index_pattern":["logs*"],"principal":{"username":["a"],"role":["b"]}}`,
		`{"description":"d","workload_group":"id-0000000000000000001","principal.username":["a"]}`,
		`{"description":""}`,
		`{"principal":{}}`,
		`{"index_pattern":[1]}`,
		`{}`,
		`{"index_pattern":["a"`,
	}
	for _, seed := range seeds {
		f.Add(seed)
	}

	f.Fuzz(func(t *testing.T, body string) {
		w := newWorld(t)
		require.Equal(t, http.StatusOK, w.createGroup("g", "null").Code)

		if write(t, w, http.MethodPut, "/_rules/workload_group", body) {
			strict(t, body)
			require.NoError(t, w.cluster.State().Rules()[0].Check())
			write(t, w, http.MethodPut, "/_rules/workload_group/"+w.cluster.State().Rules()[0].ID, body)
			w.do(http.MethodGet, "/_rules/workload_group?pretty", "")
		}
	})
}

// The attributes of a rule are stored unchanged.
func FuzzRuleNames(f *testing.F) {
	for _, seed := range append(append([]string{"logs*", ""}, separators...), lookalikes...) {
		f.Add(seed)
	}

	f.Fuzz(func(t *testing.T, name string) {
		w := newWorld(t)
		require.Equal(t, http.StatusOK, w.createGroup("g", "null").Code)
		body, err := json.Marshal(map[string]any{"description": "d", "workload_group": w.cluster.State().GroupNamed("g").ID, "principal": map[string]any{"username": []string{name}}})
		require.NoError(t, err)

		if !write(t, w, http.MethodPut, "/_rules/workload_group", string(body)) {
			return
		}

		var answer struct {
			Rules []struct{ Principal struct{ Username []string } }
		}
		requireDecode(t, w.do(http.MethodGet, "/_rules/workload_group", "").Body.Bytes(), &answer)
		require.Equal(t, []string{string([]rune(name))}, answer.Rules[0].Principal.Username)
	})
}

func FuzzSearchBodies(f *testing.F) {
	seeds := []string{
		`{"search_after":[1,"a",null],"sort":["_doc"]}`,
		`{"search_after":[[]]}`,
		`{"query":{"bool":{"must":[{"match":{"a":"b"}}]}},"from":1,"size":2,"timeout":"1s","track_total_hits":true,"ext":{"wlmsim":{"service_time":"5ms"}}}`,
		`{"query":{"match_all":{}}}`,
		`{"query":{}}`,
		`{"track_total_hits":7}`,
		`{"_source":["a"]}`,
		`{"size":-1}`,
		`{"query":{"a":1e999}}`,
		``,
		`{"ext":{}}`,
	}
	for _, seed := range seeds {
		f.Add(seed)
	}

	f.Fuzz(func(t *testing.T, body string) {
		w := newWorld(t)

		r := w.do(http.MethodPost, "/_search", body)
		require.Contains(t, []int{200, 400}, r.Code)
		if r.Code == http.StatusBadRequest {
			require.Empty(t, w.searcher.requests)
			return
		}

		asked := w.searcher.requests[0]
		require.True(t, json.Valid(asked.Query))
		if body == "" {
			return
		}
		strict(t, body)

		// The canonical form of a canonical query is the same query.
		again, err := json.Marshal(map[string]json.RawMessage{"query": asked.Query})
		require.NoError(t, err)
		require.Equal(t, http.StatusOK, w.do(http.MethodPost, "/_search", string(again)).Code)
		require.Equal(t, string(asked.Query), string(w.searcher.requests[1].Query))
	})
}

func FuzzSettingsBodies(f *testing.F) {
	seeds := []string{
		`{"persistent":{"wlm":{"workload_group":{"mode":"enabled"}}},"transient":{"wlm.workload_group.duress_streak":4}}`,
		`{"persistent":{"wlm.workload_group.mode":null}}`,
		`{"persistent":{}}`,
		`{"persistent":{"a":{"b":[]}}}`,
		`{"transient":{"":{"":1}}}`,
		`{}`,
	}
	for _, seed := range seeds {
		f.Add(seed)
	}

	f.Fuzz(func(t *testing.T, body string) {
		w := newWorld(t)

		if write(t, w, http.MethodPut, "/_cluster/settings", body) {
			strict(t, body)
			known := cluster.KnownSettings()
			for key := range w.cluster.State().Settings().Persistent {
				require.Contains(t, known, key)
			}
		}

		w.do(http.MethodGet, "/_cluster/settings?include_defaults&pretty", "")
	})
}

func FuzzIndexBodies(f *testing.F) {
	seeds := []string{
		`{"settings":{"number_of_shards":3,"number_of_replicas":0,"wlmsim.service_time":"20ms"}}`,
		`{"settings":{"index":{"wlmsim":{"service_time":{"lognormal":{"p50":"20ms","p99":"120ms"}}}}}}`,
		`{"settings":{"wlmsim":{"service_time":{"uniform":{"min":"1ms","max":"2s"}}}}}`,
		`{"settings":{"wlmsim.service_time":{"exponential":{"mean":"1.5ms"}}}}`,
		`{"settings":{}}`,
		``,
		`{}`,
	}
	for _, seed := range seeds {
		f.Add(seed)
	}

	f.Fuzz(func(t *testing.T, body string) {
		w := newWorld(t)
		if !write(t, w, http.MethodPut, "/logs", body) {
			return
		}
		if body != "" {
			strict(t, body)
		}

		// The service time in the response to GET creates an equal index.
		x := w.cluster.State().Index("logs")
		var answer map[string]struct {
			Settings struct {
				Index struct {
					Wlmsim json.RawMessage
				}
			}
		}
		requireDecode(t, w.do(http.MethodGet, "/logs", "").Body.Bytes(), &answer)
		again := `{"settings":{"wlmsim":` + string(answer["logs"].Settings.Index.Wlmsim) + `}}`
		require.True(t, write(t, w, http.MethodPut, "/again", again), again)

		copied := w.cluster.State().Index("again").ServiceTime
		if x.ServiceTime.Distribution == "" {
			x = &cluster.Index{ServiceTime: cluster.ServiceTime{Distribution: cluster.Constant}}
		}
		require.True(t, reflect.DeepEqual(x.ServiceTime, copied), "%+v came back as %+v", x.ServiceTime, copied)
	})
}

// Names in headers, as bytes and percent-encoded.
func FuzzPrincipals(f *testing.F) {
	for _, seed := range append(append([]string{"%zz", ""}, separators...), lookalikes...) {
		f.Add(seed)
	}

	f.Fuzz(func(t *testing.T, name string) {
		w := newWorld(t)
		r := w.do(http.MethodGet, "/_search", "", rest.HeaderUser, percent(name), rest.HeaderRole, name)
		require.Contains(t, []int{200, 400}, r.Code)
		if r.Code == 200 && name != "" {
			require.Equal(t, name, w.searcher.principals[0].User)
		}
	})
}

// No body of a write is an error of the server.
func FuzzWrites(f *testing.F) {
	seeds := []struct{ route, body string }{
		{"POST /a/_bulk", "{\"index\":{\"_id\":1}}\n{\"n\":[1]}\n{\"delete\":{\"_id\":\"2\",\"version\":3,\"version_type\":\"external\"}}\n"},
		{"POST /a/_update/1", `{"doc":{"o":{}},"_source":["o"]}`},
		{"PUT /b", `{"mappings":{"properties":{"n":{"type":"long"}}},"aliases":{"x":{"filter":{"term":{"n":1}}}}}`},
		{"POST /_aliases", `{"actions":[{"add":{"index":"a","alias":"x"}}]}`},
		{"PUT /a/_settings", `{"index":{"knn":true,"knn.x":["y"]}}`},
		{"POST /a/_mget", `{"docs":[{"_id":1,"_source":false}]}`},
		{"PUT /_wlmsim/refuse", `{"next":1,"share":0.5,"for":"1s"}`},
	}
	for i, row := range seeds {
		f.Add(uint(i), row.body)
	}

	f.Fuzz(func(t *testing.T, route uint, body string) {
		w := newWorld(t, func(c *rest.Config) { c.Documents = documents.NewStore(documents.Capacity) })
		w.do("PUT", "/a", "")
		require.Equal(t, http.StatusCreated, w.do("PUT", "/a/_doc/1", `{"n":1}`).Code)

		method, path, _ := strings.Cut(seeds[route%uint(len(seeds))].route, " ")
		require.Less(t, w.do(method, path, body).Code, http.StatusInternalServerError)
		require.Equal(t, http.StatusOK, w.do("GET", "/_all", "").Code)
	})
}
