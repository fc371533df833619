package size_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/internal/sizing/size"
	"github.com/wlmsim/wlmsim/sim/result"
)

const fewThrottled = "logs.throttled < 2%"

// bursts are groups of searches, a millisecond apart, that start at regular intervals.
type bursts struct {
	user              string // %d stands for the number of the burst, modulo users
	users             int
	from, every, took time.Duration
	count, size       int
	node              string
}

// logOf returns a log in the format of the oracle.
func logOf(all ...bursts) string {
	var lines []string
	for _, b := range all {
		for n := range b.count {
			user := strings.Replace(b.user, "%d", strconv.Itoa(n%max(1, b.users)), 1)
			for i := range b.size {
				at := time.Date(2026, 3, 17, 0, 0, 0, 0, time.UTC).Add(b.from + time.Duration(n)*b.every + time.Duration(i)*time.Millisecond)
				lines = append(lines, fmt.Sprintf("%s,%s,logs-*,%d,n%s", at.Format("2006-01-02T15:04:05.000Z"), user, b.took.Milliseconds(), b.node))
			}
		}
	}
	slices.Sort(lines)
	return "time,user,index,duration_ms,node\n" + strings.Join(lines, "\n") + "\n"
}

// oracleNeed returns the smallest limit that throttles under 2% of a log.
func oracleNeed(log string) (limit int) {
	for limit = 1; oracle(log, "logs-*", limit) >= 0.02; limit++ {
	}
	return limit
}

func generatedLog(random *rand.Rand, searches, nodes int) string {
	median := 10 * time.Millisecond << random.IntN(8)
	return workload{searches, 2 + random.IntN(10), nodes, median / 4, median, func(*rand.Rand) string { return "logs-*" }}.log(random)
}

func TestSlowSearchesOutsideTheBusiestHoursDecideTheLimit(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	day := bursts{user: "user%d", users: 20, from: time.Hour, every: 1003 * time.Millisecond, took: 80 * time.Millisecond, count: 9000, size: 1}
	for _, at := range []time.Duration{0, 10 * time.Hour} {
		log := logOf(day, bursts{user: "reports", from: at, every: 30 * time.Second, took: 9 * time.Second, count: 100, size: 10})
		o := goal(fewThrottled, "cluster.indices.logs-all.shards=100")
		o.Runs, o.Sample = 10, true
		s := answer(t, importLog(t, log, nil), o).Sizing
		require.Equal(t, "9", best(s))
		require.Less(t, s.Lines[0].Groups["logs"][0].Sent, 5000, "the simulation is a sample")
		for _, l := range s.Lines[:len(s.Lines)-1] {
			limit, _ := strconv.Atoi(l.Values[0])
			counted := l.Counted["logs"]
			require.Equal(t, oracle(log, "logs-*", limit), counted.Share(counted.Refused))
		}
	}
}

func TestNoisyUserIsNamedAndCanBeLeftOut(t *testing.T) {
	quiet := bursts{user: "user%d", users: 5, every: 330 * time.Millisecond, took: 100 * time.Millisecond, count: 30, size: 1}
	noisy := bursts{user: "mallory", from: 2 * time.Second, every: 100 * time.Millisecond, took: 2950 * time.Millisecond, count: 40, size: 1}
	path := importLog(t, logOf(quiet, noisy), nil) // with pseudonyms
	s := answer(t, path, goal(fewThrottled)).Sizing
	require.Equal(t, "29", best(s))
	mallory := s.Lines[0].Users[0].Name
	require.Equal(t, []string{mallory}, s.Demands[0].Deciders)
	require.Contains(t, s.Answer, "User "+mallory+" needs the highest limit. A limit of 1 is enough for everyone else. To get a full recommendation for those others, use --goal '"+fewThrottled+" except "+mallory+"'")
	for text, want := range map[string]string{
		fewThrottled + " except " + mallory:              "1",
		"requests.throttled<2% except user1, mallory":    "1",
		fewThrottled + " except user0,user1,user2,user3": "30",
		"user3.throttled < 2%":                           "1",
		"user:mallory.throttled <= 50%":                  "10",
	} {
		require.Equal(t, want, best(answer(t, path, goal(text)).Sizing), text)
	}
	for text, want := range map[string]string{
		fewThrottled + " except malory":       `no user named "malory" sends searches`,
		fewThrottled + " without mallory":     "except USER",
		fewThrottled + ` except "mallory`:     "separated by commas",
		"user1.throttled < 2% except mallory": "except needs a load or group",
		"nobody.throttled < 2%":               "by pseudonym, or by the exact name in the log",
	} {
		_, err := size.Read(path, goal(text))
		require.ErrorContains(t, err, want)
	}

	s = answer(t, path, goal(fewThrottled, "groups.logs.by=group")).Sizing
	require.Contains(t, s.Answer, "User "+mallory+" needs the highest limit. Without them, a limit of 1 would be enough for everyone else, but they share a bucket; by: username would separate them.")
	s = answer(t, path, goal(fewThrottled+" except mallory", "groups.logs.by=group")).Sizing
	require.Empty(t, s.Demands[0].Deciders, "mallory's victims are not blamed")
	require.Contains(t, s.Answer, `Users outside the goal also take the permits of group "logs" without mallory; by: username would separate them.`)

	accomplice := noisy
	accomplice.user = "eve"
	d := answer(t, importLog(t, logOf(quiet, noisy, accomplice), nil), goal(fewThrottled)).Sizing.Demands[0]
	require.Len(t, d.Deciders, 2)
	require.Equal(t, 1, d.OthersNeed)
}

func TestGoalsAboutUsersOfGeneratedLoads(t *testing.T) {
	path := writeFile(t, `
groups: {g: {node_limit: none, by: username}, other: {node_limit: 1}}
load:
  a: {user: "ann, jr.", group: g, via: d1, burst: 3, takes: 1s}
  b: {user: g, group: g, via: d1, burst: 7, takes: 1s}
  c: {user: g, group: other, via: d1, burst: 5, takes: 1s}
`)
	for text, want := range map[string]string{
		"g.throttled < 1% except g":          "3",
		`g.throttled < 1% except "ann, jr."`: "7",
		"ann, jr..throttled < 1%":            "3",
		"user:g.throttled < 1%":              "7 5",
	} {
		require.Equal(t, want, best(answer(t, path, goal(text)).Sizing), text)
	}
}

func TestWorstMinuteIsReported(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	day := bursts{user: "user%d", users: 20, every: 4003 * time.Millisecond, took: 200 * time.Millisecond, count: 11000, size: 1}
	peak := bursts{user: "oncall%d", users: 5, from: 9 * time.Hour, every: 2 * time.Second, took: 900 * time.Millisecond, count: 30, size: 6}
	stray := bursts{user: "stray", from: time.Hour, took: time.Second, count: 1, size: 8}
	s := answer(t, importLog(t, logOf(day, peak, stray), nil), goal(fewThrottled)).Sizing
	require.Equal(t, "1", best(s))
	require.Equal(t, result.Minute{Number: 540, Sent: 195, Throttled: 150, Limit: 6}, s.Demands[0].WorstMinute)
	require.Contains(t, s.Answer, `In the worst minute of group "logs", 9h00m into the trace, 77% of 195 searches are throttled; meeting the goal in every minute takes 8.`)
}

func TestCountAgreesWithTheOracleAndTheSimulation(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	for seed := range testenv.Iterations[uint64](4, 200) {
		random := rand.New(rand.NewPCG(seed, 1))
		log := generatedLog(random, 300, 1+random.IntN(3))
		path := importLog(t, log, nil)
		s := answer(t, path, goal(fewThrottled)).Sizing
		require.Equal(t, strconv.Itoa(oracleNeed(log)), best(s), "seed %d", seed)
		for _, set := range []string{"groups.logs.by=group", "groups.logs.shared_limit=2", "load.requests.via=all"} {
			// The count leaves out the time that a shared permit's messages take.
			for _, l := range answer(t, path, goal(fewThrottled, set, "cluster.latency=0s", "groups.logs.node_limit=1,3")).Sizing.Lines {
				require.Equal(t, l.Groups["logs"][0].Refused, l.Counted["logs"].Refused, "seed %d, %s, limit %v", seed, set, l.Values)
			}
		}
	}
}

func TestChartHasTheMostSearchesInFlightOnOneNode(t *testing.T) {
	log := logOf(
		bursts{user: "ann", took: 100 * time.Second, count: 1, size: 3, node: "1"},
		bursts{user: "ann", from: 50 * time.Second, took: 100 * time.Second, count: 1, size: 2, node: "2"},
		bursts{user: "bob", from: 239 * time.Second, took: 999 * time.Millisecond, count: 1, size: 1, node: "1"},
	)
	chart := answer(t, importLog(t, log, nil), goal(fewThrottled)).Sizing.Concurrency[0]
	require.Equal(t, 3, chart.Limit)
	require.InDelta(t, 1, chart.StepSeconds, 0.001)
	ann, bob := chart.Busiest[0].InFlight, chart.Busiest[1].InFlight
	require.Equal(t, []int32{3, 3, 2, 0, 0, 1}, []int32{ann[0], ann[75], ann[125], ann[175], bob[0], bob[239]})
}

func TestPinnedClientNeedsItsWholeBurst(t *testing.T) {
	path := importLog(t, logOf(
		bursts{user: "ann", took: time.Second, count: 1, size: 6, node: "1"},
		bursts{user: "bob", from: 5 * time.Second, took: time.Second, count: 1, size: 1, node: "2"},
		bursts{user: "cy", from: 10 * time.Second, took: time.Second, count: 1, size: 1, node: "3"},
	), nil)
	s := answer(t, path, goal(fewThrottled, "load.requests.retry={attempts: 3, wait: 50ms}")).Sizing
	require.Equal(t, "6", best(s))
	require.Contains(t, s.Answer, "With node d1 down, the recommendation would be node_limit 6.")
	require.Empty(t, s.Demands, "retries cannot be counted")
	require.Equal(t, "2", best(answer(t, path, goal(fewThrottled, "groups.logs.shared_limit=4")).Sizing))
}

func TestLosingANodeNeverLowersTheLimit(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	limit := func(s *result.Sizing) int {
		n, err := strconv.Atoi(best(s))
		require.NoError(t, err)
		return n
	}
	for seed := range testenv.Iterations[uint64](4, 200) {
		random := rand.New(rand.NewPCG(seed, 2))
		path := importLog(t, generatedLog(random, 100, 3), nil)
		if seed%2 == 1 { // without replicas, searches get shorter when a node is lost
			via := []string{"d1", "m1", "data", "[d1, d2]"}[random.IntN(4)]
			path = writeFile(t, fmt.Sprintf("cluster: {managers: 1, data: 3, indices: {a: {shards: 3, takes: {mean: 200ms}}}}\ngroups: {logs: {}}\nload: {l: {group: logs, via: %s, rate: 30/s, for: 10s}}", via))
		}
		o := goal(fewThrottled)
		o.Seed = seed
		up := answer(t, path, o).Sizing
		for _, sentence := range up.Answer {
			if _, after, ok := strings.Cut(sentence, ", the recommendation would be node_limit "); ok {
				n, _ := strconv.Atoi(strings.TrimSuffix(after, "."))
				require.GreaterOrEqual(t, n, limit(up), "seed %d: %s", seed, sentence)
			}
		}
		for _, o.Down = range []string{"d1", "d2", "d3"} {
			require.GreaterOrEqual(t, limit(answer(t, path, o).Sizing), limit(up), "seed %d, %s down", seed, o.Down)
		}
	}
}

func TestNodeDownCheckLosesTheWorstNode(t *testing.T) {
	log := logOf(
		bursts{user: "bob", every: 103 * time.Millisecond, took: 50 * time.Millisecond, count: 60, size: 1, node: "1"},
		bursts{user: "ann", took: time.Second, count: 1, size: 6, node: "2"},
		bursts{user: "ann", took: time.Second, count: 1, size: 5, node: "3"},
	)
	require.Contains(t, answer(t, importLog(t, log, nil), goal("logs.throttled < 1%")).Sizing.Answer, "With node d2 down, the recommendation would be node_limit 11.")
}

func TestSlightlyBusierUserDoesNotDecideTheLimit(t *testing.T) {
	log := logOf(bursts{user: "ann", took: time.Second, count: 1, size: 6}, bursts{user: "bob", took: time.Second, count: 1, size: 5})
	require.Empty(t, answer(t, importLog(t, log, nil), goal(fewThrottled)).Sizing.Demands[0].Deciders)
}

func TestSearchesWithoutAUserGetAWarning(t *testing.T) {
	log := logOf(
		bursts{user: "ann", every: 103 * time.Millisecond, took: 50 * time.Millisecond, count: 60, size: 1},
		bursts{user: "bob", took: 9 * time.Second, count: 1, size: 10},
		bursts{every: time.Second, took: 50 * time.Millisecond, count: 30, size: 1},
	)
	said := strings.Join(answer(t, importLog(t, log, nil), goal("ann.throttled < 2%")).Sizing.Answer, " ")
	require.Contains(t, said, `30% of the searches in group "logs" have no user`)
}
