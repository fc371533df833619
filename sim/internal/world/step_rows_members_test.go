package world_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/internal/rarepath"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/result"
)

// changingScenario generates joins, transfers of leadership, clocks, expectations and deletions, beside a delay
// at a named step, faults of nodes and a client that leaves. No two steps start at the same time.
func changingScenario(random *rand.Rand, delayed probe.Step) string {
	pick := func(choices ...string) string { return choices[random.IntN(len(choices))] }
	text := fmt.Sprintf("profile: %q\nseed: %d\n", pick("3.10", "submitted", "reviewed"), random.IntN(1000))
	text += "cluster: {managers: 3, data: 1, coordinators: 2, indices: {logs: {}, more: {}}, failure_detection: " +
		pick("fast", "opensearch") + "}\n"
	text += "groups: {old: {node_limit: 2}, spare: {}}\nrules: {r: {group: old, indices: [more]}}\nsteps:\n"
	steps := 0
	add := func(fromTenth, toTenth int, keys ...string) {
		steps++
		at := 100*(fromTenth+random.IntN(toTenth-fromTenth+1)) + 2*steps
		text += fmt.Sprintf("  - {at: %dms, %s}\n", at, strings.Join(keys, ", "))
	}
	add(1, 1, "delay: "+string(delayed), "node: "+pick("c1", "all"), pick("for: 2s", "for: 5s", "by: 700ms, for: 3s"))
	add(5, 30, pick("crash: c1", "crash: d1", "crash: m2", "pause: m2", "link: [m2, rest], loss: 1"), pick("for: 1s", "for: 4s"))
	add(5, 40, "join: "+pick("d2", "c3", "d1"))
	add(5, 40, "lead: "+pick("m1", "m2", "m2", "any"))
	add(5, 40, "clock: c2", "by: "+pick("1h", "0s"))
	add(5, 40, "put_group: old, node_limit: 3", "via: "+pick("c2", "m1"))
	for _, deletion := range []string{"delete_group: spare", "delete_rule: r", "delete_index: more"} {
		add(5, 40, deletion, "via: "+pick("m1", "c1"))
	}
	for i := range 4 {
		add(3, 25, fmt.Sprintf("search: s%d, index: logs, group: old, via: c1", i), pick("takes: 50ms", "takes: 2s"))
	}
	add(26, 30, "end: s0")
	for range 3 {
		add(3, 45, "expect: permits.c1.old.held == "+pick("0", "1", "2"))
	}
	return text
}

// until returns the number of events before the time of a row.
func (n naiveRows) until(row result.StepRow) int {
	for i := range n.events {
		if n.at(i) >= timeOfRow(row) {
			return i
		}
	}
	return len(n.events)
}

func (n naiveRows) isUp(node string, before int) (up bool) {
	for _, e := range n.events[:before] {
		if e.Node == node && e.Kind == history.NodeStarted {
			up = true
		} else if goesDown(e, node) {
			up = false
		}
	}
	return up
}

func isElection(e history.Event) bool {
	return e.Kind == history.ReplicaEvent && e.Detail == rarepath.Elected
}

func (n naiveRows) lastElected(before int) (node string) {
	for _, e := range n.events[:before] {
		if isElection(e) {
			node = e.Node
		}
	}
	return node
}

func (n naiveRows) requireJoin(t *testing.T, row result.StepRow, node string) {
	begin := slices.Max(n.beside(row, history.NodeStarted))
	require.Equal(t, node, n.events[begin].Node)
	applied := n.first(begin, func(e history.Event) bool {
		return e.Kind == string(probe.ApplierPublished) && e.Node == node && e.Incarnation == n.events[begin].Incarnation
	})
	switch status := row.Results[0][:3]; status {
	case "200":
		require.Less(t, applied, len(n.events), "the node never had a state")
		require.GreaterOrEqual(t, shownWait(row).Seconds()+0.1, (n.at(applied) - n.at(begin)).Seconds())
	case "409":
		hadTheName := func(e history.Event) bool { return e.Kind == history.NodeStarted && e.Node == node }
		require.Less(t, n.first(0, hadTheName), begin)
	default:
		require.Equal(t, "503", status)
		require.Equal(t, len(n.events), applied)
	}
}

func (n naiveRows) requireLead(t *testing.T, row result.StepRow, target string) {
	before := n.until(row)
	leader := n.lastElected(before)
	transfers := slices.DeleteFunc(n.beside(row, history.FaultBegin), func(i int) bool {
		return n.events[i].Fault.Kind != history.LeaderChange
	})
	done := slices.Equal(row.Results, []string{"done"})
	if len(transfers) == 0 {
		require.True(t, !done || leader == target, "%s led, and began no transfer", leader)
		return
	}
	end := n.first(transfers[0], func(e history.Event) bool {
		return e.Kind == history.FaultEnd && e.Fault.Kind == history.LeaderChange
	})
	_, reason, failed := strings.Cut(n.events[end].Detail, ": ")
	if failed {
		require.Len(t, row.Results, 1)
		require.Regexp(t, "^failed: ", row.Results[0])
		require.Equal(t, strings.HasSuffix(reason, "timeout"), row.Results[0] == "failed: timed out", reason)
		return
	}
	require.True(t, done)
	// The old leader has finished once the new one has asked for its vote, which is before the election ends.
	elected := n.first(transfers[0], isElection)
	require.InDelta(t, n.at(end).Seconds(), n.at(elected).Seconds(), 0.05)
	require.Contains(t, []string{"any", n.events[elected].Node}, target)
}

// requireClock checks the row of c2's clock. Only a write of a group makes that node take a timestamp.
func (n naiveRows) requireClock(t *testing.T, row result.StepRow, offset string) {
	stamped := n.first(n.until(row), func(e history.Event) bool { return e.Kind == history.WriteBegin && e.Node == "c2" })
	want := "no effect"
	if offset != "0s" && stamped < len(n.events) {
		want = "done"
	}
	require.Equal(t, []string{want}, row.Results)
}

// requireHeld checks the row of an expectation on the number of c1's permits.
func (n naiveRows) requireHeld(t *testing.T, row result.StepRow, expected string) {
	before := n.until(row)
	held := 0
	for i, e := range n.events[:before] {
		if e.Kind == string(probe.Acquired) && n.next(i, probe.Released) >= before {
			held++
		}
	}
	want := "failed"
	if !n.isUp("c1", before) {
		want = "inconclusive"
	} else if strconv.Itoa(held) == expected {
		want = "passed"
	}
	require.Equal(t, []string{want}, row.Results, "%d permits were held", held)
	require.Equal(t, want != "passed", row.Unmet)
}

// requireGroupDeleted checks that a manager deleted the group's counters if the deletion has succeeded.
func (n naiveRows) requireGroupDeleted(t *testing.T, row result.StepRow, group string) {
	begin, end := n.requireResponse(t, row, history.WriteBegin, history.WriteEnd)
	deleted := n.first(begin, func(e history.Event) bool {
		return e.Kind == string(probe.MapWriteEnd) && e.Node == "m1" && n.Names[e.Group] == group
	})
	if n.events[end].Status == 200 {
		require.Less(t, deleted, len(n.events))
	}
}

func TestRowsOfMembersAndDeletionsAgreeWithTheHistory(t *testing.T) {
	testenv.Slow(t)
	steps := probe.Steps()
	seeds := testenv.Iterations(2, 40) * len(steps)
	if testing.Short() {
		seeds = 4
	}
	var seen []string
	for seed := range seeds {
		t.Run(strconv.Itoa(seed), func(t *testing.T) {
			text := changingScenario(rand.New(rand.NewPCG(uint64(seed), 0)), steps[seed%len(steps)])
			n := readNaively(run(t, text, func(o *world.Options) { o.Keep = 1 << 20 }))
			var row result.StepRow
			defer func() { t.Logf("last row: %s %q, of\n%s", row.Action, row.Results, text) }()
			for _, row = range n.StepRows {
				n.requireRow(t, row)
				seen = append(seen, strings.Fields(row.Action)[0]+" "+strings.Join(row.Results, "; "))
			}
		})
	}
	if seeds > 50 {
		all := strings.Join(seen, "\n")
		for _, fact := range []string{
			"join 200", "join 409", "lead done", "lead failed", "clock done", "clock no effect", "expect passed",
			"expect failed", "expect inconclusive", "delete_group 200", "delete_rule 200", "delete_index 200",
		} {
			require.True(t, strings.Contains(all, fact), "no scenario had %q", fact)
		}
	}
}
