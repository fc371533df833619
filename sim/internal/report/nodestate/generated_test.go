package nodestate_test

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/report/narration"
	"github.com/wlmsim/wlmsim/sim/internal/report/nodestate"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/node"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

// TestTrackerAgreesWithTheNodes runs generated scenarios, and reads every node at random instants. It then replays
// each history through a tracker, which must have the same values at those instants.
func TestTrackerAgreesWithTheNodes(t *testing.T) {
	count := testenv.Iterations(18, 600)
	if testing.Short() {
		count = 3
	}
	reached, caught := map[string]bool{}, map[string]bool{}
	// Some seeds need further scenarios to reach every case and to catch every mistake.
	needsMore := func(i int) bool { return !testing.Short() && i < 10*count && (hasFalse(reached) || hasFalse(caught)) }
	for i := 0; i < count || needsMore(i); i++ {
		seed := testenv.Seed(t)
		random := rand.New(rand.NewPCG(seed, 0))
		profile := wlm.ProfileNames()[i%len(wlm.ProfileNames())]
		text := generateScenario(random, profile)
		run := runAndRead(t, text, seed, random)

		require.Empty(t, run.firstDifference(nil), "seed %d of:\n%s", seed, text)
		run.requireThrottledSearchesGot429(t, text)
		run.noteCases(reached)
		for name, m := range plantedMistakes() {
			caught[name] = caught[name] || run.firstDifference(m) != ""
		}
	}

	if testing.Short() {
		return
	}
	for _, name := range append(slices.Clone(wlm.ProfileNames()), rareCases...) {
		require.True(t, reached[name], "no scenario has reached this case: %s", name)
	}
	for name := range plantedMistakes() {
		require.True(t, caught[name], "the comparison has missed a tracker that %s", name)
	}
}

func hasFalse(flags map[string]bool) bool {
	return slices.Contains(slices.Collect(maps.Values(flags)), false)
}

// generateScenario returns a scenario whose steps start in its first eight seconds.
func generateScenario(random *rand.Rand, profile string) string {
	pick := func(choices ...string) string { return choices[random.IntN(len(choices))] }
	millis := func(least, most int) string { return fmt.Sprint(least+random.IntN(most-least), "ms") }
	limits := func(others ...string) string {
		if profile == wlm.Profile310 {
			others = append(others, "shared_limit: 1", "node_limit: 1, shared_limit: 2")
		}
		return pick(append(others, "node_limit: 1", "node_limit: 2")...)
	}
	node := func() string { return pick("m1", "d1", "d2") }

	var steps []string
	add := func(from, until int, format string, args ...any) {
		steps = append(steps, "{at: "+millis(from, until)+", "+fmt.Sprintf(format, args...)+"}")
	}
	for i := range 14 {
		add(100, 6000, "search: s%d, group: %s, user: %s, via: %s, takes: %s%s", i, pick("a", "a", "b", "watched"), pick("al", "bo"),
			pick("d1", "d1", node()), millis(50, 2000), pick("", ", index: logs, lookups: [users]", ", every: 300ms, times: 4", ", every: 300ms, times: 4"))
	}
	add(1000, 6000, "put_group: a, %s", limits("node_limit: 3"))
	add(1000, 3000, "delete_group: b")
	add(3000, 5000, "put_group: b, %s", limits())
	add(1000, 4000, "delay: %s, node: d1, for: %s", pick("applier.published", "applier.published", "applier.received", "wlm.map_write_begin"), millis(1000, 3000))
	add(500, 5000, "fail: counts, node: d1, for: 700ms")
	add(2000, 7000, "%s: %s, for: %s", pick("crash", "leave"), pick("d1", "d2"), millis(500, 2000))
	if random.IntN(2) == 0 {
		add(1000, 6000, "link: [[%s], rest], loss: 1, for: %s", pick("d1", "d2"), millis(300, 2500))
	}

	return fmt.Sprintf(`profile: %s
cluster: {managers: 1, data: 2, failure_detection: %s, indices: {logs: {}, users: {takes: 300ms}}}
groups: {a: {%s, by: %s}, b: {%s}, watched: {%s, resiliency_mode: monitor}}
steps:
  - %s
`, profile, pick("fast", "opensearch"), limits(), pick("group", "username"), limits(), limits(), strings.Join(steps, "\n  - "))
}

// reading has what the nodes had at one instant, by a key such as "d1 g counters". A value that is zero has no entry.
type reading struct {
	at     time.Duration
	values map[string]string
	// unreadable has the nodes whose map of counters was being changed, which a known bug makes unreadable.
	unreadable []string
}

func (r *reading) set(node, group, what string, value any) {
	if text := fmt.Sprint(value); text != "0" && text != "[]" && text != "false" {
		r.values[node+" "+group+" "+what] = text
	}
}

func (r *reading) setLimits(node, group string, nodeLimit, sharedLimit int, by cluster.Attribute) {
	if nodeLimit+sharedLimit > 0 {
		r.set(node, group, "limits", fmt.Sprint(nodeLimit, "+", sharedLimit, " by ", by))
	}
}

// readNode adds a node's own values. Its groups have IDs.
func (r *reading) readNode(n *node.Node) {
	r.set(n.Name(), "", "is running", true)
	r.set(n.Name(), "", "version", n.State().Version())
	for _, g := range n.State().Groups() {
		if nodeLimit, sharedLimit := g.Throttling.Limits(); nodeLimit+sharedLimit > 0 {
			r.setLimits(n.Name(), g.ID, nodeLimit, sharedLimit, g.Throttling.Dimension())
		}
	}

	stats, err := n.Throttle().Stats(nil)
	if err != nil {
		r.unreadable = append(r.unreadable, n.Name())
	}
	for _, g := range stats {
		r.set(n.Name(), g.ID, "counters", true)
		r.set(n.Name(), g.ID, "throttled", g.Throttled)
	}

	for _, g := range n.Throttle().Permits() {
		r.set(n.Name(), g.Group, "buckets", g.Buckets)
		r.set(n.Name(), g.Group, "permits", g.Held)
	}
	grantees := map[string][]string{}
	for _, request := range n.Throttle().Granted() {
		group, _, _ := strings.Cut(request.Bucket, ":")
		grantees[group] = append(grantees[group], request.Search)
	}
	for group, searches := range grantees {
		r.set(n.Name(), group, "granted", slices.Sorted(slices.Values(searches)))
	}
}

// readTracker is like readNode for a tracker, whose groups have names.
func (r *reading) readTracker(nodes *nodestate.Tracker, name string, groupNames map[string]string) {
	p := nodes.Process(name)
	r.set(name, "", "is running", !p.Down)
	r.set(name, "", "version", p.Version)
	for id, group := range groupNames {
		limit, known := nodes.Limit(p, group)
		r.set(name, id, "has an unknown limit", p.Published && !known)
		r.setLimits(name, id, limit.NodeLimit, limit.SharedLimit, limit.By)
		if !slices.Contains(r.unreadable, name) {
			r.set(name, id, "counters", p.Counters(group).Exist)
			r.set(name, id, "throttled", p.Counters(group).Throttled)
		}

		var buckets, permits int
		var grantees []string
		all, _, _ := nodes.Buckets(p, group)
		for b := range all {
			if b.Process != nil {
				buckets, permits = buckets+1, permits+len(b.Permits)
				continue
			}
			for _, permit := range b.Permits {
				if permit.CountedBy == p {
					grantees = append(grantees, permit.Search)
				}
			}
		}
		r.set(name, id, "buckets", buckets)
		r.set(name, id, "permits", permits)
		r.set(name, id, "granted", slices.Sorted(slices.Values(grantees)))
	}
}

// observedRun is a finished run, with the readings of its nodes.
type observedRun struct {
	result     *result.Result
	events     []history.Event // with the names of groups, and on the clock of the file
	nodes      []string
	groupNames map[string]string
	readings   []reading
}

func runAndRead(t *testing.T, text string, seed uint64, random *rand.Rand) *observedRun {
	file, err := scenario.Parse("generated.yaml", []byte(text))
	require.NoError(t, err, text)
	run := &observedRun{}

	// The reader only looks, whereas a step that reads the stats could reorder the searches. It wakes at a random
	// nanosecond, when all goroutines of the nodes are blocked.
	read := func(c *world.Cluster) {
		for c.Now() < 10*time.Second {
			time.Sleep(time.Duration(1 + random.Int64N(int64(100*time.Millisecond))))
			r := reading{at: c.Now(), values: map[string]string{}}
			for _, name := range c.Nodes() {
				if n, err := c.Node(name); err == nil {
					r.readNode(n)
				}
			}
			run.readings = append(run.readings, r)
		}
		run.nodes, run.groupNames = c.Nodes(), c.GroupNames()
	}
	run.result, err = world.Drive(file, world.Options{Seed: &seed, Keep: history.DefaultEvents}, read)
	require.NoError(t, err, text)

	run.groupNames[cluster.DefaultGroupID] = cluster.DefaultGroupID
	run.events = run.result.History.Events()
	for i := range run.events {
		e := &run.events[i]
		e.At -= time.Duration(run.result.Timeline.Origin*1e9 + 0.5)
		e.Group = cmp.Or(run.groupNames[e.Group], e.Group)
		if e.Kind == string(probe.Counted) {
			e.Detail = cmp.Or(run.groupNames[e.Detail], e.Detail)
		}
	}
	return run
}

// mistake changes an event in the way that a faulty tracker would misread it.
type mistake func(e *history.Event, nodes *nodestate.Tracker)

func plantedMistakes() map[string]mistake {
	ignoring := func(kind string) mistake {
		return func(e *history.Event, _ *nodestate.Tracker) {
			if e.Kind == kind {
				e.Kind = "ignored"
			}
		}
	}
	return map[string]mistake{
		"ignores that a node has left":      ignoring(history.NodeStopped),
		"ignores that a node has crashed":   ignoring(history.NodeCrashed),
		"never frees a shared permit":       ignoring(string(probe.SharedReturn)),
		"never frees a local permit":        ignoring(string(probe.Released)),
		"believes the steps of a dead node": func(e *history.Event, _ *nodestate.Tracker) { e.Incarnation = 0 },
		"keeps deleted counters": func(e *history.Event, nodes *nodestate.Tracker) {
			if e.Kind == string(probe.MapWriteEnd) && nodes.Process(e.Node).Counters(e.Group).Exist {
				e.Kind = "ignored"
			}
		},
		"counts every 429 on its own group": func(e *history.Event, _ *nodestate.Tracker) {
			if e.Kind == string(probe.Counted) {
				e.Detail = e.Group
			}
		},
		"takes a received state for a published one": func(e *history.Event, _ *nodestate.Tracker) {
			if e.Kind == string(probe.ApplierReceived) {
				e.Kind = string(probe.ApplierPublished)
			}
		},
		"ignores nested searches": func(e *history.Event, _ *nodestate.Tracker) {
			if strings.Contains(e.Search, "/") {
				e.Kind = "ignored"
			}
		},
	}
}

// firstDifference replays the history through a tracker, and describes the first value in which that differs from a
// node. It returns "" if there is none. planted may be nil.
func (run *observedRun) firstDifference(planted mistake) string {
	nodes := nodestate.New(nodestate.LimitsOfRun(run.result))
	events := run.events
	for _, want := range run.readings {
		for ; len(events) > 0 && events[0].At <= want.at; events = events[1:] {
			e := events[0]
			if planted != nil {
				planted(&e, nodes)
			}
			nodes.Observe(&e)
		}
		got := reading{values: map[string]string{}, unreadable: want.unreadable}
		for _, name := range run.nodes {
			got.readTracker(nodes, name, run.groupNames)
		}
		if !maps.Equal(got.values, want.values) {
			return fmt.Sprintf("at %v, with the groups %v\n  the nodes have %v\nthe tracker has %v", want.at, run.groupNames, want.values, got.values)
		}
	}
	return ""
}

// requireThrottledSearchesGot429 checks what the narrator concludes from a rejection against what the client saw.
func (run *observedRun) requireThrottledSearchesGot429(t *testing.T, text string) {
	narrator := narration.New(history.ListOf(run.events))
	for i, e := range run.events {
		a := narrator.Admission(i)
		if e.Kind == history.RequestAnswered && a != nil && e.Status != 0 && a.Throttled() {
			require.Equal(t, 429, e.Status, "%v in:\n%s", e, text)
		}
		if e.Kind == history.RequestAnswered && a != nil && e.Status == 200 {
			require.True(t, a.Admitted, "%v in:\n%s", e, text)
		}
	}
}

var rareCases = []string{
	"restart", "leave", "deleted counters", "re-created group", "changed limit", "monitor mode", "shared permit",
	"nested permit", "repeated search", "uncounted 429", "admitted over the limit",
}

// noteCases records which of the profiles and rare cases a run has reached.
func (run *observedRun) noteCases(reached map[string]bool) {
	note := func(name string, holds bool) { reached[name] = reached[name] || holds }
	note(run.result.Profile, true)

	limits := map[string]int{}
	for _, change := range run.result.Timeline.Limits {
		limits[change.Group]++
	}
	note("changed limit", limits["a"] > 1)

	nodes, narrator, sent := nodestate.New(nil), narration.New(history.ListOf(run.events)), map[string]int{}
	for i, e := range run.events {
		nodes.Observe(&e)
		step := probe.Step(e.Kind)
		if e.Kind == history.RequestSent {
			sent[e.Search]++
		}
		note("restart", step == probe.Acquired && e.Incarnation > 1)
		note("leave", e.Kind == history.NodeStopped)
		note("deleted counters", step == probe.MapWriteEnd && !nodes.Process(e.Node).Counters(e.Group).Exist)
		note("re-created group", step == probe.Acquired && e.Group == "b#2")
		note("monitor mode", step == probe.Observed)
		note("shared permit", step == probe.SharedGrant && e.Node != e.Detail)
		note("nested permit", step == probe.Acquired && strings.Contains(e.Search, "/"))
		note("repeated search", step == probe.Acquired && sent[e.Search] > 1)
		note("uncounted 429", step == probe.Counted && e.Detail == "")
		note("admitted over the limit", narrator.LosesThrottling(i))
	}
}
