package size_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/internal/sizing/fastmodel"
	"github.com/wlmsim/wlmsim/sim/internal/sizing/size"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// ordinaryLog has a few searches per second, of about a second each, on two nodes.
func ordinaryLog(searches int) string {
	logs := func(*rand.Rand) string { return "logs" }
	return workload{searches, 2, 2, 250 * time.Millisecond, 700 * time.Millisecond, logs}.log(rand.New(rand.NewPCG(1, 0)))
}

func TestSeedIsSkippedOnlyIfItWouldRepeatTheFirstRun(t *testing.T) {
	const searches, seeds, limit = 100, 3, "groups.logs.node_limit=2"
	path := importLog(t, ordinaryLog(searches), nil)
	for _, test := range []struct {
		set  string
		runs int // of each limit
	}{
		{"cluster.latency=1ms", 1},
		{"cluster.latency=1ms..90ms", seeds},
		{"load.requests.via=data", seeds},
	} {
		t.Run(test.set, func(t *testing.T) {
			q, err := size.Read(path, size.Options{Set: []string{test.set, limit + ",3"}, Runs: seeds, Seed: 7})
			require.NoError(t, err)
			simulated, progress := 0, 0
			q.OnSimulation(func() { simulated++ })
			r, err := q.Answer(t.Context(), 1, func() { progress++ })
			require.NoError(t, err)
			require.Equal(t, len(r.Sizing.Lines)*test.runs, simulated)
			require.Equal(t, q.Runs(), progress)

			f, err := scenario.Read(path, test.set, limit)
			require.NoError(t, err)
			for i := range uint64(seeds) {
				want, err := fastmodel.Run(f, 7+i)
				require.NoError(t, err)
				require.Equal(t, want.Loads["requests"], r.Sizing.Lines[0].Loads["requests"][i], "seed %d", 7+i)
			}
		})
	}
}

// mediumLog is just so long that one run exceeds what size spends on a limit if it can count the log.
func mediumLog() string { return ordinaryLog(26_000) }

func TestMediumLogGetsTheSameLimitFromFewerRuns(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	withNodes, withoutNodes := importLog(t, mediumLog(), nil), importLog(t, strings.Replace(mediumLog(), "node", "x", 1), nil)
	limits := map[string]int{}
	for _, row := range []struct{ name, path, workers string }{
		{"idle pools", withNodes, "1000"},
		{"full pools", withNodes, "6"},
		{"no nodes", withoutNodes, "1000"},
	} {
		t.Run(row.name, func(t *testing.T) {
			o := goal("logs.throttled < 1%", "cluster.workers="+row.workers)
			o.Runs = 2
			thorough := answer(t, row.path, o).Sizing
			o.Sample = true
			quick := answer(t, row.path, o).Sizing

			require.Equal(t, thorough.Recommended, quick.Recommended)
			require.NotEqual(t, []string{"1"}, quick.Lines[0].Values, "the search begins at the counted limit")
			if row.path == withNodes { // Without nodes, the seed matters, so a pilot shortens the thorough table too.
				require.Less(t, len(quick.Lines), len(thorough.Lines), "fewer limits are tried")
			}
			require.Len(t, quick.Lines[0].Loads["requests"], 1, "each limit gets one run")
			require.Equal(t, 26_000, quick.Lines[0].Loads["requests"][0].Sent, "the log stays whole")
			require.Contains(t, strings.Join(quick.Brief, " "), "run this again with --down")
			limits[row.name] = number(t, quick.Recommended[0])
		})
	}
	require.Greater(t, limits["full pools"], limits["idle pools"], "the replay needs more permits than the count")
}

func TestMediumLogKeepsItsRunsUnlessTheCountDecides(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	const limit = "groups.logs.node_limit=3"
	log := mediumLog()
	for _, row := range []struct {
		name, otherLoad string
		options         size.Options
		runs            int
	}{
		{"throttled", "", goal("logs.throttled < 1%", limit), 1},
		{"latency", "", goal("logs.p95 < 1s", limit), 10},
		{"served", "", goal("logs.served > 99%", limit), 10},
		{"retries", "", goal("logs.throttled < 1%", limit, "load.requests.retry={attempts: 2}"), 10},
		{"several loads", "  other: {via: d1, burst: 1}\n", goal("logs.throttled < 1%", limit), 10},
	} {
		t.Run(row.name, func(t *testing.T) {
			o := row.options
			o.Runs, o.Sample, o.Down = 10, true, "d2" // Naming a node leaves out the runs that take one down.
			q, err := size.Read(editFile(t, importLog(t, log, nil), "\nload:\n", "\nload:\n"+row.otherLoad), o)
			require.NoError(t, err)
			require.Equal(t, 2*row.runs, q.Runs(), "the limit and the row without one")
		})
	}
}

// writeWithTrace writes a scenario, and beside it the trace "t.csv". It returns the scenario's path.
func writeWithTrace(t *testing.T, file, trace string) string {
	path := writeFile(t, file)
	require.NoError(t, os.WriteFile(filepath.Join(filepath.Dir(path), "t.csv"), []byte(trace), 0o666))
	return path
}

// Group "small" has so few searches that the goal would be met even if the limit 1 throttled most of them.
func TestGroupsThatShareAGoalGetTheSameLimitsFromFewerRuns(t *testing.T) {
	testenv.Slow(t)
	random := rand.New(rand.NewPCG(1, 0))
	trace := "time,group,duration\n"
	for i := range 1500 {
		trace += fmt.Sprintf("%dms,big,%dms\n", 100*i, 1+int(1000*random.ExpFloat64()))
		if i == 700 {
			trace += strings.Repeat(fmt.Sprintf("%dms,small,500ms\n", 100*i), 6)
		}
	}
	path := writeWithTrace(t, `
cluster: {managers: 1, data: 1, workers: 2000, latency: 1ms..5ms, indices: {logs: {shards: 6}}}
groups: {big: {}, small: {}}
load: {requests: {via: d1, trace: t.csv}}`, trace)

	s := answer(t, path, size.Options{Goals: []string{"requests.throttled < 3%"}, Seed: 1, Runs: 10, Sample: true}).Sizing
	require.Less(t, len(s.Lines[0].Loads["requests"]), 10)
	require.Equal(t, answer(t, path, goal("requests.throttled < 3%")).Sizing.Recommended, s.Recommended)
	require.Equal(t, "6", s.Recommended[1])
}

func TestTraceKeepsItsRunsIfRandomNodesDecide(t *testing.T) {
	testenv.Slow(t)
	path := writeWithTrace(t, `
cluster: {coordinators: 3, data: 3, latency: 10us..20us, indices: {logs: {shards: 50}}}
groups: {g: {}}
load: {l: {group: g, via: coordinators, trace: t.csv}}`, "time,duration\n"+strings.Repeat("1s,1ms\n", 1300))
	for _, row := range []struct {
		name, set string
		runs      int
	}{
		{"random nodes", "load.l.via=coordinators", 10},
		{"one node", "load.l.via=c1", 1},
		{"a worst case has one node", "imported.distortions=[{kind: nodes}]", 1},
	} {
		t.Run(row.name, func(t *testing.T) {
			o := goal("l.throttled < 1%", limitOf("g")+"=3", row.set)
			o.Runs, o.Sample = 10, true
			require.Len(t, answer(t, path, o).Sizing.Lines[0].Loads["l"], row.runs)
		})
	}
}
