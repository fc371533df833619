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

	"github.com/wlmsim/wlmsim/sim/internal/player/load"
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
	// timeout is the time limit for each live part of the demo.
	timeout      = time.Minute
	pollInterval = 20 * time.Millisecond
)

// Run shows a per-user limit on the node at url. It writes a table to out and progress to notes.
func Run(ctx context.Context, url string, out, notes io.Writer) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	// Close the idle connections at the end. One that was opened but never used would delay the node's shutdown.
	defer http.DefaultClient.CloseIdleConnections()
	n := node(url)
	group, err := n.prepare(ctx)
	if err != nil {
		return err
	}
	fmt.Fprintf(notes, "sending %d searches as alice and %d as bob to %s\n", aliceSearches, bobSearches, url)
	alice := &burst{user: "alice", sent: aliceSearches, limit: nodeLimit}
	bob := &burst{user: "bob", sent: bobSearches, limit: nodeLimit}
	n.search(ctx, alice, bob)
	throttled, err := n.throttled(ctx, group)
	if err != nil {
		return err
	}

	writeTable(out, table.Row{"user", "sent", "200", "429"}, alice.row(alice.user), bob.row(bob.user))
	err = errors.Join(alice.checkStatuses(), bob.checkStatuses(), checkThrottled(throttled, aliceSearches-nodeLimit))
	if err != nil {
		return err
	}
	fmt.Fprintf(out, "alice is limited to %d concurrent searches per node, so %d of her %d were\n"+
		"throttled; bob has his own bucket.\n", nodeLimit, throttled, aliceSearches)
	return nil
}

func writeTable(out io.Writer, header table.Row, rows ...table.Row) {
	t := table.NewWriter()
	t.SetOutputMirror(out)
	t.SetStyle(table.StyleLight)
	t.AppendHeader(header)
	t.AppendRows(rows)
	t.Render()
}

func checkThrottled(got, want int) error {
	if got != want {
		return fmt.Errorf("total_throttled is %d, want %d", got, want)
	}
	return nil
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
	group, err := n.createGroup(ctx, "analytics", nodeLimit)
	if err != nil {
		return "", err
	}
	rule := fmt.Sprintf(`{"description":"the demo's users","workload_group":%q,"principal":{"username":["alice","bob"]}}`,
		group)
	if err := n.call(ctx, http.MethodPut, "/_rules/workload_group", rule, new(any)); err != nil {
		return "", err
	}
	return group, n.awaitRules(ctx)
}

// createGroup creates a group with a per-user limit. It returns the group's ID once all nodes have applied the
// change.
func (n node) createGroup(ctx context.Context, name string, limit int) (string, error) {
	var group struct {
		ID string `json:"_id"`
	}
	body := fmt.Sprintf(`{"name":%q,"resiliency_mode":"enforced","resource_limits":{"cpu":0.3,"memory":0.4},`+
		`"throttling":{"by":"username","node_limit":%d}}`, name, limit)
	err := n.call(ctx, http.MethodPut, "/_wlm/workload_group", body, &group)
	return group.ID, err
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
		time.Sleep(pollInterval)
	}
}

// burst describes the concurrent searches that one user sends, and their outcomes.
type burst struct {
	user  string
	group string // the group ID to send in the request header, or "" if a rule assigns the group
	limit int
	sent  int
	// statuses counts the searches by HTTP status. Status 0 counts those that got no response.
	statuses map[int]int
	// firstErr is the error of the first search that got no response, or nil.
	firstErr error
}

func (b *burst) row(label string) table.Row {
	return table.Row{label, b.sent, b.statuses[200], b.statuses[429]}
}

// checkStatuses returns an error unless the user's searches were admitted up to the limit, and the
// rest were throttled.
func (b *burst) checkStatuses() error {
	admitted := min(b.sent, b.limit)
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
	body := fmt.Sprintf(`{"query":{"match_all":{}},"ext":{"wlmsim":{"service_time":%q}}}`, serviceTime)
	var counting sync.Mutex
	var running sync.WaitGroup
	for _, b := range bursts {
		client := load.Client{HTTP: http.DefaultClient, User: b.user, Password: "any"}
		m := load.Message{Method: http.MethodPost, Path: "/events/_search", Body: body, Group: b.group}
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
