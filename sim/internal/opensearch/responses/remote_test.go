package responses_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/internal/opensearch/responses"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// recordedClusters are those of testdata/remote.jsonl, except that each has a separate manager.
const recordedClusters = `
cluster: {managers: 1, data: 1, latency: 0s, indices: {logs: {shards: 2}}}
groups: {both: {}, homeonly: {}}
remotes:
  far:
    cluster: {workers: 1, queue: 2, latency: 0s, indices: {logs: {shards: 2}}}
    groups: {faronly: {}}
`

// remoteExchange is a line of testdata/remote.jsonl. The note says where and when it was sent.
type remoteExchange struct {
	responses.Exchange
	Note string `json:"note"`
}

func TestCrossClusterSearchRespondsAsRecorded(t *testing.T) {
	f, err := scenario.Parse("recorded.yaml", []byte(recordedClusters))
	require.NoError(t, err)
	r := &replay{t: t, lines: readRemoteExchanges(t), ids: map[string]string{}}
	_, err = world.Drive(f, world.Options{Bare: true}, r.run)
	require.NoError(t, err)
	known, err := os.ReadFile("testdata/remote-known.txt")
	require.NoError(t, err)
	unknown, gone := responses.ReadKnown(string(known)).Check(r.differences)
	requireOnlyKnown(t, "testdata/remote-known.txt", unknown, gone)
	require.Equal(t, 79, r.compared)
}

func readRemoteExchanges(t *testing.T) (lines []remoteExchange) {
	file, err := os.Open("testdata/remote.jsonl")
	require.NoError(t, err)
	defer file.Close()
	decoder := json.NewDecoder(file)
	decoder.UseNumber()
	for decoder.More() {
		var x remoteExchange
		require.NoError(t, decoder.Decode(&x))
		lines = append(lines, x)
	}
	return lines
}

// replay sends the recorded requests, and does between them what the notes describe.
type replay struct {
	t *testing.T
	*world.Cluster
	lines       []remoteExchange
	ids         map[string]string // of groups by their recorded IDs, and of the last scroll and point in time
	differences []responses.Difference
	compared    int
}

const home, far = "d1", "far-d1"

func (r *replay) run(c *world.Cluster) {
	r.Cluster = c
	r.setUp()
	r.playLines(1, 29)
	r.must(far, "PUT", "/one", `{"settings":{"number_of_shards":1,"wlmsim.service_time":"3s"}}`)
	r.must(far, "PUT", "/one/_doc/1", `{"a":1}`)
	r.must(far, "PUT", "/words/_doc/1", `{"a":"x"}`)
	r.playLines(30, 45)
	for _, line := range []int{47, 49} {
		r.playDuring(line, func() {
			time.Sleep(500 * time.Millisecond)
			r.must(home, "POST", "/_tasks/_cancel?actions=*read/search", "")
			r.playLines(line-1, line-1)
		})
	}
	r.playLines(50, 51)
	r.setSkip(true)
	r.playLines(52, 54)
	r.step("{search: busy, via: far-m1, index: logs, searches: 3, takes: 10s}")
	time.Sleep(time.Second)
	r.setSkip(false)
	r.playLines(55, 58)
	r.setSkip(true)
	r.playLines(59, 64)
	time.Sleep(time.Minute)
	r.must(home, "GET", "/logs,far:logs/_search?scroll=10m&size=1", "")
	r.step("{link: [far, rest], loss: 1}")
	r.playDuring(66, func() {
		time.Sleep(20 * time.Second)
		r.playLines(65, 65)
		r.step("{crash: far}")
		r.step("{end: all links}")
	})
	r.setSkip(false)
	r.playLines(67, 70)
	r.setSkip(true)
	r.playLines(71, 79)
}

func (r *replay) setUp() {
	r.must(home, "PUT", "/_cluster/settings", `{"persistent":{"cluster.remote.*":null}}`)
	for i, node := range []string{home, home, far, far} {
		r.must(node, "PUT", fmt.Sprint("/logs/_doc/", i+1), fmt.Sprintf(`{"a":%d}`, i+1))
	}
	r.ids["both"], r.ids["homeonly"], r.ids["faronly"] = r.Group("both"), r.Group("homeonly"), r.Group("far-faronly")
	n, err := r.Node(far)
	require.NoError(r.t, err)
	both := (&scenario.Group{Name: "both"}).Create()
	both.ID = r.ids["both"]
	_, err = n.Propose(r.Context(), cluster.KeyByOrAttribute.Create(both))
	require.NoError(r.t, err)
}

func (r *replay) step(text string) {
	_, err := r.Begin(text)
	require.NoError(r.t, err)
}

func (r *replay) setSkip(skip bool) {
	r.must(home, "PUT", "/_cluster/settings", fmt.Sprintf(`{"persistent":{"cluster.remote.far.skip_unavailable":%t}}`, skip))
}

func (r *replay) must(node, method, path, body string) {
	x := r.send(r.newRequest(node, method, path, body))
	require.Less(r.t, x.Status, 300, x.Answer)
	r.rememberIDs(x)
}

func (r *replay) rememberIDs(x responses.Exchange) {
	for _, name := range []string{"_scroll_id", "pit_id"} {
		if id, ok := x.Answer.(map[string]any)[name].(string); ok {
			r.ids[name] = id
		}
	}
}

func (r *replay) playLines(first, last int) {
	for line := first; line <= last; line++ {
		before := r.completions()
		r.compare(line, r.send(r.requestOf(line)))
		if _, recorded, counted := strings.Cut(r.lines[line-1].Note, "after less before: "); counted {
			assert.Equal(r.t, recorded, r.countedSince(before), "line %d", line)
		}
	}
}

// playDuring plays a line, and calls meanwhile before its response arrives.
func (r *replay) playDuring(line int, meanwhile func()) {
	request, response := r.requestOf(line), make(chan responses.Exchange, 1)
	go func() { response <- r.send(request) }()
	meanwhile()
	r.compare(line, <-response)
}

const recordedSeed, simulatedSeed = "127.0.0.1:24410", "far-d1:9300"

var (
	noteHeader = regexp.MustCompile(`Header ([\w-]+): (\w+)`)
	contextID  = regexp.MustCompile(`[\w=-]{100,}`)
)

func (r *replay) requestOf(line int) *http.Request {
	x := r.lines[line-1]
	node, id := home, r.ids["pit_id"]
	if strings.HasPrefix(x.Note, "To far") {
		node = far
	}
	if strings.Contains(x.Body, "scroll_id") {
		id = r.ids["_scroll_id"]
	}
	body := strings.ReplaceAll(contextID.ReplaceAllString(x.Body, id), recordedSeed, simulatedSeed)
	// The stats leave out the manager. Searches at exactly the same time would overflow far's pool.
	path := strings.NewReplacer("/_wlm/", "/_wlm/_local/", "/_msearch", "/_msearch?max_concurrent_searches=1").Replace(x.Path)
	request := r.newRequest(node, x.Method, path, body)
	for _, header := range noteHeader.FindAllStringSubmatch(x.Note, -1) {
		request.Header.Set(header[1], cmp.Or(r.ids[header[2]], header[2]))
	}
	return request
}

func (r *replay) newRequest(node, method, path, body string) *http.Request {
	request, err := http.NewRequest(method, "http://"+node+":9200"+path, strings.NewReader(body))
	require.NoError(r.t, err)
	request.Header.Set("Content-Type", "application/json")
	return request
}

// send returns a response with the recorded names in place of the simulated ones.
func (r *replay) send(request *http.Request) (x responses.Exchange) {
	transport := &http.Transport{DialContext: r.Client().DialContext, DisableKeepAlives: true}
	response, err := transport.RoundTrip(request)
	if !assert.NoError(r.t, err) {
		return x
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	assert.NoError(r.t, err)
	names := strings.NewReplacer(simulatedSeed, recordedSeed, r.Group("both"), "both", r.Group("homeonly"), "homeonly", r.Group("far-faronly"), "faronly")
	decoder := json.NewDecoder(strings.NewReader(names.Replace(string(body))))
	decoder.UseNumber()
	assert.NoError(r.t, decoder.Decode(&x.Answer))
	x.Status, x.Type = response.StatusCode, response.Header.Get("Content-Type")
	return x
}

// compare names each difference by its line and its path, such as 19.answer.hits.max_score.
func (r *replay) compare(line int, got responses.Exchange) {
	r.compared++
	r.rememberIDs(got)
	for _, d := range responses.Compare([]responses.Exchange{r.lines[line-1].Exchange}, []responses.Exchange{got}) {
		d.Where = fmt.Sprintf("%d.%s", line, d.Where)
		r.differences = append(r.differences, d)
	}
}

// completions returns total_completions by cluster and group, as the notes name them.
func (r *replay) completions() map[string]int {
	counts := map[string]int{}
	for name, node := range map[string]string{"home": home, "far": far} {
		for _, group := range []string{cluster.DefaultGroupID, "both", "homeonly", "far-faronly"} {
			stats, _ := r.Stats(node, group) // none while the node is down
			counts[name+" "+strings.TrimPrefix(group, "far-")] = stats.TotalCompletions
		}
	}
	return counts
}

func (r *replay) countedSince(before map[string]int) string {
	var increases []string
	for key, count := range r.completions() {
		if count != before[key] {
			increases = append(increases, fmt.Sprintf("%s +%d", key, count-before[key]))
		}
	}
	slices.Sort(increases)
	slices.Reverse(increases) // home first
	return strings.Join(increases, "; ") + "."
}
