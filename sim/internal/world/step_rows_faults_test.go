package world_test

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/result"
)

// faultyScenario generates steps of many kinds beside a delay at a named step. No two steps start at the
// same time, so a row's time finds its events.
func faultyScenario(random *rand.Rand, delayed probe.Step) string {
	pick := func(choices ...string) string { return choices[random.IntN(len(choices))] }
	profile, limit := pick("3.10", "3.10", "submitted", "reviewed"), "node_limit"
	if strings.Contains(string(delayed), "shared") {
		profile, limit = "3.10", "shared_limit"
	}
	text := fmt.Sprintf("profile: %q\nseed: %d\ngroups: {old: {%s: 1}}\n", profile, random.IntN(1000), limit)
	text += "cluster: {managers: 1, data: 1, coordinators: 1, failure_detection: " + pick("fast", "opensearch") + "}\nsteps:\n"
	steps := 0
	add := func(fromTenth, toTenth int, keys ...string) {
		steps++
		at := 100*(fromTenth+random.IntN(toTenth-fromTenth+1)) + 2*steps
		text += fmt.Sprintf("  - {at: %dms, %s}\n", at, strings.Join(keys, ", "))
	}
	add(1, 1, "delay: "+string(delayed), "node: "+pick("c1", "all", "all"),
		pick("for: 2s", "for: 5s", "for: 2m", "id: endless", "by: 700ms, for: 3s"))
	if other := pick("applier.published", "wlm.map_write_begin", "wlm.map_write_end"); other != string(delayed) {
		add(1, 1, "delay: "+other, "node: c1", pick("for: 1s", "for: 3s"))
	}
	add(2, 2, "put_group: new, node_limit: 1, via: m1")
	add(10, 30, pick("crash: c1", "crash: c1", "crash: d1", "leave: c1"), pick("for: 1ms", "for: 1s"))
	add(5, 20, pick("pause: c1", "pause: d1", "link: [d1, rest], loss: 1", "fail: counts, node: c1"), "id: f, for: 1s")
	add(21, 25, "end: f")
	add(1, 40, pick("create_index: more", "put_rule: r, group: old, indices: [more]", "put_group: old, node_limit: 2",
		"put_settings: {search.default_search_timeout: 1m}", "open_pit: p, keep_alive: 1m"), "via: "+pick("m1", "c1"))
	add(0, 60, "get_groups: listed")
	add(5, 40, "get_stats: old")
	add(5, 60, "get_stats: new")
	for i := range 8 {
		add(3, 25, fmt.Sprintf("search: s%d", i), "group: "+pick("old", "new"),
			pick("takes: 50ms", "takes: 2s", "takes: 2s, scroll: 1m"))
	}
	add(26, 30, "end: s0")
	add(26, 30, "end: s1")
	return text
}

func (n naiveRows) at(i int) time.Duration {
	return n.events[i].At - time.Duration(n.Timeline.Origin*1e9+.5)
}

func (n naiveRows) shownTime(i int) string { return n.at(i).Round(time.Millisecond).String() }

// first returns the index of the first matching event from an index on, or the number of events.
func (n naiveRows) first(from int, matches func(history.Event) bool) int {
	if i := slices.IndexFunc(n.events[from:], matches); i >= 0 {
		return from + i
	}
	return len(n.events)
}

func timeOfRow(row result.StepRow) time.Duration { return time.Duration(*row.At*1e9 + .5) }

// beside returns the events of a kind that have the time of a row.
func (n naiveRows) beside(row result.StepRow, kind string) (all []int) {
	for i, e := range n.events {
		if e.Kind == kind && n.at(i) == timeOfRow(row) {
			all = append(all, i)
		}
	}
	return all
}

func goesDown(e history.Event, node string) bool {
	return e.Node == node && (e.Kind == history.NodeCrashed || e.Kind == history.NodeStopped)
}

func (n naiveRows) requireFault(t *testing.T, row result.StepRow) {
	isHold := strings.HasPrefix(row.Action, "delay") && !strings.Contains(row.Action, " by ")
	var ends []int
	for _, i := range n.beside(row, history.FaultBegin) {
		fault := n.events[i].Fault
		ends = append(ends, n.first(i, func(e history.Event) bool {
			return (e.Kind == history.FaultEnd && e.Fault == fault) || (isHold && goesDown(e, string(fault.Nodes)))
		}))
	}
	if ends == nil {
		require.Equal(t, []string{"no effect"}, row.Results)
		return
	}
	last := slices.Max(ends)
	if until, _, _ := strings.Cut(row.Results[0], ";"); until == "until the end" {
		require.Equal(t, history.FaultEnd, n.events[last].Kind)
		isResponse := func(e history.Event) bool { return e.Kind == history.RequestAnswered || e.Kind == history.WriteEnd }
		require.Equal(t, len(n.events), n.first(last, isResponse), "a request outlasted the fault")
	} else {
		require.Equal(t, "until "+n.shownTime(last), until)
	}
	for _, i := range ends {
		if isHold && n.at(i) < n.at(last) {
			require.Contains(t, row.Results[0], "on "+n.events[i].Node+" at "+n.shownTime(i))
		}
	}
}

// countersCreated returns the index of the event in which the node of event i created a group's counters.
func (n naiveRows) countersCreated(i int, group string) int {
	node := n.events[i].Node
	started := i
	for n.events[started].Kind != history.NodeStarted || n.events[started].Node != node {
		started--
	}
	return n.first(started, func(e history.Event) bool {
		return e.Kind == string(probe.MapWriteEnd) && e.Node == node && n.Names[e.Group] == group
	})
}

// versionWith returns the first version of the state that had a group, as the manager has applied it.
func (n naiveRows) versionWith(group string) (version uint64) {
	for _, e := range n.events {
		if e.Node == "m1" && e.Kind == string(probe.ApplierPublished) {
			version = e.Version
		} else if e.Node == "m1" && e.Kind == string(probe.MapWriteBegin) && n.Names[e.Group] == group {
			return version
		}
	}
	return version + 1
}

func (n naiveRows) requireLag(t *testing.T, row result.StepRow) {
	elsewhere := func(i int) bool { return n.events[i].Node != "c1" }
	begin := slices.Max(slices.DeleteFunc(n.beside(row, string(probe.ApplierPublished)), elsewhere))
	end := n.next(begin, probe.ApplierNotified)
	met := n.first(begin, func(e history.Event) bool {
		return e.Kind == string(probe.CoordinatorRead) || e.Kind == string(probe.Counted)
	})
	require.Less(t, met, end)
	for _, group := range []string{"old", "new"} {
		switch created := n.countersCreated(begin, group); {
		case created < met, n.events[begin].Version < n.versionWith(group), countIn(row.Action) > 1:
			require.NotContains(t, row.Results[0], group)
		case created < end && n.at(created) < n.at(end):
			require.Regexp(t, group+"[^;]* no stats counters until "+n.shownTime(created), row.Results[0])
		default:
			require.Regexp(t, group+"[^;]* no stats counters yet", row.Results[0])
		}
	}
}

var (
	rowWait      = regexp.MustCompile(`^[^;]* after ([^; ]+)`)
	rowThrottled = regexp.MustCompile(`total_throttled (\d+)`)
)

// shownWait returns the response time in a row. It is 0 if there is no valid one, which callers then report.
func shownWait(row result.StepRow) (shown time.Duration) {
	if match := rowWait.FindStringSubmatch(row.Results[0]); match != nil {
		shown, _ = time.ParseDuration(match[1])
	}
	return shown
}

// requireResponse checks a row's status and response time, and returns the events of the request's two ends.
func (n naiveRows) requireResponse(t *testing.T, row result.StepRow, sent, answered string) (begin, end int) {
	begin = n.beside(row, sent)[0]
	request := n.events[begin]
	end = n.first(begin, func(e history.Event) bool {
		return e.Kind == answered && e.Search == request.Search && (e.Search != "" || e.Detail == request.Detail)
	})
	status := strconv.Itoa(n.events[end].Status)
	if status == "0" {
		status = "no response"
	}
	require.Regexp(t, "^"+status, row.Results[0])
	until := n.at(end)
	for _, other := range n.StepRows {
		if other.Action == fmt.Sprintf("end %q", request.Search) {
			until = min(until, timeOfRow(other))
		}
	}
	require.InDelta(t, (until - n.at(begin)).Seconds(), shownWait(row).Seconds(), 0.1)
	return begin, end
}

// throttledBefore counts the 429s that c1 has counted for a group since its start.
func (n naiveRows) throttledBefore(end int, group string) (count int) {
	for _, e := range n.events[:end] {
		if goesDown(e, "c1") {
			count = 0
		} else if e.Kind == string(probe.Counted) && n.Names[e.Detail] == group {
			count++
		}
	}
	return count
}

func (n naiveRows) requireStats(t *testing.T, text, group string, begin, end int) {
	created := n.countersCreated(begin, group)
	match := rowThrottled.FindStringSubmatch(text)
	switch {
	case strings.Contains(text, "unreadable"):
		require.NotEqual(t, "reviewed", n.Profile)
	case match == nil:
		require.Contains(t, text, "has no counters")
		require.Greater(t, created, begin)
	default:
		shown, _ := strconv.Atoi(match[1]) // It has only digits.
		require.Less(t, created, end)
		require.GreaterOrEqual(t, shown, n.throttledBefore(begin, group))
		require.LessOrEqual(t, shown, n.throttledBefore(end, group))
	}
}

// requireGroups checks that a list has the new group if m1 had applied it before, and not if it was sent later.
func (n naiveRows) requireGroups(t *testing.T, text string, begin, end int) {
	put := n.first(0, func(e history.Event) bool { return e.Detail == "put_group new" })
	if end < put {
		require.Contains(t, text, "groups found: old")
	} else if n.countersCreated(put, "new") < begin {
		require.Contains(t, text, "groups found: new, old")
	}
}

func (n naiveRows) requireEnd(t *testing.T, row result.StepRow, id string) {
	kindsOfF := []history.FaultKind{history.NodePaused, history.LinkLoss, history.CountsFault}
	ended := n.first(0, func(e history.Event) bool {
		if id == "f" {
			return e.Kind == history.FaultEnd && slices.Contains(kindsOfF, e.Fault.Kind)
		}
		return e.Kind == history.RequestAnswered && e.Search == id
	})
	want := "no effect"
	if ended < len(n.events) && n.at(ended) >= timeOfRow(row) {
		want = "done"
	}
	require.Equal(t, []string{want}, row.Results)
}

func (n naiveRows) requireRow(t *testing.T, row result.StepRow) {
	switch words := wordsOf(row); words[0] {
	case "registration":
		n.requireLag(t, row)
	case "c1":
		ends := n.beside(row, string(probe.ApplierNotified))
		if words[1] == "went" {
			ends = slices.Concat(n.beside(row, history.NodeCrashed), n.beside(row, history.NodeStopped))
		}
		require.True(t, slices.ContainsFunc(ends, func(i int) bool { return n.events[i].Node == "c1" }))
	case "delay", "crash", "leave", "pause", "link", "fail":
		n.requireFault(t, row)
	case "end":
		n.requireEnd(t, row, words[1])
	case "join":
		n.requireJoin(t, row, words[1])
	case "lead":
		n.requireLead(t, row, words[1])
	case "clock":
		n.requireClock(t, row, words[len(words)-1])
	case "expect":
		n.requireHeld(t, row, words[len(words)-1])
	case "delete_group":
		n.requireGroupDeleted(t, row, words[1])
	case "search":
		n.requireResponse(t, row, history.RequestSent, history.RequestAnswered)
		n.requireSearch(t, words[1], row)
	default:
		begin, end := n.requireResponse(t, row, history.WriteBegin, history.WriteEnd)
		if ok := n.events[end].Status == 200; ok && words[0] == "get_stats" {
			n.requireStats(t, row.Results[0], words[1], begin, end)
		} else if ok && words[0] == "get_groups" {
			n.requireGroups(t, row.Results[0], begin, end)
		}
	}
}

func TestEveryKindOfRowAgreesWithTheHistoryUnderFaults(t *testing.T) {
	testenv.Slow(t)
	steps := probe.Steps()
	seeds := testenv.Iterations(4, 40) * len(steps)
	if testing.Short() {
		seeds = 7
	}
	var seen []string
	for seed := range seeds {
		t.Run(strconv.Itoa(seed), func(t *testing.T) {
			text := faultyScenario(rand.New(rand.NewPCG(uint64(seed), 0)), steps[seed%len(steps)])
			n := readNaively(run(t, text, func(o *world.Options) { o.Keep = 1 << 20 }))
			var row result.StepRow
			defer func() { t.Logf("last row: %s %q, of\n%s", row.Action, row.Results, text) }()
			for _, row = range n.StepRows {
				n.requireRow(t, row)
				seen = append(seen, row.Results...)
			}
		})
	}
	if seeds > 100 {
		all := strings.Join(seen, "\n")
		for _, fact := range []string{"went down", "ended early", "lifted", "counters until", "throttled 0", "gave up"} {
			require.True(t, strings.Contains(all, fact), "no scenario had %q", fact)
		}
	}
}
