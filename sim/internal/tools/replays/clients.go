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

// These are the names of counts in a result.
const (
	served  = "served"
	partial = "partial" // A partial search also counts as served.
	refused = "refused"
	gaveUp  = "gave_up"
	failed  = "failed"
)

// unreachable counts refused connections. No node has seen those searches, so the count is printed, but not
// compared with the replay.
const unreachable = "unreachable"

// counts maps an outcome, such as [served] or [refused], to the number of searches that had it.
type counts map[string]int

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
		Shards struct{ Failed int } `json:"_shards"`
	}
	status, err := c.post(ctx, url+"/logs/_search", s.user, body, &response)

	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case errors.Is(err, syscall.ECONNREFUSED):
		c.seen[unreachable]++
	case errors.Is(err, context.DeadlineExceeded):
		c.seen[gaveUp]++
	case status == http.StatusTooManyRequests:
		c.seen[refused]++
	case err != nil || status != http.StatusOK:
		c.seen[failed]++
	default:
		c.seen[served]++
		c.seen[partial] += min(1, response.Shards.Failed)
	}
}

// createGroup creates the group g, which the searches then name.
func (c *clients) createGroup(url, throttling string) error {
	var group struct {
		ID string `json:"_id"`
	}
	body := `{"name": "g", "resiliency_mode": "enforced", "resource_limits": {"cpu": 0.3}, "throttling": {` + throttling + `}}`
	status, err := c.post(context.Background(), url+"/_wlm/workload_group", "admin", body, &group)
	if err == nil && status != http.StatusOK {
		return fmt.Errorf("create the group: status %d", status)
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
