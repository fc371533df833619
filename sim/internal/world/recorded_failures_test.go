package world_test

import (
	"encoding/csv"
	"fmt"
	"os"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/gossip"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/world"
)

// recordedRun is a row of a runs.csv in testdata, by column.
type recordedRun map[string]string

func readRecordedRuns(t *testing.T, path string) (runs []recordedRun) {
	file, err := os.Open(path)
	require.NoError(t, err)
	defer file.Close()
	rows, err := csv.NewReader(file).ReadAll()
	require.NoError(t, err)
	for _, row := range rows[1:] {
		run := recordedRun{}
		for i, column := range rows[0] {
			run[column] = row[i]
		}
		runs = append(runs, run)
	}
	return runs
}

// never is the time of something that did not happen.
const never = -1.0

func (r recordedRun) number(column string) float64 {
	number, err := strconv.ParseFloat(r[column], 64)
	if err != nil {
		return never
	}
	return number
}

// victims returns the nodes that stand for the recorded victim, which was a manager and a data node.
func (r recordedRun) victims() []string {
	if r["victim"] == "manager" {
		return []string{"m1", "d3"}
	}
	return []string{"m3", "d3"}
}

// faultStart leaves time for some searches before the fault.
const faultStart = 3 * time.Second

func (r recordedRun) scenario() string {
	length := r.number("seconds") + 10
	text := fmt.Sprintf(`
cluster: {failure_detection: opensearch, coordinators: 1, indices: {logs: {shards: 3}}}
load: {searches: {every: 200ms, for: %vs, allow_no_effect: true}}
steps:
  - {at: 0s, expect: state.m1.leader == "m1"}
`, length)
	if r["updates"] == "true" {
		text += fmt.Sprintf("  - {at: 1s, put_settings: {search.max_keep_alive: 1h}, every: 2s, times: %d, allow_no_effect: true}\n", int(length/2))
	}
	manager, data := r.victims()[0], r.victims()[1]
	link := fmt.Sprintf("link: [[%s, %s], rest]", manager, data)
	for _, action := range map[string][]string{
		"kill":      {"crash: " + manager, "crash: " + data},
		"term":      {"crash: " + manager, "crash: " + data}, // the node stays a voter, unlike after a leave
		"stop":      {"pause: " + manager, "pause: " + data},
		"partition": {link + ", loss: 1"},
		"delay":     {link + ", latency: " + r["latency_ms"] + "ms"},
	}[r["fault"]] {
		text += fmt.Sprintf("  - {at: %v, %s, for: %ss}\n", faultStart, action, r["seconds"])
	}
	return text
}

// failover is what the node that takes the searches has seen, in the units of the recordings.
type failover struct {
	elected, removed, back float64
	incomplete             int
	longestSearch          float64
	splitVote              bool
}

func (r recordedRun) replay(t *testing.T, seed uint64) failover {
	seen := failover{elected: never, removed: never, back: never}
	healing := faultStart + time.Duration(r.number("seconds"))*time.Second
	result, err := drive(t, r.scenario(), func(c *world.Cluster) {
		observer, err := c.Node("c1")
		require.NoError(t, err)
		firstTerm, _ := observer.Leading()
		for ; c.Now() < healing+6*time.Second; time.Sleep(50 * time.Millisecond) {
			first := func(at *float64, since time.Duration, happened bool) {
				if happened && *at == never {
					*at = (c.Now() - since).Seconds()
				}
			}
			dead := slices.DeleteFunc(observer.Members(), func(m gossip.Member) bool { return m.Alive })
			term, _ := observer.Leading()
			if seen.elected == never {
				seen.splitVote = term > firstTerm+1
			}
			first(&seen.elected, faultStart, term != firstTerm && observer.Leader() != "")
			first(&seen.removed, faultStart, len(dead) >= len(r.victims()))
			first(&seen.back, healing, seen.removed != never && len(dead) == 0 && areReady(c, r.victims()))
		}
	}, func(o *world.Options) { o.Seed = &seed })
	require.NoError(t, err)
	require.Equal(t, check.Passed, result.Verdict, "%v", result.Checks)
	searches := result.Loads["searches"]
	seen.incomplete, seen.longestSearch = searches.Sent-searches.Served+searches.Partial, searches.Latency.Max/1000
	return seen
}

// replayWithoutSplitVote replays the run until one election is enough. In about one run of thirty, both
// followers become candidates at once. Each such split vote adds up to a second, and their number has
// no bound, so no tolerance could cover them. A cluster that keeps splitting its votes still fails.
func (r recordedRun) replayWithoutSplitVote(t *testing.T, seed uint64) failover {
	const attempts = 5
	for attempt := range uint64(attempts) {
		seen := r.replay(t, seed+1000*attempt)
		if !seen.splitVote || r.number("elected_s") == never {
			return seen
		}
		t.Logf("%s: elected %5.2f after a split vote; the next replay has seed %d", r["run"], seen.elected, seed+1000*(attempt+1))
	}
	t.Fatalf("%s, seed %d: %d replays in a row needed more than one election", r["run"], seed, attempts)
	return failover{}
}

func areReady(c *world.Cluster, names []string) bool {
	return !slices.ContainsFunc(names, func(name string) bool {
		n, err := c.Node(name)
		return err != nil || !n.CaughtUp() || n.Leader() == ""
	})
}

func TestFailuresAsRecorded(t *testing.T) {
	if testing.Short() {
		t.Skip("slow, and TestOpenSearchDetection has the same kinds of faults")
	}
	runs := readRecordedRuns(t, "testdata/failures/runs.csv")
	require.Len(t, runs, 36)
	seeds := testenv.Iterations[uint64](1, 20)
	for seed := range seeds {
		replays := map[string]failover{} // most runs were recorded twice
		for _, run := range testenv.Sample(runs) {
			if run["check_timeout_s"] != "10" { // wlmsim has no such setting
				continue
			}
			if _, done := replays[run.scenario()]; !done {
				replays[run.scenario()] = run.replayWithoutSplitVote(t, seed+1)
			}
			seen := replays[run.scenario()]
			t.Logf("%-23s elected %5s | %5.2f  removed %5s | %5.2f  back %5s | %5.2f  longest search %4s | %4.1f", run["run"],
				run["elected_s"], seen.elected, run["removed_s"], seen.removed, run["back_s"], seen.back, run["longest_search_s"], seen.longestSearch)
			run.compare(t, seen, fmt.Sprintf("%s, seed %d", run["run"], seed+1))
		}
	}
}

func (r recordedRun) compare(t *testing.T, seen failover, name string) {
	assert.Equal(t, r.number("elected_s") == never, seen.elected == never, "%s: whether there is an election", name)
	assert.Equal(t, r.number("removed_s") == never, seen.removed == never, "%s: whether the node is removed", name)
	assert.Equal(t, r.number("back_s") == never, seen.back == never, "%s: whether the node is back", name)
	assert.Equal(t, r.number("incomplete_searches") == 0, seen.incomplete == 0, "%s: whether all searches are complete", name)
	assert.LessOrEqual(t, seen.back, 5.0, name)
	switch r["fault"] {
	case "kill", "term":
		assert.LessOrEqual(t, max(seen.elected, seen.removed, seen.longestSearch), 1.5, name)
	case "delay":
		assert.InDelta(t, r.number("longest_search_s"), seen.longestSearch, 0.5, name)
	case "stop", "partition":
		if seen.elected != never {
			assert.InDelta(t, r.number("elected_s"), seen.elected, 2, name)
		}
		released := r.number("seconds")
		if seen.removed != never {
			tolerance := 2.0
			if r.number("back_s") > 10 { // The machine was so overloaded that publications took seconds longer.
				tolerance = 8
			}
			assert.InDelta(t, r.number("removed_s"), seen.removed, tolerance, name)
			released = seen.removed
		}
		assert.InDelta(t, released, seen.longestSearch, 1, "%s: searches wait until the node is removed or heals", name)
	}
}
