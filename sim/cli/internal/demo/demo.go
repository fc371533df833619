package demo

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"sync"
	"time"

	"github.com/jedib0t/go-pretty/v6/table"

	"github.com/wlmsim/wlmsim/sim/internal/load"
)

// The demo limits each user to ten concurrent searches per node. Alice sends more than that, and Bob
// fewer.
const (
	nodeLimit     = 10
	aliceSearches = 25
	bobSearches   = 5
	// serviceTime is how long each shard takes. It is long enough that no search finishes before the
	// last is sent, so the number of throttled searches is exact.
	serviceTime = "2s"
	// timeout is the time limit for the whole demo.
	timeout = time.Minute
)

// Run runs the demo on the node at url. It writes a table to out and progress to notes.
func Run(ctx context.Context, url string, out, notes io.Writer) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	// A connection that was opened but never used would delay the node's shutdown.
	defer http.DefaultClient.CloseIdleConnections()
	n := node(url)
	group, err := n.prepare(ctx)
	if err != nil {
		return err
	}
	fmt.Fprintf(notes, "sending %d searches as alice and %d as bob to %s, with a per-user limit of %d\n",
		aliceSearches, bobSearches, url, nodeLimit)
	alice, bob := &burst{user: "alice", sent: aliceSearches}, &burst{user: "bob", sent: bobSearches}
	n.search(ctx, alice, bob)
	throttled, err := n.throttled(ctx, group)
	if err != nil {
		return err
	}

	t := table.NewWriter()
	t.SetOutputMirror(out)
	t.SetStyle(table.StyleLight)
	t.AppendHeader(table.Row{"user", "sent", "200", "429"})
	var errs []error
	for _, b := range []*burst{alice, bob} {
		t.AppendRow(table.Row{b.user, b.sent, b.statuses[200], b.statuses[429]})
		if err := b.checkStatuses(); err != nil {
			errs = append(errs, err)
		}
	}
	t.Render()
	if want := aliceSearches - nodeLimit; throttled != want {
		errs = append(errs, fmt.Errorf("total_throttled is %d, want %d", throttled, want))
	}
	if errs == nil {
		fmt.Fprintf(out,
			"alice is limited to %d concurrent searches per node, so %d of her %d were throttled; bob has his own bucket.\n",
			nodeLimit, throttled, aliceSearches)
	}
	return errors.Join(errs...)
}

// node is the URL of the node that gets all requests.
type node string

// call sends a request that has to succeed, and decodes the response.
func (n node) call(ctx context.Context, method, path, body string, response any) error {
	client := load.Client{HTTP: http.DefaultClient}
	reply := client.DoAt(ctx, string(n), load.Message{Method: method, Path: path, Body: body})
	if reply.Err != nil {
		return reply.Err
	}
	if reply.Status != http.StatusOK {
		return fmt.Errorf("%s %s: status %d", method, path, reply.Status)
	}
	if err := json.Unmarshal(reply.Body, response); err != nil {
		return fmt.Errorf("%s %s: %w in %s", method, path, err, reply.Body)
	}
	return nil
}

// prepare creates an index, the group and a rule for both users, and returns the group's ID.
func (n node) prepare(ctx context.Context) (string, error) {
	indexSettings := `{"settings":{"number_of_shards":6,"number_of_replicas":0}}`
	if err := n.call(ctx, http.MethodPut, "/events", indexSettings, new(any)); err != nil {
		return "", err
	}
	var group struct {
		ID string `json:"_id"`
	}
	body := fmt.Sprintf(`{"name":"analytics","resiliency_mode":"enforced","resource_limits":{"cpu":0.3,"memory":0.4},`+
		`"throttling":{"by":"username","node_limit":%d}}`, nodeLimit)
	if err := n.call(ctx, http.MethodPut, "/_wlm/workload_group", body, &group); err != nil {
		return "", err
	}
	rule := fmt.Sprintf(`{"description":"the demo's users","workload_group":%q,"principal":{"username":["alice","bob"]}}`,
		group.ID)
	if err := n.call(ctx, http.MethodPut, "/_rules/workload_group", rule, new(any)); err != nil {
		return "", err
	}
	return group.ID, n.awaitRules(ctx)
}

// awaitRules waits until the node uses the latest rules to assign searches to groups. A node reloads
// its rules periodically, so a new rule does not apply at once.
func (n node) awaitRules(ctx context.Context) error {
	for {
		var state struct {
			Version      uint64 `json:"version"`
			RulesVersion uint64 `json:"rules_version"`
		}
		if err := n.call(ctx, http.MethodGet, "/_wlmsim/state", "", &state); err != nil {
			return err
		}
		if state.RulesVersion >= state.Version {
			return nil
		}
		time.Sleep(20 * time.Millisecond)
	}
}

// burst describes the concurrent searches that one user sends, and their outcomes.
type burst struct {
	user string
	sent int
	// statuses counts the searches by HTTP status. Status 0 counts those that got no response.
	statuses map[int]int
	// firstErr is the error of the first search that got no response, or nil.
	firstErr error
}

// checkStatuses returns an error unless the user's searches were admitted up to nodeLimit, and the
// rest were throttled.
func (b *burst) checkStatuses() error {
	admitted := min(b.sent, nodeLimit)
	throttled := b.sent - admitted
	if b.statuses[200] == admitted && b.statuses[429] == throttled {
		return nil
	}
	err := fmt.Errorf("%s: sent %d searches, want %d admitted and %d throttled, got statuses %v",
		b.user, b.sent, admitted, throttled, b.statuses)
	return errors.Join(err, b.firstErr)
}

// search sends the searches of all bursts at once, and counts their responses.
func (n node) search(ctx context.Context, bursts ...*burst) {
	m := load.Message{Method: http.MethodPost, Path: "/events/_search"}
	m.Body = fmt.Sprintf(`{"query":{"match_all":{}},"ext":{"wlmsim":{"service_time":%q}}}`, serviceTime)
	var counting sync.Mutex
	var running sync.WaitGroup
	for _, b := range bursts {
		client := load.Client{HTTP: http.DefaultClient, User: b.user, Password: "any"}
		b.statuses = map[int]int{}
		for range b.sent {
			running.Go(func() {
				reply := client.DoAt(ctx, string(n), m)
				counting.Lock()
				defer counting.Unlock()
				b.statuses[reply.Status]++
				b.firstErr = cmp.Or(b.firstErr, reply.Err)
			})
		}
	}
	running.Wait()
}

// throttled returns the group's total_throttled on the node.
func (n node) throttled(ctx context.Context, group string) (total int, err error) {
	var nodes map[string]struct {
		Groups map[string]struct {
			Throttled int `json:"total_throttled"`
		} `json:"workload_groups"`
	}
	err = n.call(ctx, http.MethodGet, "/_wlm/_local/stats?filter_path=*.workload_groups", "", &nodes)
	if err != nil {
		return 0, err
	}
	for _, stats := range nodes {
		total += stats.Groups[group].Throttled
	}
	return total, nil
}
