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
	"github.com/wlmsim/wlmsim/wlm"
)

// steppedScenario generates twelve search steps, some of them repeated, beside a new group, a lag and a fault.
func steppedScenario(random *rand.Rand) string {
	pick := func(choices ...string) string { return choices[random.IntN(len(choices))] }
	profile := pick("3.10", "3.10", "submitted", "reviewed")
	limits := pick("node_limit: 1", "node_limit: 2")
	if profile == "3.10" {
		limits = pick(limits, "shared_limit: 2", "node_limit: 1, shared_limit: 1")
	}
	text := fmt.Sprintf("profile: %q\nseed: %d\n", profile, random.IntN(1000))
	text += fmt.Sprintf("cluster: {managers: 1, data: 1, coordinators: 2, latency: %s, failure_detection: %s}\n",
		pick("1ms..5ms", "20ms"), pick("fast", "opensearch"))
	text += fmt.Sprintf("groups: {old: {%s, attribute: %s}}\nsteps:\n", limits, pick("group", "username"))
	add := func(latest int, format string, args ...any) {
		text += fmt.Sprintf("  - {at: %dms, %s}\n", 100+random.IntN(latest), fmt.Sprintf(format, args...))
	}
	add(1, "delay: applier.published, node: %s, %s", pick("c1", "c1", "c2", "d1"), pick("for: 1500ms", "by: 400ms"))
	add(1, "put_group: new, node_limit: 1, via: m1")
	add(2000, "put_group: old, node_limit: 3, via: m1")
	add(2000, "%s, for: 500ms", pick("crash: c1", "crash: c2", "pause: d1", "fail: counts, node: c1"))
	for i := range 12 {
		add(2000, "search: s%d, group: %s, user: %s, via: %s, takes: %s%s", i, pick("old", "old", "new"), pick("a", "b"),
			pick("c1", "c1", "c2"), pick("50ms", "700ms", "2s"), pick("", "", ", every: 300ms, times: 4"))
	}
	return text
}

// naiveRows reads a stored history. It keeps no state, and answers each question by another scan.
type naiveRows struct {
	*result.Result
	events []history.Event
}

func readNaively(r *result.Result) naiveRows {
	n := naiveRows{Result: r}
	for _, e := range r.History.Events() {
		crashedBefore := slices.ContainsFunc(n.events, func(crash history.Event) bool {
			return crash.Kind == history.NodeCrashed && crash.Node == e.Node && crash.Incarnation == e.Incarnation
		})
		if !crashedBefore {
			n.events = append(n.events, e)
		}
	}
	return n
}

func (n naiveRows) timeOf(i int) string {
	return fmt.Sprintf("%.6f", (n.events[i].At - time.Duration(n.Timeline.Origin*1e9+.5)).Seconds())
}

// next returns the index of the next event of a kind that has the same node and search as event i. It
// searchesAtSteps at a crash of that node, unless it looks for a client's event.
func (n naiveRows) next(i int, kind probe.Step) int {
	for k := i + 1; k < len(n.events); k++ {
		e := n.events[k]
		crashed := e.Kind == history.NodeCrashed && kind != history.RequestAnswered
		if e.Node == n.events[i].Node && (crashed || e.Kind == string(kind) && e.Search == n.events[i].Search) {
			return k
		}
	}
	return len(n.events)
}

// holders names the steps that had a permit of a node's bucket at any time between two events.
func (n naiveRows) holders(node string, bucket uint64, acquired, released probe.Step, from, to int) string {
	var names []string
	for i, e := range n.events[:to] {
		if e.Kind == string(acquired) && e.Node == node && e.Bucket == bucket && n.next(i, released) > from {
			names = append(names, "search "+strconv.Quote(strings.Split(e.Search, "#")[0]))
		}
	}
	slices.Sort(names)
	names = slices.Compact(names)
	return strings.Join(names[:min(len(names), 3)], ", ") + " held"
}

// nobodyHeld is what [naiveRows.holders] returns for an empty bucket. No row has this text.
const nobodyHeld = " held"

// otherAttempts counts the searches that were acquiring a permit of the same bucket when the attempt that
// began in event i was decided. With the switch acquire=rollback, each of them counts against the limit
// before it has a permit, so a delay at wlm.acquire_look fills a bucket that has no holder.
func (n naiveRows) otherAttempts(i, decided int) (count int) {
	own := n.events[i]
	for k, e := range n.events[:decided] {
		if k == i || e.Kind != own.Kind || e.Node != own.Node || e.Bucket != own.Bucket {
			continue
		}
		if min(n.next(k, probe.Acquired), n.next(k, probe.SharedAsk), n.next(k, probe.Rejected)) > decided {
			count++
		}
	}
	return count
}

// factsOf returns what a row must say of the search that was sent in event i, and its permit's number.
func (n naiveRows) factsOf(i int) (facts []string, held int) {
	end := n.next(i, history.RequestAnswered)
	status := strconv.Itoa(n.events[end].Status)
	if status == "0" {
		status = "no response"
	}
	cause, asked, granted := "node limit", 0, 0
	var holders []string
	for k := i; k < end; k++ {
		e := n.events[k]
		if e.Search != n.events[i].Search {
			continue
		}
		switch probe.Step(e.Kind) {
		case probe.AcquireBegin:
			// A delay can come between the attempt's start and its decision.
			decided := min(n.next(k, probe.AcquireRollback), n.next(k, probe.SharedAsk), n.next(k, probe.Rejected))
			local := n.holders(e.Node, e.Bucket, probe.Acquired, probe.Released, decided, decided)
			if local != nobodyHeld || n.otherAttempts(k, decided) < e.Limit {
				holders = append(holders, local)
			}
		case probe.Acquired:
			facts, held = append(facts, fmt.Sprintf("of %d in group %q", e.Limit, n.Names[e.Group])), e.Held
		case probe.SharedAsk:
			asked = k
		case probe.SharedGrant:
			granted = e.Held
		case probe.SharedAnswered:
			cause = "owner unavailable"
			if e.Detail == wlm.SharedGranted {
				held = granted
				facts = append(facts, "; shared permit", fmt.Sprintf("of %d in group %q", e.Limit, n.Names[e.Group]))
			} else if e.Detail == wlm.SharedFull {
				cause = "shared limit"
				holders = append(holders, n.holders("d1", e.Bucket, probe.SharedGrant, probe.SharedReturn, asked, k))
			}
		case probe.Rejected:
			facts = append(facts, holders...)
		case probe.Counted:
			if e.Detail == "" {
				facts = append(facts, "not counted")
			} else if e.Detail != e.Group {
				facts = append(facts, "counted in total_throttled of "+e.Detail)
			}
		}
	}
	if status == "429" {
		status += " " + cause
	}
	return append([]string{status}, facts...), held
}

// lags returns the start and the end of each registration lag in which its node has begun a search.
func (n naiveRows) lags() (starts, ends []string) {
	for i, e := range n.events {
		if e.Kind != string(probe.ApplierPublished) {
			continue
		}
		end := n.next(i, probe.ApplierNotified)
		begins := func(s history.Event) bool { return s.Node == e.Node && s.Kind == string(probe.CoordinatorRead) }
		if slices.ContainsFunc(n.events[i:end], begins) {
			starts, ends = append(starts, n.timeOf(i)), append(ends, n.timeOf(end))
		}
	}
	return starts, ends
}

var (
	rowFact = regexp.MustCompile(`^(429 \w+ \w+|\d{3}|no response)|; shared permit|of \d+ in group "\w+"|` +
		`search "s\d+"(, search "s\d+")* held|not counted|counted in total_throttled of \w+`)
	rowAside        = regexp.MustCompile(`^\d+× | \(already ended\)| and \d+ more`)
	rowCount        = regexp.MustCompile(`^(\d+)× | ×(\d+)$`)
	rowPermitNumber = regexp.MustCompile(`permit (\d+) of`)
)

// wordsOf returns the words of a row's action, without the quotes around names.
func wordsOf(row result.StepRow) []string {
	return strings.Fields(strings.ReplaceAll(row.Action, `"`, ""))
}

func countIn(text string) int {
	match := rowCount.FindStringSubmatch(text)
	if match == nil {
		return 1
	}
	count, _ := strconv.Atoi(match[1] + match[2])
	return count
}

func (n naiveRows) requireSearch(t *testing.T, id string, row result.StepRow) {
	want, got := map[string]int{}, map[string]int{}
	var times, permitNumbers []string
	for i, e := range n.events {
		if e.Kind == history.RequestSent && strings.Split(e.Search, "#")[0] == id {
			facts, held := n.factsOf(i)
			want[strings.Join(facts, "|")]++
			times = append(times, n.timeOf(i))
			permitNumbers = append(permitNumbers, strconv.Itoa(held))
		}
	}
	for _, text := range row.Results {
		got[strings.Join(rowFact.FindAllString(rowAside.ReplaceAllString(text, ""), -1), "|")] += countIn(text)
		if match := rowPermitNumber.FindStringSubmatch(text); match != nil {
			require.Contains(t, permitNumbers, match[1], text)
		}
	}
	require.Equal(t, want, got, "%s: %q", row.Action, row.Results)
	require.Equal(t, times[0], fmt.Sprintf("%.6f", *row.At), row.Action)
	require.Len(t, times, countIn(row.Action), row.Action)
}

func TestRowNamesNoHolderIfAttemptsHaveFilledTheBucket(t *testing.T) {
	n := readNaively(run(t, `profile: submitted
groups: {g: {node_limit: 1}}
steps:
  - {at: 1s, delay: wlm.acquire_look, node: m1, by: 1s, for: 5s}
  - {at: 2s, search: s0, group: g, via: m1}
  - {at: 2500ms, search: s1, group: g, via: m1}`, func(o *world.Options) { o.Keep = 1 << 20 }))
	require.Equal(t, []string{"429 node limit after 1s"}, n.StepRows[1].Results)
	n.requireSearch(t, "s0", n.StepRows[1])
}

func TestStepRowsAgreeWithANaiveReadingOfTheHistory(t *testing.T) {
	testenv.Slow(t)
	seeds := 150
	if testing.Short() {
		seeds = 4
	}
	var seen []string
	for seed := range seeds {
		t.Run(strconv.Itoa(seed), func(t *testing.T) {
			text := steppedScenario(rand.New(rand.NewPCG(uint64(seed), 0)))
			t.Log(text)
			n := readNaively(run(t, text, func(o *world.Options) { o.Keep = 1 << 20 }))
			starts, ends := n.lags()
			steps, lags := 0, 0
			for _, row := range n.StepRows {
				switch at := fmt.Sprintf("%.6f", *row.At); row.Lag {
				case 1:
					lags += countIn(row.Action)
					require.Contains(t, starts, at)
				case -1:
					require.Contains(t, ends, at)
				default:
					steps++
				}
				if words := wordsOf(row); words[0] == "search" {
					n.requireSearch(t, words[1], row)
				}
				seen = append(seen, row.Results...)
			}
			require.Equal(t, strings.Count(text, "{at:"), steps)
			require.Len(t, starts, lags)
		})
	}
	if seeds > 100 {
		all := strings.Join(seen, "\n")
		for _, fact := range []string{"shared limit", "not counted", "total_throttled of", "but admitted", "no response", "(already ended)"} {
			require.True(t, strings.Contains(all, fact), "no scenario had %q", fact)
		}
	}
}
