package world_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/internal/report"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

const (
	rowsCluster = "cluster: {managers: 1, data: 1, latency: 1ms}\n"
	rowsOfALag  = `
steps:
  - {at: 1s, delay: applier.published, node: d1, for: 5s}
  - {at: 1s, put_group: new, node_limit: 1}
  - {at: 2s, search: first, group: new, via: d1, takes: 3s}
  - {at: 3s, search: second, group: new, via: d1}
`
)

func TestReplayShowsTheRegistrationLagOnTheClockOfTheFile(t *testing.T) {
	r := run(t, "profile: submitted\n"+rowsCluster+rowsOfALag)
	require.InDelta(t, 1.05, *r.StepRows[2].At, .05)
	*r.StepRows[2].At = 1.01 // Raft's timers vary outside the deterministic build.
	require.Equal(t, `
  at     step                           result
  1s     delay applier.published on d1  until 6s
  1s     put_group new node_limit=1     200 after 5s
  1.01s  ┌ registration lag on d1       group "new" has no stats counters yet
  2s     │ search "first" via d1        200 after 3s
         │                              permit 1 of 1 in group "new"
  3s     │ search "second" via d1       429 node limit
         │                              search "first" held the permit
         │                              counted in total_throttled of
         │                              DEFAULT_WORKLOAD_GROUP
  6s     └ d1 notified its listeners
  (applier.published names a point in the node's code: searches can read the new state, but its listeners have not run:
  the registration lag.)
`, "\n"+report.Steps(r))
	i := slices.IndexFunc(r.Checks, func(c result.Check) bool { return c.Name == "rejection_attribution" })
	require.Contains(t, r.Checks[i].Message, "DEFAULT_WORKLOAD_GROUP at 3.001s;")
}

func TestNoteAppearsOnlyIfItsOwnRowIsLeftOut(t *testing.T) {
	testenv.Slow(t)
	const (
		earlyLag    = `d1 did not count one 429 of group "new"`
		lateLag     = `d1 did not count one 429 of group "late"`
		repetitions = "repetitions of search again failed"
	)
	r := run(t, "profile: reviewed\n"+rowsCluster+rowsOfALag+`
  - {at: 7s, search: again, group: new, via: d1, takes: 1500ms, every: 1s, times: 2}
`+strings.Repeat("  - {at: 10s, put_group: filler}\n", 20)+`
  - {at: 21s, delay: applier.published, node: d1, for: 5s}
  - {at: 21s, put_group: late, node_limit: 1}
  - {at: 22s, search: third, group: late, via: d1, takes: 3s}
  - {at: 23s, search: fourth, group: late, via: d1}`)
	text := func(o report.Options) string {
		var b strings.Builder
		require.NoError(t, report.Write(&b, "text", []*result.Result{r}, o))
		return b.String()
	}
	require.Len(t, r.Notes, 3)
	require.NotContains(t, text(report.Options{Verbose: true}), "note:")

	short := text(report.Options{})
	require.Contains(t, short, `search "again"`)
	require.NotContains(t, short, earlyLag)
	require.NotContains(t, short, repetitions)
	require.NotContains(t, short, `search "fourth"`)
	require.Contains(t, short, lateLag)

	for i := range r.StepRows {
		r.StepRows[i].FirstFailure = i == len(r.StepRows)-1
	}
	short = text(report.Options{})
	require.Contains(t, short, earlyLag)
	require.Contains(t, short, repetitions)
	require.NotContains(t, short, lateLag)
}

func TestLiveRunHasStepRows(t *testing.T) {
	testenv.Slow(t)
	f, err := scenario.Parse("test.yaml", []byte(`
cluster: {managers: 1, data: 1, failure_detection: opensearch}
groups: {g: {node_limit: 1}}
steps: [{at: 10ms, search: a, group: g}]`))
	require.NoError(t, err)
	r, err := world.RunLive(t.Context(), f, world.Options{})
	require.NoError(t, err)
	require.Regexp(t, `10ms +search "a" via m1 +200.*; permit 1 of 1 in group "g"`, report.Steps(r))
}

func TestLoadedRunHasTheClockOfTheFileAndNoRows(t *testing.T) {
	r := run(t, rowsCluster+`
groups: {g: {shared_limit: 1}}
steps: [{at: 500ms, pause: d1, for: 1s}]
load: {web: {group: g, via: [m1], burst: 1, from: 1s}}`)
	require.Empty(t, r.StepRows)
	i := slices.IndexFunc(r.Checks, func(c result.Check) bool { return c.Name == "rejection_justified" })
	require.Contains(t, r.Checks[i].Message, "at 1.201s,")
}

func TestStepRowsSayWhatHappened(t *testing.T) {
	const limited = "groups: {g: {node_limit: 1}}\nsteps:\n"
	const holder = "- {at: 1s, search: a, group: g, takes: 2s}\n"
	for _, test := range testenv.Sample([]struct {
		name, file string
		bare       bool
		want       string // a row, with "!" before it if it is the first failure
	}{
		{
			name: "repeated",
			file: limited + holder + "- {at: 500ms, every: 1s, times: 5, search: canary, group: g, expect: 200}",
			want: "!search \"canary\" via m1 ×5: 3× 200; permit 1 of 1 in group \"g\" | " +
				"2× 429 node limit; the first of these was sent at 1.5s; search \"a\" held the permit",
		}, {
			name: "first limit",
			file: rowsOfALag,
			want: "search \"second\" via d1: 200; ran without a permit; the node skipped the limit of group \"new\"",
		}, {
			name: "uncounted",
			file: "profile: reviewed" + rowsOfALag,
			want: "!search \"second\" via d1: 429 node limit; search \"first\" held the permit; not counted in total_throttled",
		}, {
			name: "crash in a lag",
			file: rowsOfALag + "  - {at: 4s, crash: d1, for: 1s}",
			want: "d1 went down: ",
		}, {
			name: "counters of a lag that a crash ends",
			file: rowsOfALag + "  - {at: 4s, crash: d1, for: 1s}",
			want: "registration lag on d1: group \"new\" has no stats counters yet",
		}, {
			name: "hold that a crash ends",
			file: rowsOfALag + "  - {at: 4s, crash: d1, for: 1s}",
			want: "delay applier.published on d1: until 4s; d1 went down",
		}, {
			name: "counters that appear in a lag",
			file: rowsOfALag + "  - {at: 1s, delay: wlm.map_write_end, node: d1, for: 7s}",
			want: "registration lag on d1: group \"new\" has no stats counters until 6s",
		}, {
			name: "zeros",
			file: limited + "- {at: 1s, get_stats: g, expect: total_rejections == 0}",
			want: "get_stats g via m1: 200; total_rejections 0; total_throttled 0",
		}, {
			name: "quotes",
			file: `steps: [{at: 1s, search: "off", user: "bob "}]`,
			want: `search "off" as "bob " via m1: 200; in no workload group`,
		}, {
			name: "no events",
			file: limited + holder + "- {at: 2s, search: b, group: g}",
			bare: true,
			want: "!search \"b\" via m1: 429 node limit",
		}, {
			name: "multi-search",
			file: limited + holder + "- {at: 2s, search: b, group: g, searches: 3}",
			want: "!search \"b\" (multi-search of 3) via m1: 3× 429 node limit; search \"a\" held the permit",
		}, {
			name: "monitor",
			file: "groups: {g: {node_limit: 1, resiliency_mode: monitor}}\nsteps:\n" + holder +
				"- {at: 2s, search: b, group: g}",
			want: "search \"b\" via m1: 200; ran without a permit, because group \"g\" is in monitor mode; search \"a\" held the permit",
		}, {
			name: "pending group",
			file: "steps:\n- {at: 1s, delay: applier.received, node: d1, for: 5s}\n" +
				"- {at: 1s, put_group: new, node_limit: 1}\n- {at: 2s, search: b, group: new, via: d1}",
			want: "search \"b\" via d1: 200; d1 did not know group \"new\" yet",
		}, {
			name: "final expectation",
			file: limited + holder + "- {at: 2s, search: b, group: g}\n- {at: 2s, search: c}\nexpect: [c.status == 429]",
			want: "!search \"c\" via m1: 200; in no workload group",
		}, {
			name: "fault without an effect",
			file: "steps: [{at: 1s, delay: applier.notify, node: leader}]",
			want: "delay applier.notify on leader: targeted m1; until the end; no effect",
		}, {
			name: "impossible",
			file: "steps: [{at: 1s, crash: m1, for: 2s}, {at: 2s, search: a, via: leader}]",
			want: `!search "a" via leader: not started; there is currently no leader`,
		},
	}) {
		t.Run(test.name, func(t *testing.T) {
			var rows []string
			for _, row := range run(t, rowsCluster+test.file, func(o *world.Options) { o.Bare = test.bare }).StepRows {
				text := row.Action + ": " + strings.Join(row.Results, " | ")
				if row.FirstFailure {
					text = "!" + text
				}
				rows = append(rows, text)
			}
			require.Contains(t, rows, test.want)
		})
	}
}

func TestVerboseReportShowsSharesAsPercentages(t *testing.T) {
	r := run(t, rowsCluster+`groups: {g: {node_limit: 1}}
load: {a: {group: g, burst: 4, takes: 1s, via: m1}}
expect: [load.a.throttled_share > 50%, load.a.throttled_share > 50% and load.a.sent == 4]`)
	var b strings.Builder
	require.NoError(t, report.Write(&b, "text", []*result.Result{r}, report.Options{Verbose: true}))
	require.Contains(t, b.String(), "> 50%: found 75%\n")
	require.Contains(t, b.String(), "found load.a.throttled_share is 75%, load.a.sent is 4\n")
	require.Equal(t, "load.a.throttled_share is 0.75, load.a.sent is 4", r.Checks[len(r.Checks)-1].Found)
}

// The table of a generated cluster lacks the searches of its loads, so it cannot replace a note about them.
func TestVerboseReportOfAGeneratedClusterKeepsTheNotesAboutLoads(t *testing.T) {
	r := run(t, "generated: true\n"+rowsCluster+`groups: {shop: {node_limit: 1}}
load: {web: {group: shop, via: m1, burst: 3, takes: 100ms, from: 500ms}}
steps: [{at: 0s, fail: counts, node: m1, for: 1s}]
`)
	require.NotEmpty(t, r.StepRows)
	var text strings.Builder
	require.NoError(t, report.Write(&text, "text", []*result.Result{r}, report.Options{Verbose: true}))
	require.Contains(t, text.String(), "because counting failed")
}

// Such a file has no step rows that could replace its tables.
func TestGeneratedClusterOfAnEarlierReleaseKeepsItsTables(t *testing.T) {
	r := run(t, "about: A generated test, which is checked more strictly as long as it has this sentence.\n"+rowsCluster+`
load: {background: {burst: 1}}
steps: [{at: 0s, search: s, expect: 429}]
`)
	var text strings.Builder
	require.NoError(t, report.Write(&text, "text", []*result.Result{r}, report.Options{}))
	require.Contains(t, text.String(), "expected 429")
	require.Contains(t, text.String(), "background")
}

func TestRowSaysThatASearchLacksTheUserOrRoleOfItsLimit(t *testing.T) {
	rows := report.Steps(run(t, rowsCluster+`
users: {alice: [analyst]}
groups: {u: {node_limit: 1, by: username}, r: {node_limit: 1, by: role}}
steps:
- {at: 1s, search: nobody, group: u}
- {at: 2s, search: roleless, group: r, user: bob}
- {at: 3s, put_settings: {wlm.workload_group.mode: monitor_only}}
- {at: 4s, search: user, group: u, user: bob}
- {at: 5s, search: role, group: r, user: alice}`))
	rows = strings.Join(strings.Fields(rows), " ")
	require.Contains(t, rows, "the limit is per user, but the search has no user")
	require.Contains(t, rows, "the limit is per role, but the search has no role")
	require.Equal(t, 2, strings.Count(rows, "the search has no"), rows)
	require.Equal(t, 2, strings.Count(rows, "the node skipped the limit"), rows)
}
