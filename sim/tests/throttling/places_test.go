package throttling_test

import (
	"encoding/json"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/sizing/fastmodel"
	"github.com/wlmsim/wlmsim/sim/internal/sizing/importer"
	"github.com/wlmsim/wlmsim/sim/internal/sizing/size"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// common begins every scenario. Its users and indices let a search be charged to "busy" or to "quiet".
const common = `
cluster: {managers: 1, data: 2, latency: 1ms, indices: {busy: {shards: 1}, quiet: {shards: 1}}}
users: {with-busy: [busy], with-quiet: [quiet]}
`

// replay is a load that sends the searches of the file's trace to the group g.
const replay = "load: {replay: {group: g, via: m1, from: 1s, trace: trace.csv}}\n"

// file is a scenario on disk.
type file struct {
	*scenario.File
	path string
}

// write stores a scenario with the group g, and a trace beside it.
func write(t *testing.T, group, rest, trace string) file {
	t.Helper()
	dir := t.TempDir()
	path := filepath.Join(dir, "test.yaml")
	require.NoError(t, os.WriteFile(path, []byte(common+"groups: {g: {"+group+"}}\n"+rest), 0o666))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "trace.csv"), []byte(trace), 0o666))
	f, err := scenario.Read(path)
	require.NoError(t, err, "see scenario.Group and sim/scenario/convert.go")
	return file{f, path}
}

func (f file) run(t *testing.T) *result.Result {
	t.Helper()
	r, err := world.Run(f.File, world.Options{Seed: new(uint64(1)), Keep: 10_000})
	require.NoError(t, err)
	return r
}

// assertChecked reports the first check that has failed or is inconclusive.
func assertChecked(t *testing.T, r *result.Result) {
	t.Helper()
	for _, c := range r.Checks {
		if check.Worst(c.Verdict) != check.Passed {
			t.Errorf("see sim/check: %s is %s: %s", c.Name, c.Verdict, c.Message)
			return
		}
	}
}

func (f file) assertSameInFastModel(t *testing.T, full *result.Result) {
	t.Helper()
	fast, err := fastmodel.Run(f.File, 1)
	require.NoError(t, err)
	assert.Equal(t, full.Searches.Refused, fast.Searches.Refused,
		"see sim/internal/sizing/fastmodel, which throttles other searches than a run; if a key makes searches wait, also throttlekey.Key.Blocks")
}

// sizing returns what size says of the file's own node_limit.
func (f file) sizing(t *testing.T) *result.Sizing {
	t.Helper()
	limit, err := f.Groups[0].NodeLimit.MarshalText()
	require.NoError(t, err)
	q, err := size.Read(f.path, size.Options{
		Set:   []string{"groups.g.node_limit=" + string(limit)},
		Goals: []string{"replay.throttled < 99%"},
		Runs:  1,
		Seed:  1,
	})
	require.NoError(t, err, "see sim/internal/sizing/size/senders.go")
	r, err := q.Answer(t.Context(), 1, nil)
	require.NoError(t, err)
	return r.Sizing
}

// assertSameInSize checks the two ways in which size finds the throttled searches of a trace, and that the
// requests which it recommends have a JSON member.
func (f file) assertSameInSize(t *testing.T, full *result.Result, member string) {
	t.Helper()
	sizing := f.sizing(t)
	limited, unlimited := sizing.Lines[0], sizing.Lines[len(sizing.Lines)-1]
	assert.Equal(t, full.Searches.Refused, limited.Loads["replay"][0].Refused, "see sim/internal/sizing/fastmodel, which size runs")
	// It is right to leave the count out: size then relies on the simulation.
	if counted, ok := limited.Counted["replay"]; ok {
		assert.Equal(t, full.Searches.Refused, counted.Refused, "see sim/internal/sizing/size/count.go: eachThrottled, or else cannotCount")
	}
	assert.Zero(t, unlimited.Loads["replay"][0].Refused, "see sim/internal/sizing/size/candidate.go: the row without a limit has one")
	var bodies string
	for _, r := range sizing.Requests {
		bodies += string(r.Body)
	}
	assert.Contains(t, bodies, member, "see sim/internal/sizing/size/request.go and cluster.DimensionKey.Write")
}

// assertImported checks that import reads the file's group back from the API's form of it.
func (f file) assertImported(t *testing.T) {
	t.Helper()
	created := f.Groups[0].Create()
	body, err := json.Marshal(created)
	require.NoError(t, err)
	c := importer.Cluster{Groups: make([]importer.Group, 1)}
	require.NoError(t, json.Unmarshal(body, &c.Groups[0]))
	imported := c.Draft(1, true).File.Groups[0].Create()
	assert.Equal(t, created.Throttling, imported.Throttling, "see importer.Group and sim/internal/sizing/importer/groups.go")
}

// api sends requests about the group g to a simulated cluster.
type api struct {
	t *testing.T
	*world.Cluster
}

// withAPI calls test on another goroutine than that of t, so test must not call t.FailNow.
func withAPI(t *testing.T, test func(api)) {
	f, err := scenario.Parse("api.yaml", []byte("cluster: {managers: 1, data: 1}"))
	require.NoError(t, err)
	_, err = world.Drive(f, world.Options{HTTP: true, Bare: true}, func(c *world.Cluster) { test(api{t, c}) })
	require.NoError(t, err)
}

// send returns the status 0 and the error's text if there is no response.
func (a api) send(method, path, body string) (status int, response string) {
	address, err := a.Address("m1")
	if err != nil {
		return 0, err.Error()
	}
	request, err := http.NewRequest(method, "http://"+address+"/_wlm/workload_group"+path, strings.NewReader(body))
	if err != nil {
		return 0, err.Error()
	}
	request.Header.Set("Content-Type", "application/json")
	transport := &http.Transport{DialContext: a.Client().DialContext, DisableKeepAlives: true}
	reply, err := transport.RoundTrip(request)
	if err != nil {
		return 0, err.Error()
	}
	defer reply.Body.Close()
	text, err := io.ReadAll(reply.Body)
	if err != nil {
		return 0, err.Error()
	}
	return reply.StatusCode, string(text)
}

// create and update take the members of the JSON object "throttling".
func (a api) create(members string) {
	status, response := a.send(http.MethodPut, "",
		`{"name":"g","resiliency_mode":"enforced","resource_limits":{"cpu":0.1},"throttling":{`+members+`}}`)
	assert.Equal(a.t, http.StatusOK, status, "see coordinator/rest/wlm_group.go and cluster/dimension.go: %s", response)
}

func (a api) update(members string) (status int) {
	status, _ = a.send(http.MethodPut, "/g", `{"throttling":{`+members+`}}`)
	return status
}

func (a api) read() string {
	_, response := a.send(http.MethodGet, "/g", "")
	return response
}
