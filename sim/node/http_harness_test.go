package node_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
	"github.com/wlmsim/wlmsim/sim/node"
	"github.com/wlmsim/wlmsim/wlm"
)

// httpClient sends HTTP requests to nodes over the simulated network.
type httpClient struct {
	cluster *testCluster
	*http.Client
	transport *http.Transport
}

func (tc *testCluster) newHTTPClient() *httpClient {
	transport := tc.net.Host("client").HTTPTransport()
	return &httpClient{cluster: tc, Client: &http.Client{Transport: transport}, transport: transport}
}

func (c *httpClient) url(name string) string {
	return "http://" + c.cluster.net.Host(name).Address(httpPort)
}

// search searches "logs" as a user in a group, and returns the response's status.
func (c *httpClient) search(ctx context.Context, name, user, group, service string) (int, error) {
	body := fmt.Sprintf(`{"ext":{"wlmsim":{"service_time":%q}}}`, service)
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, c.url(name)+"/logs/_search", strings.NewReader(body))
	if err != nil {
		return 0, err
	}
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("workloadGroupId", group)
	request.Header.Set("X-Wlmsim-User", url.PathEscape(user))
	response, err := c.Do(request)
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()
	_, err = io.Copy(io.Discard, response.Body)
	return response.StatusCode, err
}

// request returns the response's status and body. An empty user or role omits that header. Further
// headers are given as pairs of name and value. If the connection fails, the status is 0 and the body
// is the error's text.
func (c *httpClient) request(ctx context.Context, name, method, path, user, role, body string, headers ...string) (int, string) {
	request, err := http.NewRequestWithContext(ctx, method, c.url(name)+path, strings.NewReader(body))
	require.NoError(c.cluster.t, err)
	request.Header.Set("Content-Type", "application/json")
	for i := 0; i < len(headers); i += 2 {
		request.Header.Set(headers[i], headers[i+1])
	}
	if user != "" {
		request.Header.Set("X-Wlmsim-User", user)
	}
	if role != "" {
		request.Header.Set("X-Wlmsim-Role", role)
	}
	response, err := c.Do(request)
	if err != nil {
		return 0, err.Error()
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		return 0, err.Error()
	}
	return response.StatusCode, string(text)
}

// httpCluster is a test cluster with an HTTP client and one limited group.
type httpCluster struct {
	*testCluster
	*httpClient
	groupID string // ID of the group "g"
	profile string
}

// withHTTPCluster runs a test on a cluster with the given profile. The cluster has the index "logs"
// with 6 shards, and the group "g", whose node_limit applies to the whole group. After the test, no
// node may hold a permit or run a search. One of the nodes must be named m1.
func withHTTPCluster(t *testing.T, names, profile string, limit int64, configure func(*node.Config), test func(*httpCluster)) {
	t.Helper()
	withCluster(t, names, func(c *node.Config) {
		switches, err := wlm.SwitchesOf(profile)
		require.NoError(t, err)
		c.Switches = switches
		if configure != nil {
			configure(c)
		}
	}, func(tc *testCluster) {
		hc := &httpCluster{testCluster: tc, httpClient: tc.newHTTPClient(), profile: profile}
		defer hc.transport.CloseIdleConnections()
		tc.createLogsIndex(6)
		hc.groupID = hc.createLimitedGroup("g", cluster.ByGroup, limit)
		tc.awaitSameVersion(tc.names...)
		test(hc)
		time.Sleep(time.Second) // Let the nodes notice clients that have disconnected.
		tc.requireNoPermitsHeld()
		for name, n := range tc.nodes {
			require.Zero(t, n.Coordinator().Running(), "node %s", name)
		}
	})
}

// dimensionKey returns the key with which the profile's API chooses the buckets: "by" or "attribute".
func (hc *httpCluster) dimensionKey() cluster.DimensionKey {
	if hc.profile == wlm.Profile310 {
		return cluster.KeyBy
	}
	return cluster.KeyAttribute
}

// throttling returns a node_limit, written as the profile's API expects it.
func (hc *httpCluster) throttling(attribute cluster.Attribute, limit int64) *cluster.Throttling {
	t := &cluster.Throttling{Attribute: attribute, NodeLimit: &limit}
	if hc.profile == wlm.Profile310 {
		t.Attribute = ""
		if attribute != cluster.ByGroup {
			t.By = attribute
		}
	}
	return t
}

// createLimitedGroup creates a group with a node_limit under any profile, and returns its ID.
func (hc *httpCluster) createLimitedGroup(name string, attribute cluster.Attribute, limit int64) string {
	hc.t.Helper()
	command := createGroupCommand(hc.nodes["m1"].NewID(), name, attribute, limit)
	command.Group.Throttling, command.Form = hc.throttling(attribute, limit), hc.dimensionKey()
	return hc.mustPropose("m1", command).Group.ID
}

// httpResponse is the status and body of an HTTP response.
type httpResponse struct {
	status int
	body   string
}

// decode unmarshals the JSON body.
func (r httpResponse) decode(t testing.TB, into any) {
	t.Helper()
	require.NoError(t, json.Unmarshal([]byte(r.body), into), r.body)
}

// errorTypeAndReason returns error.type and error.reason from the body.
func (r httpResponse) errorTypeAndReason(t testing.TB) (kind, reason string) {
	t.Helper()
	var body struct {
		Error struct{ Type, Reason string }
	}
	r.decode(t, &body)
	return body.Error.Type, body.Error.Reason
}

// send sends a request to the named node as the user alice. See [httpCluster.sendAs] for the headers.
func (hc *httpCluster) send(name, method, path, body string, headers ...string) httpResponse {
	return hc.sendAs(hc.t.Context(), "alice", name, method, path, body, headers...)
}

// sendAs sends a request to the named node as a user. Headers are pairs of name and value. If there
// are none, a workloadGroupId header puts the request into the group "g". To send a request without a
// group, pass any other header.
func (hc *httpCluster) sendAs(ctx context.Context, user, name, method, path, body string, headers ...string) httpResponse {
	if len(headers) == 0 {
		headers = []string{"workloadGroupId", hc.groupID}
	}
	status, text := hc.request(ctx, name, method, path, user, "", body, headers...)
	return httpResponse{status, text}
}

// mustSend is like send, but fails the test unless the response has the given status.
func (hc *httpCluster) mustSend(status int, name, method, path, body string) httpResponse {
	hc.t.Helper()
	r := hc.send(name, method, path, body)
	require.Equal(hc.t, status, r.status, "%s %s: %.300s", method, path, r.body)
	return r
}

// startRequest is like send, but runs in the background. It returns after 100 ms of virtual time, when
// the request is blocked or has ended.
func (hc *httpCluster) startRequest(name, method, path, body string, headers ...string) (disconnect context.CancelFunc, response <-chan httpResponse) {
	ctx, cancel := context.WithCancel(hc.t.Context())
	done := make(chan httpResponse, 1)
	go func() { done <- hc.sendAs(ctx, "alice", name, method, path, body, headers...) }()
	time.Sleep(100 * time.Millisecond)
	synctest.Wait()
	return cancel, done
}

// bodyWithServiceTime returns a search body that makes each shard take the given time, such as "1h".
func bodyWithServiceTime(service string) string {
	return fmt.Sprintf(`{"ext":{"wlmsim":{"service_time":%q}}}`, service)
}

// outcomes returns how the searches of a group that a node coordinated have ended.
func (hc *httpCluster) outcomes(name, group string) coordinator.GroupOutcomes {
	for _, o := range hc.nodes[name].Coordinator().Outcomes() {
		if o.Group == group {
			return o
		}
	}
	return coordinator.GroupOutcomes{Group: group}
}

// searchPage holds the fields of a search or scroll response that the tests read.
type searchPage struct {
	ID     string `json:"_scroll_id"`
	Point  string `json:"pit_id"`
	Shards struct {
		Total, Successful, Failed int
		Failures                  []struct{ Reason struct{ Type, Reason string } }
	} `json:"_shards"`
	Hits struct {
		Total struct{ Value int }
		Hits  []struct {
			ID string `json:"_id"`
		}
	}
	Phases int `json:"num_reduce_phases"`
}

func (p *searchPage) hitIDs() (ids []string) {
	for _, h := range p.Hits.Hits {
		ids = append(ids, h.ID)
	}
	return ids
}

// requirePage requires status 200, and decodes the response.
func (hc *httpCluster) requirePage(t testing.TB, r httpResponse) *searchPage {
	t.Helper()
	require.Equal(t, http.StatusOK, r.status, r.body)
	p := &searchPage{}
	r.decode(t, p)
	return p
}

// requireContextMissing requires the error for a scroll or point in time that no longer exists.
func (hc *httpCluster) requireContextMissing(t testing.TB, r httpResponse) {
	t.Helper()
	require.Equal(t, http.StatusNotFound, r.status, r.body)
	kind, reason := r.errorTypeAndReason(t)
	require.Equal(t, "search_phase_execution_exception: all shards failed", kind+": "+reason)
	require.Contains(t, r.body, `"type":"search_context_missing_exception","reason":"No search context found for id [`)
}

// restartAndAwaitSearchable restarts a stopped node, and waits until a search through m1 succeeds.
func (hc *httpCluster) restartAndAwaitSearchable(name string) {
	hc.startNode(name)
	hc.awaitReady(name)
	for range int(maxWait / time.Second) {
		if hc.send("m1", http.MethodPost, "/logs/_search", "").status == http.StatusOK {
			return
		}
		time.Sleep(time.Second)
	}
	require.Fail(hc.t, "the node is not reached")
}
