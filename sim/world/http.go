package world

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/coordinator/rest"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// message is an HTTP request from a client.
type message struct {
	method, path string // path is escaped and has the query
	body         string
	id, user     string // "" for none
	group        string // ID of a workload group, or ""
}

// Paths of the HTTP API.
const (
	groupsPath = "/_wlm/workload_group"
	rulesPath  = "/_rules/workload_group"
)

type object = map[string]any

func jsonOf(v any) string {
	text, err := json.Marshal(v, json.Deterministic(true))
	if err != nil {
		panic(err) // impossible: v consists of maps, strings and numbers
	}
	return string(text)
}

// once returns make(). An exploration sends the same few requests thousands of times a
// second, so the result is cached for its later executions.
func (w *world) once(request any, kind [2]bool, make func() string) string {
	if w.bodies == nil {
		return make()
	}
	type key struct {
		request any
		kind    [2]bool
	}
	text, known := w.bodies.Load(key{request, kind})
	if !known {
		text, _ = w.bodies.LoadOrStore(key{request, kind}, make())
	}
	return text.(string)
}

// closePit sends the request that closes a point in time.
func (w *world) closePit(a *scenario.Action, m *member) (wait func() any, err error) {
	pit, err := w.pits.get(a.End.Of)
	if err != nil {
		return nil, err
	}
	return w.sendPlain(a, message{method: http.MethodDelete, path: "/_search/point_in_time", body: jsonOf(object{"pit_id": []string{pit}}), id: a.ID()}, m), nil
}

// plainMessage returns the request of an action other than a search. A group or rule
// that is in the state is updated, otherwise created.
func (w *world) plainMessage(a *scenario.Action, state *cluster.State) message {
	m := w.messageOf(a, state)
	m.id = a.ID()
	return m
}

func (w *world) messageOf(a *scenario.Action, state *cluster.State) message {
	switch {
	case a.OpenPit != nil: // unavailable shards are left out
		query := url.Values{"keep_alive": {timeText(time.Duration(a.OpenPit.KeepAlive))}}
		return message{method: http.MethodPost, path: searchPath(cmp.Or(a.OpenPit.Index, "_all"), "_search/point_in_time", query)}
	case a.PutGroup != nil:
		return w.putGroup(&a.PutGroup.Group, a.ID(), state.GroupNamed(a.PutGroup.Name))
	case a.DeleteGroup != nil:
		return message{method: http.MethodDelete, path: groupsPath + "/" + url.PathEscape(a.DeleteGroup.Name)}
	case a.GetGroups != nil:
		return message{method: http.MethodGet, path: groupsPath + "?local=" + strconv.FormatBool(a.GetGroups.Local)}
	case a.GetStats != nil:
		return message{method: http.MethodGet, path: "/_wlm/_local/stats/" + url.PathEscape(w.ids.group(a.GetStats.Group)) + "?filter_path=_nodes.failures,*.workload_groups"}
	case a.PutSettings != nil:
		kind := "persistent"
		if a.PutSettings.Transient {
			kind = "transient"
		}
		body := object{kind: a.PutSettings.Settings}
		if a.PutSettings.Persistent != nil {
			body["persistent"] = a.PutSettings.Persistent
		}
		return message{method: http.MethodPut, path: "/_cluster/settings", body: jsonOf(body)}
	case a.PutRule != nil:
		return w.putRule(&a.PutRule.Rule, state)
	case a.DeleteRule != nil:
		return message{method: http.MethodDelete, path: rulesPath + "/" + url.PathEscape(w.ids.rule(a.DeleteRule.Name))}
	case a.CreateIndex != nil:
		return message{method: http.MethodPut, path: "/" + url.PathEscape(a.CreateIndex.Name), body: IndexBody(&a.CreateIndex.Index)}
	case a.DeleteIndex != nil:
		return message{method: http.MethodDelete, path: "/" + url.PathEscape(a.DeleteIndex.Name)}
	}
	panic("world: " + a.Name() + " is no request")
}

// putGroup returns the request that updates a group, or creates one if old is nil.
func (w *world) putGroup(g *scenario.Group, id string, old *cluster.Group) message {
	m := message{method: http.MethodPut, path: groupsPath, id: id}
	if old != nil {
		m.path += "/" + url.PathEscape(g.Name)
	}
	limited := old != nil && old.Throttling != nil
	m.body = w.once(g, [2]bool{old != nil, limited}, func() string { return w.groupBody(g, old != nil, limited) })
	return m
}

// groupBody returns the body that creates a group or updates it. A new limit says what
// it is for, while a change of one can leave that out.
func (w *world) groupBody(g *scenario.Group, exists, limited bool) string {
	key, made := w.switches.DimensionKey, g.Create()
	body := object{"name": g.Name, "resiliency_mode": made.ResiliencyMode, "resource_limits": made.ResourceLimits}
	if exists {
		body = object{}
		if g.ResiliencyMode != "" {
			body["resiliency_mode"] = g.ResiliencyMode
		}
		if g.ResourceLimits != nil {
			body["resource_limits"] = g.ResourceLimits
		}
	}
	if made.Settings != nil {
		body["settings"] = made.Settings
	}
	switch change := key.Update(g.Update()).Throttling; {
	case limited && change.Clear:
		body["throttling"] = object{}
	case limited:
		throttling := object{}
		if change.Attribute.Given {
			throttling["attribute"] = change.Attribute.Value
		}
		if change.By.Given {
			throttling["by"] = change.By.Value
		}
		for _, name := range []string{cluster.NodeLimit, cluster.SharedLimit} {
			if limit := change.Limit(name); limit.Given {
				throttling[name] = limit.Value
			}
		}
		if len(throttling) > 0 {
			body["throttling"] = throttling
		}
	case made.Throttling != nil:
		body["throttling"] = key.Write(made.Throttling)
	}
	return jsonOf(body)
}

func (w *world) putRule(r *scenario.Rule, state *cluster.State) message {
	rule := w.ruleOf(r)
	body := object{"description": rule.Description, "workload_group": rule.WorkloadGroup}
	for name, values := range map[string][]string{
		"index_pattern": rule.IndexPatterns, "principal.username": rule.Usernames, "principal.role": rule.Roles,
	} {
		if values != nil {
			body[name] = values
		}
	}
	m := message{method: http.MethodPut, path: rulesPath, body: jsonOf(body)}
	if id := w.ids.rule(r.Name); id != "" && state.Rule(id) != nil {
		m.path += "/" + url.PathEscape(id)
	}
	return m
}

// searchMessage returns the request of a search, without its user: of an index or a
// point in time, or for the next page of a scroll.
func (w *world) searchMessage(s *scenario.Search) (message, error) {
	m := message{method: http.MethodPost, id: s.ID}
	if s.Group != "" {
		m.group = w.ids.group(s.Group)
	}
	if s.PageOf != "" {
		before, ok := w.scrolls.get(s.PageOf)
		if !ok {
			return m, fmt.Errorf("search %s has not been answered with a scroll id", s.PageOf)
		}
		m.path, m.body = "/_search/scroll", jsonOf(object{"scroll_id": before.id, "scroll": timeText(before.keep)})
		return m, nil
	}
	body := searchBody(s.Takes)
	if len(s.Lookups) > 0 {
		var clauses []object
		for _, index := range s.Lookups {
			clauses = append(clauses, object{"terms": object{"name": object{"index": index, "path": "name", "query": object{"match_all": object{}}}}})
		}
		body["query"] = object{"bool": object{"filter": clauses}}
	}
	query := url.Values{}
	if *s.Size != scenario.DefaultSize {
		query.Set("size", strconv.Itoa(*s.Size))
	}
	if s.Pit != "" {
		id, err := w.pits.get(s.Pit)
		if err != nil {
			return m, err
		}
		body["pit"] = object{"id": id}
	}
	if s.Scroll > 0 {
		query.Set("scroll", timeText(time.Duration(s.Scroll)))
	}
	if s.Timeout > 0 {
		query.Set("timeout", timeText(time.Duration(s.Timeout)))
	}
	if s.AllowPartial != nil {
		query.Set("allow_partial_search_results", strconv.FormatBool(*s.AllowPartial))
	}
	m.path = searchPath(s.Index, "_search", query)
	if len(body) > 0 {
		m.body = jsonOf(body)
	}
	return m, nil
}

func searchPath(index, what string, query url.Values) string {
	path := "/" + what
	if index != "" {
		path = "/" + url.PathEscape(index) + path
	}
	if len(query) > 0 {
		path += "?" + query.Encode()
	}
	return path
}

// searchBody returns the body of a search for all documents, with its service time
// unless that is nil.
func searchBody(t *scenario.ServiceTime) object {
	if t == nil {
		return object{}
	}
	return object{"ext": object{"wlmsim": object{"service_time": serviceTimeOf(t.Cluster())}}}
}

// IndexBody returns the body of the request that creates an index.
func IndexBody(x *scenario.Index) string {
	return jsonOf(object{"settings": object{
		"number_of_shards": x.Shards, "number_of_replicas": x.Replicas, "wlmsim": object{"service_time": serviceTimeOf(x.Takes.Cluster())},
	}})
}

func serviceTimeOf(t cluster.ServiceTime) any {
	switch t.Distribution {
	case cluster.Exponential:
		return object{"exponential": object{"mean": t.Mean.String()}}
	case cluster.LogNormal:
		return object{"lognormal": object{"p50": t.P50.String(), "p99": t.P99.String()}}
	case cluster.Pareto:
		return object{"pareto": object{"min": t.Min.String(), "alpha": t.Alpha}}
	}
	return t.Mean.String()
}

// timeText formats a time for a query parameter, which must not have a fraction.
func timeText(d time.Duration) string {
	if d%time.Millisecond == 0 {
		return strconv.FormatInt(d.Milliseconds(), 10) + "ms"
	}
	return strconv.FormatInt(d.Nanoseconds(), 10) + "nanos"
}

func (w *world) multiSearchMessage(s *scenario.Search) message {
	m := message{method: http.MethodPost, path: "/_msearch", id: s.ID, user: w.principal(s.User, nil).User}
	if s.MaxConcurrent > 0 {
		m.path += "?max_concurrent_searches=" + strconv.Itoa(s.MaxConcurrent)
	}
	if s.Group != "" {
		m.group = w.ids.group(s.Group)
	}
	header := object{}
	if s.Index != "" {
		header["index"] = s.Index
	}
	m.body = strings.Repeat(jsonOf(header)+"\n"+jsonOf(searchBody(s.Takes))+"\n", s.Searches)
	return m
}

// reply is a node's HTTP response. It implements [http.ResponseWriter].
type reply struct {
	status int // 0 if the connection broke
	header http.Header
	body   []byte
}

// Header implements [http.ResponseWriter].
func (r *reply) Header() http.Header { return r.header }

// WriteHeader implements [http.ResponseWriter]. Only the first call has an effect.
func (r *reply) WriteHeader(status int) { r.status = cmp.Or(r.status, status) }

// Write implements [http.ResponseWriter].
func (r *reply) Write(text []byte) (int, error) {
	r.WriteHeader(http.StatusOK)
	r.body = append(r.body, text...)
	return len(text), nil
}

// SetWriteDeadline and Flush do nothing: the client reads the response when the handler
// has returned. Without them, the handler creates an error for each response.
func (r *reply) SetWriteDeadline(time.Time) error { return nil }

// Flush implements [http.Flusher].
func (r *reply) Flush() {}

// send passes a request to the node's HTTP handler.
func (l *incarnation) send(ctx context.Context, m message) *reply {
	request, err := http.NewRequestWithContext(ctx, m.method, "http://"+l.m.name+m.path, strings.NewReader(m.body))
	if err != nil {
		panic(err) // impossible: the path is escaped
	}
	request.RequestURI = m.path
	set := func(header, value string) {
		if value != "" {
			request.Header.Set(header, value)
		}
	}
	set("X-Opaque-Id", m.id)
	set(rest.HeaderUser, url.PathEscape(m.user))
	set(rest.HeaderGroup, m.group)
	if m.body != "" {
		set("Content-Type", "application/json")
	}
	r := &reply{header: http.Header{}}
	l.serve(r, request)
	r.body = bytes.ReplaceAll(r.body, []byte(mark), nil)
	return r
}

// serve calls the handler like an HTTP server: http.ErrAbortHandler breaks the
// connection, and the default status is 200.
func (l *incarnation) serve(r *reply, request *http.Request) {
	if l.m.w.remote != nil {
		l.m.w.remote.serve(r, request)
		return
	}
	defer func() {
		if v := recover(); v == http.ErrAbortHandler {
			*r = reply{header: http.Header{}}
		} else if v != nil {
			panic(v)
		}
	}()
	l.node.ServeHTTP(r, request)
	r.WriteHeader(http.StatusOK)
}

// content has the fields of response bodies that expressions can use.
type content struct {
	Status    int            `json:"status"`
	Error     jsontext.Value `json:"error"`
	TimedOut  bool           `json:"timed_out"`
	ScrollID  string         `json:"_scroll_id"`
	PointID   string         `json:"pit_id"`
	Shards    shards         `json:"_shards"`
	Responses []content      `json:"responses"`
	Pits      []struct {
		Successful bool `json:"successful"`
	} `json:"pits"`
	Groups []struct {
		Name string `json:"name"`
	} `json:"workload_groups"`
}

type shards struct {
	Total      int     `json:"total"`
	Successful int     `json:"successful"`
	Failed     int     `json:"failed"`
	Failures   []shard `json:"failures"`
}

type shard struct {
	Node string `json:"node"`
}

// read parses the body and returns what all answers have. If the body is not JSON, the
// answer has an error.
func (r *reply) read() (*content, scenario.Answer) {
	c := &content{}
	if r.status == 0 {
		return c, noAnswer("", resetText)
	}
	if len(r.body) > 0 {
		if err := json.Unmarshal(r.body, c); err != nil {
			return c, scenario.Answer{Status: r.status, Error: scenario.Failure{Reason: fmt.Sprintf("the answer cannot be read: %v", err)}}
		}
	}
	return c, scenario.Answer{Status: r.status, Error: c.failure()}
}

// failure returns the error of a response, which is an object or a string.
func (c *content) failure() scenario.Failure {
	if len(c.Error) == 0 {
		return scenario.Failure{}
	}
	var e struct {
		Type   string `json:"type"`
		Reason string `json:"reason"`
	}
	if json.Unmarshal(c.Error, &e) != nil {
		_ = json.Unmarshal(c.Error, &e.Reason)
	}
	return scenario.Failure{Type: e.Type, Reason: e.Reason}
}

// shards counts the shards of a search. If the whole search failed, the response lists
// only one failure for each index and reason.
func (c *content) shards() scenario.ShardsSummary {
	found := c.Shards
	var failed struct {
		Shards []shard `json:"failed_shards"`
	}
	if len(c.Error) > 0 && json.Unmarshal(c.Error, &failed) == nil && failed.Shards != nil {
		found = shards{Total: len(failed.Shards), Failed: len(failed.Shards), Failures: failed.Shards}
	}
	summary := scenario.ShardsSummary{Total: found.Total, Successful: found.Successful, Failed: found.Failed}
	for _, s := range found.Failures {
		summary.FailedNodes = append(summary.FailedNodes, s.Node)
	}
	slices.Sort(summary.FailedNodes)
	summary.FailedNodes = slices.Compact(summary.FailedNodes)
	return summary
}

// counters returns the counters in a response of _wlm/stats, which are zero if the node
// has none for the group. If the node could not read them, the answer has an error
// although its status is 200.
func (r *reply) counters(a scenario.Answer) scenario.StatsAnswer {
	s := scenario.StatsAnswer{Answer: a}
	var head struct {
		Nodes struct {
			Failures []struct {
				Cause struct {
					Type   string `json:"type"`
					Reason string `json:"reason"`
				} `json:"caused_by"`
			} `json:"failures"`
		} `json:"_nodes"`
	}
	if _ = json.Unmarshal(r.body, &head); len(head.Nodes.Failures) > 0 {
		s.Error = scenario.Failure(head.Nodes.Failures[0].Cause)
	}
	var nodes map[string]struct {
		Groups map[string]struct {
			Completions   int `json:"total_completions"`
			Rejections    int `json:"total_rejections"`
			Cancellations int `json:"total_cancellations"`
			Throttled     int `json:"total_throttled"`
			WouldThrottle int `json:"total_would_throttle"`
		} `json:"workload_groups"`
	}
	_ = json.Unmarshal(r.body, &nodes) // read has reported invalid JSON; other fields than nodes do not match
	for _, n := range nodes {
		for _, g := range n.Groups {
			s.Stats = scenario.Stats{
				TotalCompletions: g.Completions, TotalRejections: g.Rejections, TotalCancellations: g.Cancellations,
				TotalThrottled: g.Throttled, TotalWouldThrottle: g.WouldThrottle,
			}
		}
	}
	return s
}
