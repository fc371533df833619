package size_test

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/internal/sizing/importer"
	"github.com/wlmsim/wlmsim/sim/internal/sizing/size"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// oracle returns the share of an index's searches that a per-user limit throttles. It counts the
// open searches in a sorted log with the columns time, user, index, duration and node.
func oracle(log, index string, limit int) float64 {
	open, sent, throttled := map[string][]time.Time{}, 0.0, 0.0
	for _, line := range strings.Fields(log)[1:] {
		cells := strings.Split(line, ",")
		if cells[2] != index {
			continue
		}
		start, _ := time.Parse(time.RFC3339, cells[0])
		took, _ := time.ParseDuration(cells[3] + "ms")
		bucket := cells[1] + " " + cells[4]
		open[bucket] = slices.DeleteFunc(open[bucket], func(end time.Time) bool { return !end.After(start) })
		sent++
		if len(open[bucket]) < limit {
			open[bucket] = append(open[bucket], start.Add(took))
		} else {
			throttled++
		}
	}
	return throttled / sent
}

// importLog returns the path of the imported scenario.
func importLog(t testing.TB, log string, seen *importer.Cluster) string {
	requests, err := readLogs([]string{writeFile(t, log)}, importer.LogOptions{Users: 40})
	require.NoError(t, err)
	draft := requests.Replay(seen, "trace.csv")
	require.NoError(t, draft.Verify())
	path := writeFile(t, string(draft.Text()))
	trace, err := os.Create(filepath.Join(filepath.Dir(path), "trace.csv"))
	require.NoError(t, err)
	require.NoError(t, errors.Join(requests.WriteTrace(trace), trace.Close()))
	return path
}

func requireOracle(t *testing.T, s *result.Sizing, log, index, group string, tolerance float64) {
	t.Helper()
	for _, l := range s.Lines[:len(s.Lines)-1] {
		limit, _ := strconv.Atoi(l.Values[0])
		got := result.Together(l.Groups[group])
		require.InDelta(t, oracle(log, index, limit), got.Share(got.Refused), tolerance, "limit %d, %.2f busy", limit, l.Busy)
	}
}

// recorded returns a minute of searches that three nodes of OpenSearch 3.9.0 served.
func recorded(t *testing.T) string {
	text, err := os.ReadFile("testdata/recorded.csv")
	require.NoError(t, err)
	return string(text)
}

// threeNodes returns a cluster with daily indices of two shards.
func threeNodes(workers, days int, shardTime time.Duration) *importer.Cluster {
	c := &importer.Cluster{Indices: []importer.Index{{Name: "orders", Shards: 3, Replicas: 1, Rate: 1, Shard: shardTime}}}
	for i := range 3 {
		c.Nodes = append(c.Nodes, importer.Node{Name: strconv.Itoa(i), Data: true, Workers: workers})
	}
	for day := range days {
		c.Indices = append(c.Indices, importer.Index{Name: fmt.Sprint("logs-", day), Shards: 2, Replicas: 1, Rate: 1, Shard: shardTime})
	}
	return c
}

func TestRecordedLogNeedsThreeAndFour(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	log := recorded(t)
	for seen, tolerance := range map[*importer.Cluster]float64{nil: 0, threeNodes(13, 7, 87*time.Millisecond): 0.02} {
		path := importLog(t, log, seen)
		for index, want := range map[string]string{"logs-*": "3", "orders": "4"} {
			group := strings.TrimSuffix(index, "-*")
			s := answer(t, path, goal(group+".throttled < 2%")).Sizing
			require.Equal(t, want, best(s))
			requireOracle(t, s, log, index, group, tolerance)
		}
	}
}

func TestRecordedLogWithLessDetail(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	log := recorded(t)
	for _, text := range []string{strings.Replace(log, "node", "x", 1), regexp.MustCompile(`\.\d+Z`).ReplaceAllString(log, "Z")} {
		o := goal("logs.throttled < 2%")
		o.Runs = 3
		s := answer(t, importLog(t, text, nil), o).Sizing
		requireOracle(t, s, log, "logs-*", "logs", 0.02)
		require.Regexp(t, `assumes (a single coordinating node that receives all searches|as much overlap .* rounded to 1s)`, s.Answer[2])
		require.Equal(t, s.Range[1], s.Recommended)
	}
	for _, column := range []string{"user", "duration"} {
		s := answer(t, importLog(t, strings.Replace(log, column, "x", 1), nil), goal("logs.throttled < 2%")).Sizing
		require.Regexp(t, "assumes a single busy user|guessed durations", s.Answer[2])
		require.True(t, number(t, s.Range[0][0]) <= 3 && number(t, s.Range[1][0]) >= 3, s.Range)
	}
}

// workload describes a log with Zipf-distributed users, bursts and lognormal durations.
type workload struct {
	searches, users, nodes int
	gap, median            time.Duration
	index                  func(*rand.Rand) string
}

func (w workload) log(random *rand.Rand) string {
	var log strings.Builder
	log.WriteString("time,user,index,duration_ms,node\n")
	at, users, user := time.Date(2026, 3, 17, 9, 0, 0, 0, time.UTC), rand.NewZipf(random, 1.01, 1, uint64(w.users-1)), uint64(0)
	for range w.searches {
		if random.IntN(4) > 0 {
			at, user = at.Add(time.Duration(random.ExpFloat64()*float64(w.gap))), users.Uint64()
		}
		took := time.Duration(float64(w.median) * math.Exp(random.NormFloat64()))
		fmt.Fprintf(&log, "%s,u%d,%s,%d,%d\n", at.Format("2006-01-02T15:04:05.000Z"), user, w.index(random), 1+took.Milliseconds(), random.IntN(w.nodes))
	}
	return log.String()
}

func TestGeneratedLogsAgreeWithTheOracle(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	seeds := testenv.Iterations[uint64](4, 100)
	for seed := range seeds {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			median := time.Millisecond << random.IntN(11)
			log := workload{600, 2 + random.IntN(30), 1 + random.IntN(3), median / 2, median, func(*rand.Rand) string { return "logs-*" }}.log(random)
			seen := threeNodes(25, 1+random.IntN(12), median/2)
			s := answer(t, importLog(t, log, seen), size.Options{Set: []string{"groups.logs.node_limit=1,2,4"}, Runs: 1}).Sizing
			requireOracle(t, s, log, "logs-*", "logs", 0.02)
		})
	}
}

func BenchmarkMillionLines(b *testing.B) {
	index := func(random *rand.Rand) string { return fmt.Sprint("logs-", random.IntN(2000)) }
	log := workload{1_000_000, 10_000, 60, time.Millisecond, 100 * time.Millisecond, index}.log(rand.New(rand.NewPCG(1, 0)))
	path := importLog(b, log, nil)
	b.Run("import", func(b *testing.B) {
		for b.Loop() {
			_, err := scenario.Read(importLog(b, log, nil))
			require.NoError(b, err)
		}
	})
	b.Run("size", func(b *testing.B) {
		o := goal("logs.throttled < 2%", "groups.logs.node_limit=1,2,3,5,10")
		o.Runs, o.Sample = 10, true
		for b.Loop() {
			answer(b, path, o)
		}
	})
}
