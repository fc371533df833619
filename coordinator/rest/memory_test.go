package rest_test

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/coordinator/documents"
	"github.com/wlmsim/wlmsim/coordinator/rest"
	"github.com/wlmsim/wlmsim/internal/breaker"
)

// smallWorld has 2 MiB for requests, and the indices a, with a long and a deep document, and wide.
func smallWorld(t *testing.T) (*world, *breaker.Breaker) {
	b := breaker.New(2 << 20)
	w := newWorld(t, func(c *rest.Config) { c.Documents, c.Breaker = documents.NewStore(documents.Capacity), b })
	require.Equal(t, 201, w.do("PUT", "/a/_doc/long", `{"t":"`+strings.Repeat("x", 50_000)+`"}`).Code)
	require.Equal(t, 201, w.do("PUT", "/a/_doc/deep", `{"n":`+strings.Repeat("[", 900)+strings.Repeat("]", 900)+`}`).Code)
	require.Equal(t, 200, w.do("PUT", "/wide", `{"settings":{"number_of_shards":100}}`).Code)
	return w, b
}

func numberedList(n int, format string) string {
	var items []string
	for i := range n {
		items = append(items, fmt.Sprintf(format, i))
	}
	return strings.Join(items, ",")
}

func TestBreakerStopsAmplification(t *testing.T) {
	w, b := smallWorld(t)
	long := strings.Repeat("x", 20_000)
	rows := []struct{ name, method, path, body string }{
		{"long body", "POST", "/a/_search", strings.Repeat(" ", 2<<20)},
		{"many values", "PUT", "/a/_doc/1", `{"n":[` + strings.Repeat("1,", 50_000) + `1]}`},
		{"many bulk items", "POST", "/a/_bulk", strings.Repeat("{\"index\":{}}\n{}\n", 5000)},
		{"msearch", "POST", "/a/_msearch", strings.Repeat("{}\n{}\n", 100)},
		{"mget", "POST", "/a/_mget", `{"ids":[` + strings.Repeat(`"long",`, 100) + `"1"]}`},
		{"shards by size", "GET", "/wide/_search?size=10000", ""},
		{"indentation", "GET", "/a/_doc/deep?pretty", ""},
		{"columns", "GET", "/_cat/shards?h=" + strings.Repeat("*,", 100), ""},
		{"repeated text", "POST", "/a/_search", `{"suggest":{"text":"` + long + `",` + numberedList(200, `"s%d":{}`) + `}}`},
		{"repeated prefix", "PUT", "/_cluster/settings", `{"persistent":{"` + long + `":{` + numberedList(200, `"s%d":1`) + `}}}`},
		{"repeated filter", "POST", "/_aliases", `{"actions":[{"add":{"index":"*","filter":{"term":{"t":"` + long + `"}},"aliases":[` + numberedList(2000, `"s%d"`) + `]}}]}`},
	}

	for _, r := range rows {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		response := w.do(r.method, r.path, r.body)
		runtime.ReadMemStats(&after)

		require.Less(t, after.TotalAlloc-before.TotalAlloc, uint64(40<<20), "%s allocates before it reserves", r.name)
		require.Equal(t, http.StatusTooManyRequests, response.Code, r.name)
		require.Regexp(t, `(?s)"circuit_breaking_exception".*"\[parent\] Data too large.*"bytes_limit".*"PERMANENT"`, response.Body.String(), r.name)
		require.Zero(t, b.Used(), r.name)
	}

	require.Contains(t, w.do("GET", "/a/_count", "").Body.String(), `"count":2,`)
}

func TestBreakerCountsOtherRequests(t *testing.T) {
	w, b := smallWorld(t)
	other := breaker.Account{Breaker: b}

	require.NoError(t, other.Reserve("other", 1900<<10))
	require.Contains(t, w.do("GET", "/wide/_search", "").Body.String(), `"durability":"TRANSIENT"`)
	require.Equal(t, http.StatusOK, w.do("GET", "/_cluster/health", "").Code)

	other.ReleaseAll()
	require.Equal(t, http.StatusOK, w.do("GET", "/wide/_search", "").Code)
}

func TestBreakerCountsSearchesOfOtherClusters(t *testing.T) {
	w, _ := smallWorld(t)

	var err error
	for range 5 {
		_, err = w.handler.ReserveRemote(&coordinator.Request{Index: "a", WantDocuments: true})
	}

	require.ErrorContains(t, err, "Data too large")
}

func TestBreakerCountsTheWordsOfADocument(t *testing.T) {
	w, _ := smallWorld(t)
	require.Equal(t, http.StatusCreated, w.do("PUT", "/a/_doc/1", `{"t":"`+strings.Repeat("x ", 50_000)+`"}`).Code)
	require.Equal(t, http.StatusTooManyRequests, w.do("POST", "/a/_count", `{"query":{"term":{"t":"y"}}}`).Code)
}

func TestBreakerDoesNotHideWrites(t *testing.T) {
	w, _ := smallWorld(t)

	response := w.do("POST", "/a/_bulk?pretty&_source=true", strings.Repeat(`{"update":{"_id":"long"}}`+"\n"+`{"doc":{},"detect_noop":false}`+"\n", 30))

	require.Equal(t, http.StatusOK, response.Code)
	require.Contains(t, response.Body.String(), "circuit_breaking_exception")
	updated := strings.Count(response.Body.String(), `"updated"`)
	require.Positive(t, updated)
	require.Contains(t, w.do("GET", "/a/_doc/long?_source=false", "").Body.String(), fmt.Sprintf(`"_version":%d,`, 1+updated))
}

func TestShardLimitCountsReplicas(t *testing.T) {
	w, _ := smallWorld(t)
	for _, path := range []string{"/new", "/a/_settings"} {
		response := w.do("PUT", path, `{"settings":{"number_of_replicas":2000000000}}`)
		require.Equal(t, http.StatusBadRequest, response.Code)
		require.Contains(t, reason(t, response), "/[200000] maximum shards open")
	}
}

func TestLongReasonsKeepTheirEnd(t *testing.T) {
	w, _ := smallWorld(t)

	body := w.do("PUT", "/_cluster/settings", `{"persistent":{"`+strings.Repeat("x", 10_000)+`":1}}`).Body.String()

	require.Contains(t, body, "x], not recognized")
	require.Less(t, len(body), 1300)
}

func TestAbandonedRequestsStopComputing(t *testing.T) {
	w, b := smallWorld(t)
	ctx, disconnect := context.WithCancel(t.Context())
	disconnect()

	for _, path := range []string{"/a/_search", "/a/_doc/long?_source=t"} {
		require.Contains(t, w.do("GET", path, "").Body.String(), `"_source"`)

		response := httptest.NewRecorder()
		w.handler.ServeHTTP(response, httptest.NewRequestWithContext(ctx, "GET", path, nil))
		require.NotRegexp(t, `"hits"|"_source"`, response.Body.String(), path)
		require.Zero(t, b.Used(), path)
	}
}
