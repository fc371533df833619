package clients_test

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/getkin/kin-openapi/openapi3filter"
	"github.com/getkin/kin-openapi/routers"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/coordinator/rest"
	"github.com/wlmsim/wlmsim/wlm"
)

// openAPISpec is OpenSearch's OpenAPI specification, as shipped with opensearch-go. Its paths are
// indexed by [pathShape].
type openAPISpec struct {
	*openapi3.T
	paths map[string]string
}

func loadOpenAPISpec(t *testing.T) *openAPISpec {
	t.Helper()
	out, err := exec.Command("go", "list", "-m", "-f", "{{.Dir}}", "github.com/opensearch-project/opensearch-go/v4").Output()
	require.NoError(t, err)
	loader := openapi3.NewLoader()
	spec, err := loader.LoadFromFile(filepath.Join(strings.TrimSpace(string(out)), "opensearch-openapi.yaml"))
	require.NoError(t, err)
	p := &openAPISpec{T: spec, paths: map[string]string{}}
	for path := range spec.Paths.Map() {
		p.paths[pathShape(path)] = path
	}
	return p
}

// pathShape removes the names of a path's parameters: "/{index}/_search" gives "{}/_search".
func pathShape(path string) string {
	segments := strings.Split(strings.Trim(path, "/"), "/")
	for i, s := range segments {
		if strings.HasPrefix(s, "{") {
			segments[i] = "{}"
		}
	}
	return strings.Join(segments, "/")
}

// operation returns the specification's entry for a route and method, or nil if it has none.
func (p *openAPISpec) operation(pattern, method string) *routers.Route {
	path, known := p.paths[pathShape(pattern)]
	if !known {
		return nil
	}
	item := p.Paths.Value(path)
	operation := item.GetOperation(method)
	if operation == nil {
		return nil
	}
	return &routers.Route{Spec: p.T, Path: path, PathItem: item, Method: method, Operation: operation}
}

// servedRoutes returns the routes of the REST API, including the query_group alias.
func servedRoutes(t *testing.T) []rest.Route {
	t.Helper()
	h, err := rest.New(rest.Config{
		Cluster: struct{ rest.Cluster }{}, Searcher: struct{ rest.Searcher }{}, Contexts: struct{ rest.Contexts }{}, QueryGroupAlias: true,
		Permits: func() []wlm.GroupPermits { return nil }, Outcomes: func() []coordinator.GroupOutcomes { return nil },
	})
	require.NoError(t, err)
	return h.Routes()
}

// exchange is a request to the first node, and its expected status. The target is the route's
// pattern with its parameters filled in. If capture is set, it is a regular expression with one
// group. What that group matches in the response replaces KEPT in later targets and bodies.
type exchange struct {
	pattern, method, target, body string
	status                        int
	capture                       string
}

func (x *exchange) String() string { return x.method + " " + x.target }

// pathParams returns the target's path parameters, by their names in the specification.
func (x *exchange) pathParams(documented string) map[string]string {
	path, _, _ := strings.Cut(x.target, "?")
	values := strings.Split(strings.Trim(path, "/"), "/")
	pathParams := map[string]string{}
	for i, s := range strings.Split(strings.Trim(documented, "/"), "/") {
		if name, variable := strings.CutPrefix(s, "{"); variable {
			pathParams[strings.TrimSuffix(name, "}")] = values[i]
		}
	}
	return pathParams
}

// ambiguousRequests gives, by route, the reason why even a correct request fails validation. The
// responses of these routes are still validated.
var ambiguousRequests = map[string]string{
	"/_nodes/{node}/{metric}": "a metric is one of 13 schemas in the specification, and any word matches each",
	"/_msearch":               "a line is one of two schemas in the specification, and any object matches both",
	"/{index}/_msearch":       "as above",
	"/_bulk":                  "as above",
	"/{index}/_bulk":          "as above",
}

// nonconformingErrors gives, by request, the reason why its error body follows OpenSearch's
// behaviour instead of the specification's error schema.
var nonconformingErrors = map[string]string{
	"DELETE /_search/scroll": "clearing an unknown scroll returns 404 with the normal response body",
	"POST /_search/scroll":   "the specification requires primary in each of the failed shards, which OpenSearch writes only elsewhere",
}

// Every served route that is in the specification accepts conforming requests, and returns
// conforming responses.
func TestRequestsAndResponsesMatchOpenAPISpec(t *testing.T) {
	spec := loadOpenAPISpec(t)
	c := up(t, "--query-group-alias", "--nodes", "2")
	c.startSlowSearch(t)
	requested := map[string]bool{}
	captured := ""
	for i, x := range exchanges {
		t.Run(fmt.Sprint(i, " ", &x), func(t *testing.T) {
			requested[x.method+" "+x.pattern] = true
			x.target, x.body = strings.ReplaceAll(x.target, "KEPT", captured), strings.ReplaceAll(x.body, "KEPT", captured)
			body := spec.checkExchange(t, c.urls[0], &x)
			if x.capture != "" {
				found := regexp.MustCompile(x.capture).FindSubmatch(body)
				require.NotNil(t, found, "%s", body)
				captured = string(found[1])
			}
		})
	}
	for _, route := range servedRoutes(t) {
		for _, method := range route.Methods {
			if spec.operation(route.Pattern, method) != nil {
				require.True(t, requested[method+" "+route.Pattern], "exchanges has no entry for %s %s", method, route.Pattern)
			}
		}
	}
}

// startSlowSearch starts a search on the first node, and waits until it is listed as a task. It
// runs until it is cancelled or the test ends.
func (c liveCluster) startSlowSearch(t *testing.T) {
	t.Helper()
	ctx, stop := context.WithCancel(context.Background())
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, c.urls[0]+"/logs/_search", strings.NewReader(`{"ext":{"wlmsim":{"service_time":"10m"}}}`))
	require.NoError(t, err)
	request.Header.Set("Content-Type", "application/json")
	var running sync.WaitGroup
	running.Go(func() {
		if response, err := http.DefaultClient.Do(request); err == nil {
			response.Body.Close()
		}
	})
	t.Cleanup(func() {
		stop()
		running.Wait()
	})
	for listed := false; !listed; {
		response, err := http.Get(c.urls[0] + "/_tasks")
		require.NoError(t, err)
		body, err := io.ReadAll(response.Body)
		require.NoError(t, err)
		require.NoError(t, response.Body.Close())
		listed = bytes.Contains(body, []byte("indices:data/read/search"))
	}
}

// checkExchange validates a request, sends it, validates the response, and returns the response body.
func (p *openAPISpec) checkExchange(t *testing.T, url string, x *exchange) []byte {
	route := p.operation(x.pattern, x.method)
	require.NotNil(t, route, "the specification lacks %s %s", x.method, x.pattern)
	request, err := http.NewRequest(x.method, url+x.target, strings.NewReader(x.body))
	require.NoError(t, err)
	if x.body != "" {
		request.Header.Set("Content-Type", "application/json")
		if strings.Contains(x.pattern, "_msearch") || strings.Contains(x.pattern, "_bulk") {
			request.Header.Set("Content-Type", "application/x-ndjson")
		}
	}
	request.Header.Set("Authorization", "Basic "+base64.StdEncoding.EncodeToString([]byte("bob:any")))
	input := &openapi3filter.RequestValidationInput{
		Request: request, PathParams: x.pathParams(route.Path), Route: route,
		Options: &openapi3filter.Options{AuthenticationFunc: openapi3filter.NoopAuthenticationFunc, MultiError: true, SkipSettingDefaults: true},
	}
	ctx := context.Background()
	err = openapi3filter.ValidateRequest(ctx, input)
	if reason, known := ambiguousRequests[x.pattern]; known {
		require.Error(t, err, "the request is now valid, so remove it from ambiguousRequests: %s", reason)
	} else {
		require.NoError(t, err)
	}
	response, err := http.DefaultClient.Do(request)
	require.NoError(t, err)
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	require.NoError(t, err)
	require.Equal(t, x.status, response.StatusCode, "%s", body)
	if response.StatusCode >= 400 {
		p.checkError(t, x, body)
		return body
	}
	output := &openapi3filter.ResponseValidationInput{
		RequestValidationInput: input, Status: response.StatusCode, Header: response.Header, Body: io.NopCloser(bytes.NewReader(body)),
		Options: &openapi3filter.Options{IncludeResponseStatus: true, MultiError: true},
	}
	err = openapi3filter.ValidateResponse(ctx, output)
	if strings.HasSuffix(x.pattern, "_by_query") {
		require.ErrorContains(t, err, "matches more than one", "any object also matches the schema of a task")
	} else {
		require.NoError(t, err, "%s", body)
	}
	return body
}

// checkError validates an error body against the specification's error schema. A response to HEAD
// must have no body.
func (p *openAPISpec) checkError(t *testing.T, x *exchange, body []byte) {
	if x.method == http.MethodHead {
		require.Empty(t, body)
		return
	}
	var value any
	require.NoError(t, json.Unmarshal(body, &value))
	err := p.ValidateSchemaJSON(p.Components.Schemas["_common___ErrorResponseBase"].Value, value)
	if reason, known := nonconformingErrors[x.String()]; known {
		require.Error(t, err, "the body is now valid, so remove it from nonconformingErrors: %s", reason)
		return
	}
	require.NoError(t, err, "%s", body)
}

// Some routes cannot be validated, mostly because they are newer than the specification or
// specific to wlmsim. Each must be listed in routesNotInSpec.
func TestRoutesMissingFromOpenAPISpecAreListed(t *testing.T) {
	spec := loadOpenAPISpec(t)
	var unknown []string
	for _, route := range servedRoutes(t) {
		for _, method := range route.Methods {
			if spec.operation(route.Pattern, method) == nil {
				unknown = append(unknown, method+" "+route.Pattern)
			}
		}
	}
	require.ElementsMatch(t, routesNotInSpec, unknown)
}

// The validator catches a response with a missing or mistyped field, and a request with a mistyped parameter.
func TestOpenAPIValidatorCatchesInvalidMessages(t *testing.T) {
	spec := loadOpenAPISpec(t)
	route := spec.operation("/_wlm/query_group/{name}", http.MethodPut)
	require.NotNil(t, route)
	validateResponse := func(body string) error {
		request, err := http.NewRequest(http.MethodPut, "http://x/_wlm/query_group/g", nil)
		require.NoError(t, err)
		return openapi3filter.ValidateResponse(context.Background(), &openapi3filter.ResponseValidationInput{
			RequestValidationInput: &openapi3filter.RequestValidationInput{Request: request, Route: route},
			Status:                 http.StatusOK, Header: http.Header{"Content-Type": {"application/json; charset=UTF-8"}},
			Body: io.NopCloser(strings.NewReader(body)),
		})
	}
	good := map[string]any{"_id": "x", "name": "g", "resiliency_mode": "soft", "resource_limits": map[string]any{"cpu": 0.3}, "updated_at": 1}
	require.NoError(t, validateResponse(toJSON(t, good)))
	for name, value := range map[string]any{"_id": 1, "resiliency_mode": "strict", "resource_limits": map[string]any{"cpu": "0.3"}, "updated_at": nil} {
		bad := maps.Clone(good)
		bad[name] = value
		if value == nil {
			delete(bad, name)
		}
		require.Error(t, validateResponse(toJSON(t, bad)), name)
	}
	health := spec.operation("/_cluster/health", http.MethodGet)
	request, err := http.NewRequest(http.MethodGet, "http://x/_cluster/health?local=perhaps", nil)
	require.NoError(t, err)
	require.Error(t, openapi3filter.ValidateRequest(context.Background(), &openapi3filter.RequestValidationInput{Request: request, Route: health}))
}

func toJSON(t *testing.T, v any) string {
	t.Helper()
	b, err := json.Marshal(v)
	require.NoError(t, err)
	return string(b)
}
