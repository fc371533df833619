package responses

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/sim/internal/player/load"
)

// Exchange is a request and its answer.
type Exchange struct {
	Method string `json:"method"`
	Path   string `json:"path"` // with the query
	Body   string `json:"body,omitempty"`
	Status int    `json:"status"`
	Type   string `json:"type"`   // the response's Content-Type
	Answer any    `json:"answer"` // decoded if it is JSON, else text
	// Counted is by how much the request increased the counters of workload management,
	// added up over all groups and nodes.
	Counted map[string]int `json:"counted,omitempty"`
	// Documents marks a request about documents. [Compare] is less strict with such a request. It ignores the
	// counters, since documents have no effect on them in the simulator. Of an error, it compares only the status
	// and the type.
	Documents bool `json:"documents,omitempty"`
}

// String returns the request in one line.
func (x *Exchange) String() string {
	body := strings.ReplaceAll(strings.TrimSpace(x.Body), "\n", `\n`)
	return strings.TrimSpace(x.Method + " " + x.Path + " " + body)
}

// Read reads exchanges, one a line.
func Read(from io.Reader) ([]Exchange, error) {
	var list []Exchange
	decoder := json.NewDecoder(from)
	decoder.UseNumber() // Keep numbers as text, so that 1.0 and 1 count as different.
	for decoder.More() {
		var x Exchange
		if err := decoder.Decode(&x); err != nil {
			return nil, fmt.Errorf("exchange %d: %w", len(list)+1, err)
		}
		list = append(list, x)
	}
	return list, nil
}

// Write writes exchanges, one a line.
func Write(to io.Writer, list []Exchange) error {
	encoder := json.NewEncoder(to)
	encoder.SetEscapeHTML(false)
	for _, x := range list {
		if err := encoder.Encode(x); err != nil {
			return err
		}
	}
	return nil
}

// LateCounts is a suitable limit for [Play] on a real node. It is long enough for the node to update its counters
// after a response.
const LateCounts = 300 * time.Millisecond

// Play sends the requests of a list to a node, one after the other, and returns them with that node's responses. A
// real node may update its counters only after it has responded. So after each request, Play waits for at most
// limit until the counters have grown by the request's Counted in the list.
func Play(ctx context.Context, url string, list []Exchange, limit time.Duration) ([]Exchange, error) {
	played := make([]Exchange, len(list))
	before, err := counters(ctx, url)
	if err != nil {
		return nil, err
	}
	ids := contextIDs{}
	for i, recorded := range list {
		x, err := send(ctx, url, recorded.Method, recorded.Path, ids.fill(recorded.Body))
		if err != nil {
			return nil, err
		}
		ids.remember(x.Answer)
		x.Body, x.Documents = recorded.Body, recorded.Documents
		for end := time.Now().Add(limit); ; {
			after, err := counters(ctx, url)
			if err != nil {
				return nil, err
			}
			x.Counted = increase(before, after)
			if maps.Equal(x.Counted, recorded.Counted) || !time.Now().Before(end) {
				played[i] = x
				before = after
				break
			}
		}
	}
	return played, nil
}

// contextIDs holds the latest scroll ID and point-in-time ID that a node has returned, under the keys "_scroll_id"
// and "pit_id". They replace the placeholders $_scroll_id and $pit_id in later requests.
type contextIDs map[string]string

func (ids contextIDs) remember(response any) {
	fields, _ := response.(map[string]any)
	for _, name := range []string{"_scroll_id", "pit_id"} {
		if id, ok := fields[name].(string); ok {
			ids[name] = id
		}
	}
}

func (ids contextIDs) fill(body string) string {
	for name, id := range ids {
		body = strings.ReplaceAll(body, "$"+name, id)
	}
	return body
}

// increase returns by how much each counter has grown, or nil if none has.
func increase(before, after map[string]int) map[string]int {
	var by map[string]int
	for name, n := range after {
		if n != before[name] {
			if by == nil {
				by = map[string]int{}
			}
			by[name] = n - before[name]
		}
	}
	return by
}

func send(ctx context.Context, url, method, path, body string) (Exchange, error) {
	client := load.Client{HTTP: http.DefaultClient}
	reply := client.DoAt(ctx, url, load.Message{Method: method, Path: path, Body: body})
	x := Exchange{
		Method: method,
		Path:   path,
		Body:   body,
		Status: reply.Status,
		Type:   reply.Header.Get("Content-Type"),
		Answer: string(reply.Body),
	}
	if reply.Err != nil {
		return x, fmt.Errorf("%v: %w", &x, reply.Err)
	}
	if strings.HasPrefix(x.Type, "application/json") && len(reply.Body) > 0 {
		decoder := json.NewDecoder(bytes.NewReader(reply.Body))
		decoder.UseNumber()
		if err := decoder.Decode(&x.Answer); err != nil {
			return x, fmt.Errorf("%v: %w", &x, err)
		}
	}
	return x, nil
}

// counters returns the counters of _wlm/stats, summed over all groups and nodes. It first waits until no search is
// running and the counters have stopped changing, because OpenSearch may respond to a search before it has counted
// it.
func counters(ctx context.Context, url string) (map[string]int, error) {
	last, same := map[string]int{}, 0
	for same < 3 {
		tasks, err := send(ctx, url, "GET", "/_tasks?actions=*data/read*", "")
		if err != nil {
			return nil, err
		}
		stats, err := send(ctx, url, "GET", "/_wlm/stats", "")
		if err != nil {
			return nil, err
		}
		now := map[string]int{}
		addTotals(now, stats.Answer)
		running, _ := tasks.Answer.(map[string]any)
		same++
		if nodes, _ := running["nodes"].(map[string]any); len(nodes) > 0 || !maps.Equal(now, last) {
			last, same = now, 0
		}
	}
	return last, nil
}

// addTotals finds every number in a decoded response whose key starts with "total_", and adds it to sums[key].
func addTotals(sums map[string]int, answer any) {
	object, _ := answer.(map[string]any)
	for key, value := range object {
		if number, ok := value.(json.Number); ok && strings.HasPrefix(key, "total_") {
			n, _ := number.Int64()
			sums[key] += int(n)
		}
		addTotals(sums, value)
	}
}
