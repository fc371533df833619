package responses_test

import (
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/wlm"
)

// This file has the steps that only the recordings of a request queue use.

// waitTime is the counter whose value depends on timing, so that only a step "between" reads it.
const waitTime = "queue.wait_time_in_millis"

// steady is how long the recording client waited before it looked at searches or tasks.
const steady = 150 * time.Millisecond

// rise returns how much a counter has risen since the start, in all groups on all nodes.
func (c *replayClient) rise(counter string) (sum int) {
	for key, count := range c.counters() {
		if strings.HasSuffix(key, "."+counter) {
			sum += count - c.before[key]
		}
	}
	return sum
}

// waiting returns the number of searches in request queues. Without queues it sends no request, which takes time.
func (c *replayClient) waiting() int {
	if c.profile == wlm.Profile310 {
		return 0
	}
	return c.rise("queue.current")
}

// disconnect closes the connection of a request, or those of a crowd.
func (c *replayClient) disconnect(id string) {
	calls := c.crowds[id]
	if calls == nil {
		calls = []*call{c.call(id)}
	}
	for _, one := range calls {
		one.isOver = true
		_ = one.conn.Close() // It is closed already if the response has arrived.
	}
}

// look returns, for each request that is not over, its status, "running" or "waiting".
func (c *replayClient) look() map[string]any {
	time.Sleep(steady)
	states := map[string]any{}
	for _, id := range slices.Sorted(maps.Keys(c.started)) {
		switch one := c.started[id]; {
		case one.isOver:
		case one.await(0):
			states[id] = one.status
		case slices.ContainsFunc(c.tasks(id), listedTask.isShard):
			states[id] = "running"
		default:
			states[id] = "waiting"
		}
	}
	return states
}

func (c *replayClient) describeTasks(id string) (all [][3]any) {
	time.Sleep(steady)
	tasks := c.tasks(id)
	slices.SortFunc(tasks, func(a, b listedTask) int { return strings.Compare(a.Action, b.Action) })
	for _, t := range tasks {
		all = append(all, [3]any{t.Action, t.Cancellable, t.Cancelled})
	}
	return all
}

// sendCrowd sends many searches at once, and counts their statuses and those that wait.
func (c *replayClient) sendCrowd(s recordedStep) map[string]any {
	var sent []*call
	for range s.Count {
		sent = append(sent, c.sendStep(s))
	}
	c.crowds[s.ID] = append(c.crowds[s.ID], sent...)
	time.Sleep(steady)

	counts := map[string]any{"waiting": 0}
	for _, one := range sent {
		state := "waiting"
		if one.await(0) {
			state = strconv.Itoa(one.status)
		}
		n, _ := counts[state].(int)
		counts[state] = n + 1
	}
	return counts
}

// measure returns the "took" of a request's response or, without an ID, the rise of [waitTime].
func (c *replayClient) measure(id string) int {
	if id == "" {
		return c.rise(waitTime)
	}
	var response struct{ Took int }
	require.NoError(c.t, json.Unmarshal(c.call(id).body, &response))
	return response.Took
}

var nodeOrNumber = regexp.MustCompile(`\$\{m1\}|\b[A-Za-z0-9]{22}\b|\d+`)

// shapeOfStats returns the fields, columns and groups of some stats, without the node's ID and the values. The cases
// of a queue shared one node, whose counters were not reset, so only the step "counters" can compare values.
func shapeOfStats(compared string) string {
	status, body, _ := strings.Cut(compared, " ")
	rows := strings.Split(nodeOrNumber.ReplaceAllString(body, "N"), "\n")
	slices.Sort(rows)
	return status + " " + strings.Join(rows, "\n")
}
