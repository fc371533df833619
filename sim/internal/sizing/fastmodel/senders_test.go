package fastmodel_test

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/internal/sizing/fastmodel"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// recording is a workload that a real client or balancer has sent; see testdata/senders/README.md.
type recording struct {
	Name            string
	Sent, Throttled []int // in each repetition
	Coordinators    int
	Groups          map[string]any
	Load            map[string]map[string]any
	Steps           []any
}

// notModelled says why wlmsim need not match some recordings.
var notModelled = map[string]string{
	"fixed-workers-threads": "the threads start at one node and stay partly in step, which gave 28% and 44%",
	"open-leastconn":        "least connections is smoother than any via",
	"open-nginx-4-workers":  "four counters lie between a round-robin and via: coordinators",
	"slow-tail-nginx":       "it depends on about four timeouts, whose real retries were as slow",
	"slow-tail-threads":     "it depends on about four timeouts, whose real retries were as slow",
	"weights-nginx":         "nginx's weighted turns are smoother than a random choice",
}

func TestSendersAsRecorded(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	text, err := os.ReadFile("testdata/senders/workloads.yaml")
	require.NoError(t, err)
	var recordings []recording
	require.NoError(t, yaml.Unmarshal(text, &recordings))
	require.Len(t, recordings, 33)
	arrivals := readArrivals(t)
	within := 0
	for _, rec := range testenv.Sample(recordings) {
		t.Run(rec.Name, func(t *testing.T) {
			var recorded, simulated throttledShare
			for i := range rec.Sent {
				recorded.add(rec.Throttled[i], rec.Sent[i])
				for _, r := range simulate(t, rec.scenario(t, i+1, arrivals), uint64(i+1)) {
					simulated.addLoads(r)
				}
			}
			t.Logf("real %.1f%%, simulated %.1f%%", recorded.percent(), simulated.percent())
			if math.Abs(recorded.percent()-simulated.percent()) <= rec.tolerance() {
				within++
			}
			if why := notModelled[rec.Name]; why != "" {
				t.Log("not checked:", why)
				return
			}
			require.InDelta(t, recorded.percent(), simulated.percent(), rec.tolerance())
		})
	}
	t.Log("within the tolerance:", within)
}

// tolerance returns by how many percentage points the throttled shares may differ. Closed loads get more,
// because their searches cannot be replayed.
func (rec *recording) tolerance() float64 {
	if rec.Load["web"]["clients"] != nil {
		return 6
	}
	return 3.5
}

// simulate runs a file on four seeds of the fast model. That plays no steps, so a file with steps gets one
// seed of the full simulation.
func simulate(t *testing.T, f *scenario.File, seed uint64) (results []*result.Result) {
	if len(f.Steps) > 0 {
		r, err := world.Run(f, world.Options{Seed: &seed, Bare: true})
		require.NoError(t, err)
		return []*result.Result{r}
	}
	for i := range uint64(4) {
		r, err := fastmodel.Run(f, seed+i)
		require.NoError(t, err)
		results = append(results, r)
	}
	return results
}

type throttledShare struct{ throttled, sent int }

func (s *throttledShare) add(throttled, sent int) {
	s.throttled += throttled
	s.sent += sent
}

// addLoads adds the loads of the group shop.
func (s *throttledShare) addLoads(r *result.Result) {
	for name, searches := range r.Loads {
		if name != "other" {
			s.add(searches.Refused, searches.Sent)
		}
	}
}

func (s *throttledShare) percent() float64 { return 100 * float64(s.throttled) / float64(s.sent) }

// arrivalsKey names the searches of one load in one repetition of a workload.
type arrivalsKey struct{ workload, repetition, load string }

func readArrivals(t *testing.T) map[arrivalsKey][]string {
	text, err := os.ReadFile("testdata/senders/arrivals.txt")
	require.NoError(t, err)
	arrivals := map[arrivalsKey][]string{}
	for line := range strings.Lines(string(text)) {
		fields := strings.Fields(line)
		arrivals[arrivalsKey{fields[0], fields[1], fields[2]}] = fields[3:]
	}
	return arrivals
}

// scenario returns the file for a repetition, counted from 1. It replays random arrivals as a trace, so
// that the simulation has the searches that the real sender had.
func (rec *recording) scenario(t *testing.T, repetition int, arrivals map[arrivalsKey][]string) *scenario.File {
	files := map[string]string{}
	loads := map[string]any{}
	for name, recorded := range rec.Load {
		load := maps.Clone(recorded)
		load["size"] = 0
		if load["rate"] != nil {
			searches := arrivals[arrivalsKey{rec.Name, strconv.Itoa(repetition), name}]
			files[name+".csv"] = traceOf(t, searches, fmt.Sprint(load["takes"]))
			load["trace"] = name + ".csv"
			for _, replaced := range []string{"rate", "from", "for", "users", "takes"} {
				delete(load, replaced)
			}
		}
		loads[name] = load
	}
	cluster := map[string]any{
		"managers": 1, "data": 1, "coordinators": rec.Coordinators, "workers": 2000, "failure_detection": "opensearch",
	}
	text, err := yaml.Marshal(map[string]any{"cluster": cluster, "groups": rec.Groups, "load": loads, "steps": rec.Steps})
	require.NoError(t, err)
	files["recorded.yaml"] = string(text)
	open := func(path string) (io.ReadCloser, error) {
		return io.NopCloser(strings.NewReader(files[filepath.Base(path)])), nil
	}
	f, err := scenario.ReadWith(open, "recorded.yaml")
	require.NoError(t, err)
	return f
}

// traceOf returns the CSV for searches of arrivals.txt. Those without a service time get the load's.
func traceOf(t *testing.T, searches []string, loadTakes string) string {
	require.NotEmpty(t, searches)
	var csv strings.Builder
	csv.WriteString("time,user,takes\n")
	at := 0
	for _, search := range searches {
		times, user, hasUser := strings.Cut(search, "@")
		if hasUser {
			user = "user-" + user
		}
		gap, takes, hasTakes := strings.Cut(times, "/")
		if hasTakes {
			takes += "ms"
		}
		milliseconds, err := strconv.Atoi(gap)
		require.NoError(t, err)
		at += milliseconds
		fmt.Fprintf(&csv, "%dms,%s,%s\n", at, user, cmp.Or(takes, loadTakes))
	}
	return csv.String()
}

// The latency is constant, so no jitter of the network mixes the order of the searches.
func TestEnginesSpreadSearchesAlike(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	const job = "{group: g, via: balancer, from: 5s, every: 1s, takes: 500ms, for: 10s}"
	for _, row := range []struct {
		name, group, loads string
		served, gaveUp     [2]int // ranges, over all loads
	}{
		{"jobs share the balancer", "node_limit: 1", "a: " + job + ", b: " + job + ", c: " + job, [2]int{30, 30}, [2]int{}},
		{
			"no user of a burst keeps a node, which would serve half", "node_limit: 2, by: username",
			"a: {group: g, users: 3, burst: 12, from: 5s, every: 2s, takes: 1s, for: 20s}", [2]int{100, 119}, [2]int{},
		},
		{
			"users in strict turns keep a node", "node_limit: 2, by: username",
			"a: {group: g, users: 3, from: 5s, every: 100ms, takes: 1s, for: 6s}", [2]int{30, 30}, [2]int{},
		},
		{
			"every attempt times out", "node_limit: 9",
			"a: {group: g, from: 5s, every: 1s, takes: 1s, for: 10s, retry: {attempts: 3, timeout: 300ms}}", [2]int{}, [2]int{10, 10},
		},
		{
			"a third of the attempts time out", "node_limit: 9",
			"a: {group: g, via: coordinators, from: 5s, every: 100ms, takes: {mean: 100ms}, for: 10s, retry: {attempts: 2, timeout: 115ms, avoid: 200ms}}",
			[2]int{75, 99}, [2]int{1, 25},
		},
	} {
		results := inBothEngines(t, `
cluster: {managers: 1, data: 1, coordinators: 3, latency: 1ms, workers: 100}
groups: {g: {`+row.group+`}}
load: {`+row.loads+`}`)
		fast, full := results["fast model"].Searches, results["full simulation"].Searches
		require.Equal(t, [3]int{full.Served, full.Refused, full.GaveUp}, [3]int{fast.Served, fast.Refused, fast.GaveUp}, row.name)
		require.True(t, row.served[0] <= fast.Served && fast.Served <= row.served[1], "%s: %d served", row.name, fast.Served)
		require.True(t, row.gaveUp[0] <= fast.GaveUp && fast.GaveUp <= row.gaveUp[1], "%s: %d gave up", row.name, fast.GaveUp)
	}
}

// Twelve workers on three nodes once each kept a node, and so needed a far lower limit than eleven.
func TestMoreWorkersAreThrottledMore(t *testing.T) {
	previous := 0.1
	for _, workers := range []int{11, 12, 13} {
		f, err := scenario.Parse("workers.yaml", fmt.Appendf(nil, `
cluster: {coordinators: 3, workers: 100}
groups: {jobs: {node_limit: 4}}
load: {workers: {group: jobs, clients: %d, think: {mean: 100ms}, takes: {mean: 1s}, for: 10m}}`, workers))
		require.NoError(t, err)
		r, err := fastmodel.Run(f, 1)
		require.NoError(t, err)
		share := r.Searches.Share(r.Searches.Refused)
		require.Greater(t, share, previous, "%d workers", workers)
		previous = share
	}
}
