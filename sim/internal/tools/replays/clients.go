package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"syscall"
	"time"
)

// clients sends the searches of a group, and counts their responses. It is safe for concurrent use.
type clients struct {
	groupID string

	mu   sync.Mutex
	seen counts
}

// search is what a client sends.
type search struct {
	user    string
	takes   time.Duration // the service time; if 0, the index's service time applies
	timeout time.Duration // the client's timeout; if 0, a minute
}

func (c *clients) send(url string, s search) {
	ctx, cancel := context.WithTimeout(context.Background(), cmp.Or(s.timeout, time.Minute))
	defer cancel()
	body := "{}"
	if s.takes > 0 {
		body = fmt.Sprintf(`{"ext": {"wlmsim": {"service_time": "%dms"}}}`, s.takes.Milliseconds())
	}
	var response struct {
		Shards struct{ Total, Successful int } `json:"_shards"`
		Error  struct{ Reason string }
	}
	status, err := c.post(ctx, url+"/logs/_search", s.user, body, &response)

	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case errors.Is(err, syscall.ECONNREFUSED):
		c.seen[outcome{name: unreachable}]++
	case errors.Is(err, context.DeadlineExceeded):
		c.seen[outcome{name: gaveUp}]++
	case status == http.StatusTooManyRequests:
		c.seen[throttled(s.user, causeIn(response.Error.Reason))]++
	case err != nil || status != http.StatusOK:
		c.seen[outcome{name: failed}]++
	default:
		c.seen[outcome{name: served}]++
		c.seen[outcome{name: partial}] += min(1, response.Shards.Total-response.Shards.Successful)
	}
}

// causeIn returns the cause of a 429, as a client can tell it from the response's message.
func causeIn(reason string) string {
	switch {
	case strings.Contains(reason, "could not check its shared limit"):
		return ownerUnavailable
	case strings.Contains(reason, "shared limit"):
		return sharedLimit
	case strings.Contains(reason, "per-node limit"):
		return nodeLimit
	}
	return otherCause
}

// putGroup gives the group g its limits, and creates it if necessary. The searches then name that group.
func (c *clients) putGroup(url string, l limits) error {
	throttling := map[string]any{}
	if l.node > 0 {
		throttling["node_limit"] = l.node
	}
	if l.shared > 0 {
		throttling["shared_limit"] = l.shared
	}
	if l.byUser {
		throttling["by"] = "username"
	}
	text, err := json.Marshal(throttling)
	if err != nil {
		return err
	}

	var group struct {
		ID string `json:"_id"`
	}
	put := func(path, body string) (int, error) {
		return c.post(context.Background(), url+"/_wlm/workload_group"+path, "admin", body, &group)
	}
	status, err := put("", `{"name": "g", "resiliency_mode": "enforced", "resource_limits": {"cpu": 0.3}, "throttling": `+string(text)+`}`)
	if exists := status == http.StatusBadRequest; exists {
		// An update merges its limits with the old ones, so remove those first.
		if status, err = put("/g", `{"throttling": {}}`); status == http.StatusOK {
			status, err = put("/g", `{"throttling": `+string(text)+`}`)
		}
	}
	if err == nil && status != http.StatusOK {
		return fmt.Errorf("set the group's limits: status %d", status)
	}
	c.groupID = group.ID
	return err
}

func (c *clients) post(ctx context.Context, url, user, body string, into any) (status int, err error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, url, strings.NewReader(body))
	if err != nil {
		return 0, err
	}
	// Use a new connection for each search. Reusing a connection to a killed node would fail a search that no node
	// has seen.
	request.Close = true
	request.SetBasicAuth(user, "any")
	request.Header.Set("Content-Type", "application/json")
	if c.groupID != "" {
		request.Header.Set("workloadGroupId", c.groupID)
	}

	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()
	return response.StatusCode, json.NewDecoder(response.Body).Decode(into)
}
