package timeline_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/internal/goruntime/exact"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/report/page/timeline"
	"github.com/wlmsim/wlmsim/sim/result"
)

// anyUncounted matches each row, panel and chart that says that a running search has an uncounted permit.
const anyUncounted = `still running|no longer counted|with uncounted`

func TestRunningSearchKeepsAPermitThatNoOwnerCounts(t *testing.T) {
	const limited = small + "groups: {g: {shared_limit: 1}}\nsteps:\n"
	const long = "- {at: 1s, search: long, group: g, takes: 5s}\n"
	const second = "- {at: 3s, search: second, group: g}\n"
	for _, c := range []struct {
		name, scenario string
		want           []string
		never          string
	}{
		{
			name: "the owner crashes", scenario: limited + long + "- {at: 2s, crash: owner of g}\n" + second,
			want: []string{
				`^!d\d crashes, and so forgets the shared permit of search "long", which is still running .*\[long\] no longer counted by any owner`,
				`^second acquires a shared permit .*\[second\] shared limit 1; \[long\] no longer counted by any owner$`,
				`^second gets 200 .*\[long\] no longer counted by any owner`,
				`^long releases its shared permit.* \[\] shared limit 1$`,
				`^chart g on all nodes .*held \[1 0 1 0\], limit \[1\], with uncounted \[1 2 1 0\]$`,
			},
		},
		{
			name: "the owner leaves", scenario: limited + long + "- {at: 2s, leave: owner of g}\n" + second,
			want: []string{`^!d\d stops, and so forgets the shared permit of search "long"`, `with uncounted \[1 2 1 0\]$`},
		},
		{
			name: "the owner of many buckets crashes", scenario: "3.10/an-owner-that-leaves-forgets-its-permits.yaml",
			// The searches wait in full pools, so either of a user's two searches can end first.
			want: []string{`^!d3 crashes, and so forgets the shared permits of searches "before-.* more, which are still running`, `with uncounted \[1 2 (1 )?0\]$`},
		},
		{
			name: "the owner reclaims it", scenario: "3.10/the-permits-of-a-node-that-is-cut-off-are-given-away.yaml",
			want: []string{
				`^!d\d reclaims the shared permit of search "long", which is still running`,
				`^second acquires a shared permit .*\[long\] no longer counted by any owner$`, `with uncounted \[1 2 1 0\]$`,
			},
			never: `frees the shared permit of search "long"`,
		},
		{
			name: "the search ends before the owner crashes", scenario: limited + long + "- {at: 7s, crash: owner of g, for: 1s}",
			want: []string{`^d\d frees the shared permit of search "long"`, `^d\d crashes \|`}, never: anyUncounted,
		},
		{
			name: "the coordinator crashes", scenario: limited + long + "- {at: 2s, crash: m1, for: 1s}",
			want: []string{`^m1 crashes \|`, `frees the shared permit of search "long"`}, never: anyUncounted,
		},
		{
			name: "the owner is the coordinator, and is slow to free the permit of a cancelled search", scenario: `cluster: {managers: 1, data: 1}
groups: {g: {shared_limit: 1}}
steps:
  - {at: 1s, delay: wlm.shared_return, node: d1, for: 3s}
  - {at: 1s, search: a, group: g, via: d1, takes: 5s}
  - {at: 2s, end: a}`,
			want: []string{`^a releases its shared permit`}, never: anyUncounted,
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			if testing.Short() && strings.HasSuffix(c.scenario, ".yaml") {
				t.Skip("slow")
			}
			r := runBuilder(t, c.scenario, "")
			requireLines(t, describeRun(timeline.OfRun(r, r.History.Events())), c.want, c.never)
		})
	}
}

// Search "a" has requested a shared permit on m1, and d1 has granted it. The cases differ in what follows.
func TestPermitIsUncountedOnlyWhileItsSearchHasIt(t *testing.T) {
	event := func(kind probe.Step, node, detail string) history.Event {
		return history.Event{Kind: string(kind), Node: node, Incarnation: 1, Search: "a", Group: "g", Bucket: 7, Limit: 1, Detail: detail}
	}
	var (
		sent, read    = event(history.RequestSent, "m1", ""), event(probe.CoordinatorRead, "m1", "group shared=1")
		asked, grant  = event(probe.SharedAsk, "m1", "group"), event(probe.SharedGrant, "d1", "m1")
		acquired      = event(probe.SharedAnswered, "m1", "granted")
		timedOut      = event(probe.SharedAnswered, "m1", "no answer")
		freed, merged = event(probe.SharedReturn, "d1", "m1"), event(probe.Merged, "m1", "")
		released      = event(probe.Released, "m1", "")
		crash         = history.Event{Kind: history.NodeCrashed, Node: "d1", Incarnation: 1}
	)
	for _, c := range []struct {
		name      string
		later     []history.Event
		uncounted bool
	}{
		{"the grant arrives after the crash", []history.Event{crash, acquired, merged, released}, true},
		{"the grant is lost in the crash", []history.Event{crash, timedOut}, false},
		{"the permit is reclaimed, and the search fails later", []history.Event{acquired, freed, released}, true},
		{"the release overtakes its report", []history.Event{acquired, merged, freed, released}, false},
		{"a late grant for an earlier repetition is freed", []history.Event{timedOut, sent, read, asked, grant, acquired, freed, merged, released}, false},
		{"one of two grants is freed", []history.Event{grant, acquired, freed, merged, released}, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			events := append([]history.Event{sent, read, asked, grant}, c.later...)
			for i := range events {
				events[i].At = time.Duration(i+1) * time.Second
			}
			lines := describeRun(timeline.OfRun(&result.Result{}, events))
			if c.uncounted {
				requireLines(t, lines, []string{`^!d1 .*still running`, `with uncounted \[1 0\]`}, "")
			} else {
				requireLines(t, lines, []string{`^chart g`}, anyUncounted)
			}
		})
	}
}

// An owner frees the permit of its own search one step before the search reports the release.
func TestScheduleCallsNoOrdinaryReleaseUncounted(t *testing.T) {
	r := replay(t, `cluster: {managers: 1, data: 1}
groups: {g: {shared_limit: 1}}
explore:
  node: d1
  actors: {a: [{search: a, group: g}]}
`, "", "a")
	requireLines(t, describeSchedule(r), []string{`\[a\] shared limit 1$`, `^a .*releases its permit`}, anyUncounted)
}

func TestScheduleKeepsTheUncountedPermitOfItsSetup(t *testing.T) {
	if !exact.Enabled {
		t.Skip("the schedule of a cluster fits only the deterministic build")
	}
	r := replay(t, `cluster: {managers: 1, data: 2, indices: {logs: {shards: 1}}}
groups: {g: {shared_limit: 1}}
explore:
  before: [{search: holder, group: g, via: m1, hold: true}]
  actors:
    fault: [{crash: owner of g}, {search: one, group: g, via: m1}]
`, "", "fault")
	lines := describeSchedule(r)
	requireLines(t, lines, []string{`crashes .*\[holder\] no longer counted by any owner`}, "")
}

// Whatever happens to owners and coordinators, the panel lists a search for as long as its lane shows a shared permit.
// It calls no other search uncounted.
func TestPanelAgreesWithTheLanesOnSharedPermits(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	faults := []string{
		"crash: owner of g", "leave: owner of g", "crash: d1", "leave: d2", "pause: d1", "link: [[d1], rest], loss: 1",
		"link: [m1, d2], latency: 150ms", "delay: applier.published, node: d2", "delay: wlm.shared_grant, node: d2",
	}
	for seed := range testenv.Iterations(20, 300) {
		random := rand.New(rand.NewPCG(uint64(seed), 0))
		pick := func(choices ...string) string { return choices[random.IntN(len(choices))] }
		text := "cluster: {managers: 1, data: 2, failure_detection: " + pick("fast", "opensearch") + "}\ngroups: {g: {shared_limit: 2}}\nsteps:\n"
		for i := range 4 { // A panel names no more holders than this.
			text += fmt.Sprintf("- {at: %dms, search: s%d, group: g, via: %s, takes: %s}\n", 100+random.IntN(4000), i, pick("m1", "d1", "d2"), pick("1s", "9s", "50s"))
		}
		for i := range 2 {
			text += fmt.Sprintf("- {at: %dms, %s, for: %s}\n", 1000+2000*i+random.IntN(2000), pick(faults...), pick("500ms", "3s", "40s"))
		}

		r := runBuilder(t, text, "")
		got := timeline.OfRun(r, r.History.Events())
		holds := map[string]bool{} // by search
		names := map[int]string{}  // by the place of a client
		for _, row := range got.Rows {
			if row.Client > 0 && row.Node == "" {
				names[row.Client], holds[row.Name] = row.Name, row.Holds
			}
			for _, place := range row.Kills {
				holds[names[place]] = false
			}
			if len(row.Panel) == 0 || len(row.Panel[0].Groups) == 0 {
				continue
			}

			var listed []string
			for _, b := range row.Panel[0].Groups[0].Buckets {
				listed = append(listed, b.Names...)
				for _, name := range b.Names {
					require.True(t, holds[name] || !strings.Contains(b.Limit, "no longer counted"), "%s\n%s", describeRow(row.Row), text)
				}
			}
			for name, holding := range holds {
				require.True(t, !holding || slices.Contains(listed, name), "%s is missing from %s\n%s", name, describeRow(row.Row), text)
			}
		}
	}
}

func TestSearchThatHasItsResultsKeepsThePermitOfACrashedOwner(t *testing.T) {
	r := runBuilder(t, `
cluster: {managers: 1, data: 2}
groups: {g: {shared_limit: 1}}
steps:
- {at: 500ms, delay: coordinator.merged, node: m1, only: long, for: 6s}
- {at: 1s, search: long, group: g, via: m1}
- {at: 2s, crash: owner of g}
`, "")
	var uncounted []string
	for _, row := range timeline.OfRun(r, r.History.Events()).Rows {
		if len(row.Panel) == 0 || len(row.Panel[0].Groups) == 0 {
			continue
		}
		for _, b := range row.Panel[0].Groups[0].Buckets {
			if strings.Contains(b.Limit, "no longer counted") {
				uncounted = append(uncounted, b.Names...)
			}
		}
	}
	require.Contains(t, uncounted, "long")
}
