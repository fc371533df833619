package responses_test

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/stretchr/testify/require"
)

var counterNames = []string{"total_completions", "total_rejections", "total_cancellations", "total_throttled", "total_would_throttle"}

// replayClient plays the steps of one case. It pauses where the recording client did.
type replayClient struct {
	*replayCluster
	saved   [][2]string        // ${name} and its value, oldest name first
	started map[string]*call   // by ID
	crowds  map[string][]*call // by ID
	before  map[string]int     // the counters at the start
}

// call is a request on its own connection.
type call struct {
	conn net.Conn
	done chan struct{}

	status int // 0 if the connection broke
	body   []byte
	isOver bool // A step has reported the response, or has closed the connection.
}

func newReplayClient(nodes *replayCluster) *replayClient {
	c := &replayClient{replayCluster: nodes, started: map[string]*call{}, crowds: map[string][]*call{}}
	for i, name := range c.names {
		c.save(name, nodeID(i))
	}
	var bulk strings.Builder
	for i := range 5 {
		fmt.Fprintf(&bulk, "{\"index\":{\"_id\":\"%d\"}}\n{\"a\":%d}\n", i, i)
	}
	for _, index := range []string{"logs", "other", "terms"} {
		c.must("m1", "PUT", "/"+index, `{"settings":{"number_of_shards":1,"number_of_replicas":0}}`, new(any))
		c.must("m1", "POST", "/"+index+"/_bulk?refresh=true", bulk.String(), new(any))
	}
	c.before = c.counters()
	return c
}

func (c *replayClient) close() {
	for _, started := range slices.Concat(append(slices.Collect(maps.Values(c.crowds)), slices.Collect(maps.Values(c.started)))...) {
		_ = started.conn.Close() // it may be closed already
	}
}

func (c *replayClient) play(s recordedStep) outcome {
	switch s.Do {
	case "request":
		defer time.Sleep(20 * time.Millisecond) // for a release to reach its owner
		return c.outcomeOf(s, c.sendStep(s), 10*time.Minute)
	case "start":
		return c.startRequest(s)
	case "cancel":
		c.cancel(s.ID)
		fallthrough
	case "finish":
		defer time.Sleep(50 * time.Millisecond)
		return c.outcomeOf(s, c.call(s.ID), 40*time.Second)
	case "disconnect":
		c.disconnect(s.ID)
	case "look":
		return outcome{Searches: c.look()}
	case "tasks":
		return outcome{Tasks: c.describeTasks(s.ID)}
	case "crowd":
		return outcome{Searches: c.sendCrowd(s)}
	case "between":
		value := c.measure(s.ID)
		return outcome{Holds: s.Min <= value && value <= s.Max}
	case "counters":
		time.Sleep(150 * time.Millisecond)
		return outcome{Counters: c.changedCounters(s.Only)}
	case "find":
		c.findGroups(s.Node)
	case "sleep":
		time.Sleep(seconds(s.Seconds))
	case "refresh_rules":
		time.Sleep(1300 * time.Millisecond)
	case "hold":
		c.hold(s.Request)
	case "slow":
		c.slow(s.Request)
	case "heal":
		c.heal(s.ID)
	default:
		c.t.Fatalf("unknown step %q", s.Do)
	}
	return outcome{}
}

func seconds(s float64) time.Duration { return time.Duration(s * float64(time.Second)) }

func (c *replayClient) call(id string) *call {
	require.Contains(c.t, c.started, id)
	return c.started[id]
}

func (c *replayClient) startRequest(s recordedStep) outcome {
	waiting := c.waiting()
	started := c.sendStep(s)
	c.started[s.ID] = started
	if s.Wait != nil {
		return c.outcomeOf(s, started, seconds(*s.Wait))
	}
	for wait := 10 * time.Millisecond; !started.await(wait) && !slices.ContainsFunc(c.tasks(s.ID), listedTask.isShard); wait += 10 * time.Millisecond {
		if c.waiting() > waiting {
			return outcome{Status: "waiting"}
		}
		require.Less(c.t, wait, time.Second, "%s has neither a response nor a shard task", s.ID)
	}
	return c.outcomeOf(s, started, 0)
}

func (c *replayClient) cancel(id string) {
	for _, t := range c.tasks(id) {
		if t.Parent == "" {
			c.send("m1", "POST", fmt.Sprintf("/_tasks/%s:%d/_cancel", t.Node, t.ID), nil, "").await(time.Minute)
		}
	}
}

// outcomeOf waits for a response, and saves the fields that the step names.
func (c *replayClient) outcomeOf(s recordedStep, sent *call, timeout time.Duration) outcome {
	if !sent.await(timeout) {
		return outcome{Status: "running"}
	}
	sent.isOver = true
	if sent.status == http.StatusOK && s.Save != nil {
		var fields map[string]any
		require.NoError(c.t, json.Unmarshal(sent.body, &fields))
		for _, name := range slices.Sorted(maps.Keys(s.Save)) {
			require.Contains(c.t, fields, s.Save[name])
			c.save(name, fmt.Sprint(fields[s.Save[name]]))
		}
	}
	body := []byte(c.withNames(string(sent.body)))
	if len(body) > 0 && !json.Valid(body) {
		body, _ = json.Marshal(string(body)) // a string is always valid
	}
	return outcome{Status: sent.status, Response: body}
}

func (c *replayClient) save(name, value string) {
	pair := [2]string{"${" + name + "}", value}
	if i := slices.IndexFunc(c.saved, func(p [2]string) bool { return p[0] == pair[0] }); i >= 0 {
		c.saved[i] = pair
		return
	}
	c.saved = append(c.saved, pair)
}

func (c *replayClient) withNames(text string) string {
	for _, pair := range c.saved {
		text = strings.ReplaceAll(text, pair[1], pair[0])
	}
	return text
}

func (c *replayClient) withValues(text string) string {
	for _, pair := range c.saved {
		text = strings.ReplaceAll(text, pair[0], pair[1])
	}
	return text
}

func (c *replayClient) findGroups(node string) {
	var local struct {
		Groups []struct {
			ID   string `json:"_id"`
			Name string
		} `json:"workload_groups"`
	}
	c.must(node, "GET", "/_wlm/workload_group?local=true", "", &local)
	for _, g := range local.Groups {
		c.save(g.Name, g.ID)
	}
}

type listedTask struct {
	Node, Action string
	ID           int
	Parent       string `json:"parent_task_id"`
	Headers      map[string]string

	Cancellable, Cancelled bool
}

func (t listedTask) isShard() bool { return strings.Contains(t.Action, "[") }

// tasks returns the search tasks of a started request.
func (c *replayClient) tasks(id string) (tasks []listedTask) {
	var list struct {
		Nodes map[string]struct{ Tasks map[string]listedTask }
	}
	c.must("m1", "GET", "/_tasks?actions=*search*", "", &list)
	for _, n := range list.Nodes {
		for _, t := range n.Tasks {
			if t.Headers["X-Opaque-Id"] == id {
				tasks = append(tasks, t)
			}
		}
	}
	return tasks
}

// counters returns those of _wlm/stats by node.group.counter.
func (c *replayClient) counters() map[string]int {
	var stats map[string]json.RawMessage
	c.must("m1", "GET", "/_wlm/stats", "", &stats)
	counters := map[string]int{}
	for i, name := range c.names {
		var own struct {
			Groups map[string]map[string]any `json:"workload_groups"`
		}
		require.NoError(c.t, json.Unmarshal(stats[nodeID(i)], &own), "the stats of %s", name)
		for group, values := range own.Groups {
			for _, counter := range counterNames {
				require.Contains(c.t, values, counter)
				counters[name+"."+group+"."+counter] = int(values[counter].(float64))
			}
			queue, _ := values["queue"].(map[string]any) // Profile 3.10 has none.
			for counter, value := range queue {
				counters[name+"."+group+".queue."+counter] = int(value.(float64))
			}
		}
	}
	return counters
}

func (c *replayClient) changedCounters(only []string) map[string]int {
	changed := map[string]int{}
	for key, count := range c.counters() {
		isWanted := slices.ContainsFunc(only, func(counter string) bool { return strings.HasSuffix(key, "."+counter) })
		if count != c.before[key] && (isWanted || (only == nil && !strings.HasSuffix(key, waitTime))) {
			changed[c.withNames(key)] = count - c.before[key]
		}
	}
	return changed
}

// must sends a request that has to succeed, and decodes its response.
func (c *replayClient) must(node, method, path, body string, response any) {
	sent := c.send(node, method, path, nil, body)
	require.True(c.t, sent.await(time.Minute), "no response to %s %s", method, path)
	require.Equal(c.t, http.StatusOK, sent.status, "%s %s: %s", method, path, sent.body)
	require.NoError(c.t, json.Unmarshal(sent.body, response))
}

func (c *replayClient) sendStep(s recordedStep) *call {
	var body string // a body that is a string is sent as it is
	if json.Unmarshal(s.Body, &body) != nil {
		body = string(s.Body)
	}
	headers := map[string]string{}
	for name, value := range s.Headers {
		headers[name] = c.withValues(value)
	}
	if s.Do == "start" {
		headers["X-Opaque-Id"] = s.ID
	}
	return c.send(s.Node, s.Method, c.withValues(s.Path), headers, c.withValues(body))
}

// send writes the request itself, because net/http would normalize its path and headers.
func (c *replayClient) send(node, method, path string, headers map[string]string, body string) *call {
	require.Contains(c.t, c.names, node)
	conn, err := c.network.Host("client").Dial(context.Background(), c.network.Host(node).Address(httpPort))
	require.NoError(c.t, err)
	all := map[string]string{"Host": node, "Content-Type": "application/json", "Content-Length": fmt.Sprint(len(body))}
	maps.Copy(all, headers)
	request := fmt.Appendf(nil, "%s %s HTTP/1.1\r\n", method, path)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		for _, r := range name + ": " + all[name] + "\r\n" {
			request = append(request, byte(r)) // Latin-1
		}
	}
	sent := &call{conn: conn, done: make(chan struct{})}
	go func() {
		defer close(sent.done)
		defer conn.Close()
		_, _ = conn.Write(append(request, "\r\n"+body...)) // an error shows as a missing response
		if response, err := http.ReadResponse(bufio.NewReader(conn), &http.Request{Method: method}); err == nil {
			sent.status = response.StatusCode
			sent.body, _ = io.ReadAll(response.Body) // a truncated body differs
		}
	}()
	return sent
}

// await reports whether the call ends within the timeout.
func (c *call) await(timeout time.Duration) bool {
	select {
	case <-c.done:
	case <-time.After(timeout):
	}
	select {
	case <-c.done:
		return true
	default:
		return false
	}
}
