package fastmodel_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/internal/sizing/fastmodel"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// metrics returns what the engines must agree on: percentages of the searches sent, and
// latencies if enough were served.
func metrics(r *result.Result) map[string]float64 {
	all := map[string]float64{}
	for load, s := range r.Loads {
		if load == "warm-up" {
			continue
		}
		for name, n := range map[string]int{"served": s.Served, "partial": s.Partial, "throttled": s.Refused, "gave up": s.GaveUp, "failed": s.Failed} {
			all[load+" "+name+" %"] = 100 * float64(n) / float64(s.Sent)
		}
		all[load+" timed out %"] = 100 * s.Share(s.TimedOut)
		all[load+" status 503 %"] = 100 * s.Share(s.ErrorCauses.Status503)
		all[load+" sent"] = float64(s.Sent)
		if s.Served >= 20 {
			all[load+" p50"], all[load+" p95"] = s.Latency.P50, s.Latency.P95
		}
	}
	return all
}

// pairs has the values of a metric in both engines, summed over seeds.
type pairs struct{ n, full, fast, squares float64 }

// agree reports whether the means are within 2 percentage points or 5%, plus three standard
// errors of their difference.
func (p pairs) agree(metric string) bool {
	tolerance, difference := 0.05*p.full/p.n, (p.full-p.fast)/p.n
	if strings.HasSuffix(metric, "%") {
		tolerance = 2
	}
	variance := max(0, p.squares/p.n-difference*difference)
	return math.Abs(difference) <= tolerance+3*math.Sqrt(variance/(p.n-1))
}

// requireAgreement compares the means of both engines over a fixed number of seeds. They share
// arrivals and service times, but one message with another latency changes all that follows.
func requireAgreement(t *testing.T, f *scenario.File) {
	seeds := testenv.Iterations[uint64](6, 12)
	sums := map[string]pairs{}
	for seed := uint64(1); seed <= seeds; seed++ {
		// With HTTP, names are not marked, so per-user buckets have the same owners.
		full, err := world.Run(f, world.Options{Seed: &seed, Bare: true, HTTP: true})
		require.NoError(t, err)
		fast, err := fastmodel.Run(f, seed)
		require.NoError(t, err)
		got := metrics(fast)
		for metric, a := range metrics(full) {
			if b, ok := got[metric]; ok {
				p := sums[metric]
				sums[metric] = pairs{p.n + 1, p.full + a, p.fast + b, p.squares + (a-b)*(a-b)}
			}
		}
		require.NotEmpty(t, sums)
	}
	for metric, p := range sums {
		if p.n >= float64(seeds/2) && !p.agree(metric) {
			t.Errorf("%s: %.1f in the full simulation, %.1f in the fast model", metric, p.full/p.n, p.fast/p.n)
		}
	}
}

// firstMulti is the number of the first generated scenario whose load sends multi-searches.
const firstMulti = 300

// generate returns a scenario of about 200 searches. Its first load opens the connections
// between nodes, which the fast model leaves out. Constant latencies make many events
// simultaneous.
func generate(seed uint64) string {
	random := rand.New(rand.NewPCG(seed, 0))
	oneOf := func(choices ...string) string { return choices[random.IntN(len(choices))] }
	arrivals := []string{"rate: 40/s", "rate: 40/s", "rate: 8/s, burst: 5", "clients: 6, think: 80ms"}
	if seed >= firstMulti {
		arrivals = []string{
			"rate: 8/s, searches: 5", "rate: 8/s, searches: 5, max_concurrent: 1", "rate: 2/s, burst: 2, searches: 10, max_concurrent: 3",
			"every: 1s, searches: 40", "clients: 3, think: 200ms, searches: 6, max_concurrent: 2",
		}
	}
	return fmt.Sprintf(`
cluster: {managers: 1, data: 3, latency: %s, %s, indices: {all: {shards: 3}, logs: {shards: %s, replicas: %s, takes: %s}}}
groups: {g: {%s%s}}
load:
  warm-up: {index: all, every: 100ms, for: 400ms}
  l: {group: g, users: 3, index: logs, from: 2s, for: 5s, via: %s, size: %s, %s%s%s}
`,
		oneOf("0s", "100us", "2ms", "50us..150us", "1ms..5ms", "25ms", "10ms..40ms", "60ms..130ms"),
		oneOf("workers: 25", "workers: 7, queue: 30", "workers: 3, queue: 6"),
		oneOf("1", "3", "3", "6", "18"), oneOf("0", "1"), oneOf("{mean: 20ms}", "{mean: 60ms}", "{p50: 30ms, p99: 200ms}"),
		oneOf("node_limit: 2", "node_limit: 20", "node_limit: 1, shared_limit: 2", "shared_limit: 5"), oneOf("", ", by: username"),
		oneOf("all", "random", "[d1, d2]", "m1"), oneOf("0", "10"),
		oneOf(arrivals...),
		oneOf("", "", ", timeout: 70ms", ", timeout: 110ms, allow_partial: false", ", cancel_after: 333ms"),
		oneOf("", ", retry: {attempts: 3, wait: 50ms, factor: 2, jitter: full}"))
}

func TestEnginesAgreeOnGeneratedScenarios(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	for seed := range uint64(firstMulti + 60) {
		if !testenv.Soak() && seed >= 3 && seed != firstMulti {
			continue
		}
		t.Run(strconv.FormatUint(seed, 10), func(t *testing.T) {
			t.Log(generate(seed))
			f, err := scenario.Parse("generated.yaml", []byte(generate(seed)))
			require.NoError(t, err)
			requireAgreement(t, f)
		})
	}
}

func TestEnginesAgreeOnFiles(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	pattern := "testdata/a-distant-owner.yaml"
	if testenv.Soak() {
		pattern = "testdata/*.yaml"
	}
	files, err := filepath.Glob(pattern)
	require.NoError(t, err)
	require.NotEmpty(t, files)
	for _, path := range files {
		t.Run(filepath.Base(path), func(t *testing.T) {
			f, err := scenario.Read(path)
			require.NoError(t, err)
			requireAgreement(t, f)
		})
	}
}
