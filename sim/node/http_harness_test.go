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
	"github.com/wlmsim/wlmsim/internal/synctest"
	"github.com/wlmsim/wlmsim/sim/node"
	"github.com/wlmsim/wlmsim/wlm"
)

// client sends HTTP requests to nodes over the simulated network.
type client struct {
	l *lab
	*http.Client
	transport *http.Transport
}

func (l *lab) client() *client {
	transport := l.net.Host("client").HTTPTransport()
	return &client{l: l, Client: &http.Client{Transport: transport}, transport: transport}
}

func (c *client) url(name string) string { return "http://" + c.l.net.Host(name).Address(httpPort) }

// search posts a search of a user and returns the status.
func (c *client) search(ctx context.Context, name, user, group, service string) (int, error) {
	body := fmt.Sprintf(`{"ext":{"wlmsim":{"service_time":%q}}}`, service)
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, c.url(name)+"/logs/_search", strings.NewReader(body))
	if err != nil {
		return 0, err
	}
	request.Header.Set("Content-Type", "application/json")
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

// ask sends a request as a user with a role and returns the status and the
// body; "" for either names none.
func (c *client) ask(ctx context.Context, name, method, path, user, role, body string, headers ...string) (int, string) {
	request, err := http.NewRequestWithContext(ctx, method, c.url(name)+path, strings.NewReader(body))
	require.NoError(c.l.t, err)
	request.Header.Set("Content-Type", "application/json")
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

// surface is a lab as a client meets it over HTTP, with a group g.
type surface struct {
	*lab
	*client
	group   string // its id
	profile string
}

// inSurface runs a test in a lab of a profile with an index logs of 6 shards
// and a group of one bucket.
func inSurface(t *testing.T, names, profile string, limit int64, tune func(*node.Config), test func(*surface)) {
	t.Helper()
	inLab(t, names, func(c *node.Config) {
		switches, err := wlm.Profile(profile)
		require.NoError(t, err)
		c.Switches = switches
		if tune != nil {
			tune(c)
		}
	}, func(l *lab) {
		s := &surface{lab: l, client: l.client(), profile: profile}
		defer s.transport.CloseIdleConnections()
		l.index(6)
		s.group = s.newGroup("g", cluster.ByGroup, limit)
		l.awaitSame(l.names...)
		test(s)
		time.Sleep(time.Second) // for nodes to hear of clients that left
		l.requireNoPermit()
		for name, n := range l.nodes {
			require.Zero(t, n.Coordinator().Running(), "node %s", name)
		}
	})
}

func (s *surface) form() cluster.DimensionKey {
	if s.profile == wlm.Profile310 {
		return cluster.KeyBy
	}
	return cluster.KeyAttribute
}

// throttling is a limit in the profile's form.
func (s *surface) throttling(attribute cluster.Attribute, limit int64) *cluster.Throttling {
	t := &cluster.Throttling{Attribute: attribute, NodeLimit: &limit}
	if s.profile == wlm.Profile310 {
		t.Attribute = ""
		if attribute != cluster.ByGroup {
			t.By = attribute
		}
	}
	return t
}

func (s *surface) newGroup(name string, attribute cluster.Attribute, limit int64) string {
	s.t.Helper()
	made := newGroup(s.nodes["m1"].NewID(), name, attribute, limit)
	made.Group.Throttling, made.Form = s.throttling(attribute, limit), s.form()
	return s.mustPropose("m1", made).Group.ID
}

// reply is an answer over HTTP.
type reply struct {
	status int
	body   string
}

// decode reads the body.
func (r reply) decode(t testing.TB, into any) {
	t.Helper()
	require.NoError(t, json.Unmarshal([]byte(r.body), into), r.body)
}

// failure is the type and the reason of the error.
func (r reply) failure(t testing.TB) (kind, reason string) {
	t.Helper()
	var body struct {
		Error struct{ Type, Reason string }
	}
	r.decode(t, &body)
	return body.Error.Type, body.Error.Reason
}

// do sends a request to a node for alice in the group g.
func (s *surface) do(name, method, path, body string, headers ...string) reply {
	return s.as(s.lab.t.Context(), "alice", name, method, path, body, headers...)
}

func (s *surface) as(ctx context.Context, user, name, method, path, body string, headers ...string) reply {
	if len(headers) == 0 {
		headers = []string{"workloadGroupId", s.group}
	}
	status, text := s.ask(ctx, name, method, path, user, "", body, headers...)
	return reply{status, text}
}

// must sends a request and requires a status.
func (s *surface) must(status int, name, method, path, body string) reply {
	s.lab.t.Helper()
	r := s.do(name, method, path, body)
	require.Equal(s.lab.t, status, r.status, "%s %s: %.300s", method, path, r.body)
	return r
}

// start is do on a goroutine of its own; the request has come as far as it gets
// when start returns.
func (s *surface) start(name, method, path, body string, headers ...string) (leave context.CancelFunc, answer <-chan reply) {
	ctx, cancel := context.WithCancel(s.lab.t.Context())
	done := make(chan reply, 1)
	go func() { done <- s.as(ctx, "alice", name, method, path, body, headers...) }()
	time.Sleep(100 * time.Millisecond)
	synctest.Wait()
	return cancel, done
}

// costs is the body of a search whose shards take so long.
func costs(service string) string {
	return fmt.Sprintf(`{"ext":{"wlmsim":{"service_time":%q}}}`, service)
}

func (s *surface) outcomes(name, group string) coordinator.GroupOutcomes {
	for _, o := range s.nodes[name].Coordinator().Outcomes() {
		if o.Group == group {
			return o
		}
	}
	return coordinator.GroupOutcomes{Group: group}
}

// page is what a client reads of a page.
type page struct {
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

func (p *page) ids() (ids []string) {
	for _, h := range p.Hits.Hits {
		ids = append(ids, h.ID)
	}
	return ids
}

func (s *surface) page(t testing.TB, r reply) *page {
	t.Helper()
	require.Equal(t, http.StatusOK, r.status, r.body)
	p := &page{}
	r.decode(t, p)
	return p
}

// requireMissing requires the answer to a context that is gone.
func (s *surface) requireMissing(t testing.TB, r reply) {
	t.Helper()
	require.Equal(t, http.StatusNotFound, r.status, r.body)
	kind, reason := r.failure(t)
	require.Equal(t, "search_phase_execution_exception: all shards failed", kind+": "+reason)
	require.Contains(t, r.body, `"type":"search_context_missing_exception","reason":"No search context found for id [`)
}

// startAgain starts a node again and waits until the others reach it.
func (s *surface) startAgain(name string) {
	s.lab.start(name)
	s.awaitReady(name)
	for range int(patience / time.Second) {
		if s.do("m1", http.MethodPost, "/logs/_search", "").status == http.StatusOK {
			return
		}
		time.Sleep(time.Second)
	}
	require.Fail(s.lab.t, "the node is not reached")
}
