package world_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/internal/scenariotime"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/result"
)

// laggingScenario generates three updates beside two faults. Each load has the name of its group.
func laggingScenario(random *rand.Rand) string {
	pick := func(choices ...string) string { return choices[random.IntN(len(choices))] }
	profile := pick("3.10", "submitted", "reviewed")
	text := fmt.Sprintf(`profile: %q
cluster: {managers: 1, data: 1, coordinators: 2, latency: %s, failure_detection: %s}
groups: {old: {node_limit: 2}, idle: {node_limit: 1}}
load:
  old: {group: old, via: %s, rate: 10/s, takes: 400ms, for: 3s}
  fresh: {group: fresh, rate: 20/s, takes: 400ms, from: 1s, for: 2s}
steps:
  - {at: 500ms, put_group: fresh, node_limit: 1, via: m1}
`, profile, pick("1ms", "20ms"), pick("fast", "opensearch"), pick("c1", "c2", "m1"))
	limits := []string{"node_limit: 1", "node_limit: 2", "node_limit: 5"}
	if profile == "3.10" {
		limits = append(limits, "shared_limit: 3")
	}
	for range 2 {
		text += fmt.Sprintf("  - {at: %dms, put_group: %s, %s, via: m1}\n",
			random.IntN(2500), pick("old", "old", "idle"), pick(limits...))
	}
	for _, node := range []string{"c1", pick("c2", "d1")} {
		fault := pick("delay: applier.received, node: %s", "delay: applier.published, node: %s",
			"delay: applier.notify, node: %s", "delay: wlm.map_write_begin, node: %s", "link: [%s, m1], loss: 1")
		text += fmt.Sprintf("  - {at: %dms, %s, for: %dms}\n",
			random.IntN(700), fmt.Sprintf(fault, node), 200+random.IntN(2500))
	}
	return text
}

// naiveLags reads a whole history, and searches it anew for each question.
type naiveLags struct {
	*result.Result
	events []history.Event
}

// limitAt returns a group's limit in the newest state that a node, or any for "", has published up to event i.
func (n naiveLags) limitAt(i int, node, group string) string {
	var version uint64
	for _, e := range n.events[:i+1] {
		if e.Kind == string(probe.ApplierPublished) && (node == "" || e.Node == node) {
			version = max(version, e.Version)
		}
	}
	limit := result.GroupLimit{Group: group}
	for _, change := range n.Timeline.Limits {
		if change.Group == group && change.Version <= version {
			limit = change.GroupLimit
		}
	}
	return strings.TrimPrefix(limit.String(), group+": ")
}

// span words the time between two events, and reports whether it is longer than an ordinary update.
func (n naiveLags) span(from, to int) (text string, long bool) {
	long = n.events[to].At-n.events[from].At >= 250*time.Millisecond
	at := func(i int) string { return scenariotime.Format(n.events[i].At - time.Duration(n.Timeline.Origin*1e9)) }
	return fmt.Sprintf("from %v to %v", at(from), at(to)), long
}

// outdatedLimits returns the beginnings of the notes about outdated limits.
func (n naiveLags) outdatedLimits() (notes []string) {
	for i, e := range n.events {
		if e.Kind != string(probe.CoordinatorRead) {
			continue
		}
		group, _, _ := strings.Cut(e.Search, "-")
		own := n.limitAt(i, e.Node, group)
		outdated := func(j int) bool { return n.limitAt(j, e.Node, group) == own && n.limitAt(j, "", group) != own }
		if !outdated(i) {
			continue
		}
		from, to := i, i
		for outdated(from - 1) {
			from--
		}
		for outdated(to) {
			to++
		}
		span, long := n.span(from, to)
		note := fmt.Sprintf("%s used an outdated limit of group %q %s: %s instead of ", e.Node, group, span, own)
		if long && !slices.ContainsFunc(notes, func(other string) bool { return strings.HasPrefix(other, note) }) {
			notes = append(notes, note+n.limitAt(i, "", group))
		}
	}
	return notes
}

// miscounts returns the notes about the 429s that clients got, but that were not counted on their group.
func (n naiveLags) miscounts() (notes []string) {
	counts := map[string]int{} // The key is the format of a note.
	for i, e := range n.events {
		got429 := func(response history.Event) bool { return response.Search == e.Search && response.Status == 429 }
		if e.Kind != string(probe.Counted) || e.Detail == e.Group || !slices.ContainsFunc(n.events, got429) {
			continue
		}
		from, to := i, i
		for n.events[from].Kind != string(probe.ApplierPublished) || n.events[from].Node != e.Node {
			from--
		}
		for n.events[to].Kind != string(probe.ApplierNotified) || n.events[to].Node != e.Node {
			to++
		}
		span, _ := n.span(from, to)
		group := fmt.Sprintf("%q", cmp.Or(n.Names[e.Group], e.Group))
		fate := " did not count %d of the 429s of group " + group
		if e.Detail != "" {
			fate = " counted %d of the 429s of group " + group + " on " + e.Detail
		}
		counts[e.Node+fate+" during its registration lag, "+span]++
	}
	for format, count := range counts {
		notes = append(notes, strings.Replace(fmt.Sprintf(format, count), " 1 of the 429s", " one 429", 1))
	}
	return notes
}

// lagNotes returns the notes about outdated limits and miscounted 429s.
func lagNotes(r *result.Result) (messages []string) {
	for _, note := range r.Notes {
		if note.PerRun {
			messages = append(messages, note.Message)
		}
	}
	return messages
}

func TestLagNotesAgreeWithANaiveReadingOfTheHistory(t *testing.T) {
	scenarios := 60
	few := testing.Short()
	if few {
		scenarios = 3
	}
	const seed = 1
	random := rand.New(rand.NewPCG(seed, 0))
	read := []probe.Step{
		probe.ApplierPublished, probe.ApplierNotified, probe.CoordinatorRead, probe.Counted, history.RequestAnswered,
	}
	unread := func(e history.Event) bool { return !slices.Contains(read, probe.Step(e.Kind)) }
	outdated, miscounts := 0, 0
	for range scenarios {
		text := laggingScenario(random)
		r := run(t, text, func(o *world.Options) { o.Keep = 1 << 20 })
		naive := naiveLags{r, slices.DeleteFunc(slices.Clone(r.History.Events()), unread)}
		wantOutdated, wantMiscounts := naive.outdatedLimits(), naive.miscounts()
		got := lagNotes(r)
		for i := range got {
			got[i], _, _ = strings.Cut(got[i], "; ")
			got[i], _, _ = strings.Cut(got[i], ", and later")
		}
		require.ElementsMatch(t, slices.Concat(wantOutdated, wantMiscounts), got, "seed %d:\n%s", seed, text)
		outdated += len(wantOutdated)
		miscounts += len(wantMiscounts)
	}
	t.Logf("compared %d outdated limits and %d miscounts", outdated, miscounts)
	require.True(t, few || outdated > 0 && miscounts > 0, "seed %d missed a kind of note", seed)
}
