package timeline_test

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/report"
	"github.com/wlmsim/wlmsim/sim/internal/report/page/timeline"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

const root = "../../../../.."

// parse reads a scenario's text, or the shipped scenario that it names.
func parse(t *testing.T, text string) *scenario.File {
	t.Helper()
	file, err := scenario.Parse("test.yaml", []byte(text))
	if strings.HasSuffix(text, ".yaml") {
		file, err = scenario.Read(filepath.Join(root, "scenarios", text))
	}
	require.NoError(t, err)
	return file
}

func runBuilder(t *testing.T, text, profile string) *result.Result {
	t.Helper()
	r, err := world.Run(parse(t, text), world.Options{Profile: profile, Keep: history.DefaultEvents})
	require.NoError(t, err)
	return r
}

// describeRow returns a row and its panel in one line. A row that shows a bug begins with "!".
func describeRow(row timeline.Row) string {
	text := row.Name + " " + row.Text
	if row.Wrong {
		text = "!" + text
	}
	for _, node := range row.Panel {
		text += " | " + node.Name + " " + node.State
		for _, g := range node.Groups {
			var buckets []string
			for _, b := range g.Buckets {
				buckets = append(buckets, fmt.Sprintf("%v %s", b.Names, b.Limit))
			}
			text += fmt.Sprintf(" | %s: counters %v, throttled %d, %s", g.Name, g.Counters, g.Throttled, strings.Join(buckets, "; "))
			if g.OfOtherGroups > 0 {
				text += fmt.Sprintf(", %d of other groups", g.OfOtherGroups)
			}
		}
	}
	return text
}

// describeRun returns a line for each row from time 0 on, then for each message, and then for each chart.
func describeRun(run *timeline.Run) (lines []string) {
	for _, row := range run.Rows {
		if row.At > 0 {
			lines = append(lines, describeRow(row.Row))
		}
	}
	for _, m := range run.Messages {
		lines = append(lines, fmt.Sprintf("message %s>%s fate=%s name=%v %s", m.From, m.To, m.Fate, m.CarriesName, m.Note))
	}
	values := func(points []timeline.Point) (all []int64) {
		for _, p := range points {
			all = append(all, p[1])
		}
		return all
	}
	for _, b := range run.Buckets {
		line := fmt.Sprintf("chart %s, held %v, limit %v", b.Title, values(b.Held), values(b.Limit))
		if b.Monitored != nil {
			line += fmt.Sprintf(", monitored %v", values(b.Monitored))
		}
		if b.WithUncounted != nil {
			line += fmt.Sprintf(", with uncounted %v", values(b.WithUncounted))
		}
		lines = append(lines, line)
	}
	return lines
}

// requireLines requires that some lines match the patterns of want in their order, and that none matches never.
func requireLines(t *testing.T, lines, want []string, never string) {
	t.Helper()
	all := strings.Join(lines, "\n")
	require.Regexp(t, "(?m)"+strings.Join(want, `(?s:.*)`), all)
	if never != "" {
		require.NotRegexp(t, "(?m)"+never, all)
	}
}

const small = "cluster: {managers: 1, data: 2}\n"

func TestRowsSayWhatTheRunShows(t *testing.T) {
	for _, c := range []struct {
		name, profile, scenario string
		want                    []string
		never                   string
	}{
		{
			"a monitored limit is not in force", "", small + `groups: {g: {node_limit: 1, resiliency_mode: monitor}}
steps:
  - {at: 1s, search: a, group: g, via: m1, takes: 9s}
  - {at: 2s, put_group: g, resiliency_mode: enforced}
  - {at: 3s, search: b, group: g, via: m1}`,
			[]string{`^a acquires.*\[a\] limit 1 \(only monitored\)$`, `^b is throttled.*\[a\] limit 1$`, `^chart g on m1.* limit \[0 1\], monitored \[1 0\]`}, "",
		},
		{
			"a shared limit without an owner is not in force", "", `cluster: {managers: 1, data: 1}
groups: {g: {node_limit: 1, shared_limit: 5}}
steps:
  - {at: 1s, leave: d1}
  - {at: 9s, search: a, group: g, via: m1}`,
			[]string{`^a .* limit 1$`}, `^a .*shared limit`,
		},
		{
			name: "a lost 429", profile: "submitted", scenario: "lag/a-rejection-survives-a-change-of-the-counters.yaml",
			want:  []string{`begins to change its map of counters`, `^!second is over the limit, but is admitted`, `^second gets 200`, `^chart busy on m1: 0 attempts throttled`},
			never: `is throttled`,
		},
		{
			name: "a 429 on the wrong group", profile: "submitted", scenario: "lag/the-limit-holds-before-the-counters-exist.yaml",
			want: []string{
				`^d1 publishes .*searches can now see group "new", which has no counters yet`,
				`^!second is throttled.*is counted against DEFAULT_WORKLOAD_GROUP.* new: counters false.* DEFAULT_WORKLOAD_GROUP: counters true, throttled 1.*, 1 of other groups`,
				`^d1 fault ends: delay at applier.published \|`, `^d1 creates the counters of group "new" .*counters true, throttled 0`,
			},
		},
		{
			name: "the default group after a restart", profile: "submitted", scenario: small + `steps:
  - {at: 1s, delay: applier.published, node: d1, for: 3s}
  - {at: 1.1s, put_group: g, node_limit: 1}
  - {at: 2s, search: a, group: g, via: d1, takes: 1s}
  - {at: 2.5s, search: b, group: g, via: d1}
  - {at: 5s, crash: d1, for: 1s}
  - {at: 12s, search: c, via: d1}
`,
			want: []string{`^!b is throttled.* DEFAULT_WORKLOAD_GROUP: counters true, throttled 1`, `^c gets 200.* DEFAULT_WORKLOAD_GROUP: counters true, throttled 0`},
		},
		{
			name: "a grant after the search has stopped waiting", profile: "3.10", scenario: `cluster: {managers: 1, data: 1, failure_detection: opensearch}
groups: {g: {shared_limit: 1}}
steps:
  - {at: 1s, link: [m1, d1], latency: 300ms, for: 3s}
  - {at: 2s, search: a, group: g}
`,
			want: []string{`^a is throttled.*did not respond`, `^d1 frees a shared permit that it granted too late`},
		},
		{
			name: "an uncounted 429", profile: "reviewed", scenario: "lag/the-limit-holds-before-the-counters-exist.yaml",
			want: []string{`^second is throttled.*is not counted, because group "new" has no counters`}, never: `^!`,
		},
		{
			name: "a name in a header", profile: "submitted", scenario: "principal/a-principal-stays-on-its-coordinator.yaml",
			want:  []string{`^!complete \(alice\) .*sends the user name "alice" to d1, d2 and d3`, `^message m1>d\d fate= name=true`},
			never: `^!refused|^message d\d>m1 .*name=true`,
		},
		{
			name: "no name in a header", profile: "reviewed", scenario: "principal/a-principal-stays-on-its-coordinator.yaml",
			want: []string{`^complete \(alice\) acquires permit 1 of 1 \|`}, never: `^!|name=true`,
		},
		{
			name: "a comma", profile: "submitted", scenario: "principal/a-comma-does-not-merge-users.yaml",
			want: []string{`^!first \(a,b\) .*uses the bucket of another user, "a"`, `^!second \(a\) is throttled.*shares a bucket with another user, "a,b"`},
		},
		{
			name: "a comma, after the other user was first", profile: "submitted", scenario: small + `groups: {g: {node_limit: 1, by: username}}
steps:
  - {at: 1s, search: a, group: g, user: x}
  - {at: 2s, search: b, group: g, user: "x,y", takes: 2s}
  - {at: 3s, search: c, group: g, user: x}`,
			want: []string{`^!c \(x\) is throttled.*shares a bucket with another user, "x,y"`}, never: `^.?a \(x\).*another user`,
		},
		{
			name: "a name that is sent to a remote cluster", profile: "submitted", scenario: "remote/a-principal-stays-in-its-cluster.yaml",
			want: []string{`^!minimized .*sends the user name "alice" to far-d1, in a header of its requests`},
		},
		{
			name: "a request for a shared permit that takes no time", scenario: `cluster: {managers: 1, data: 2, latency: 0s}
groups: {g: {shared_limit: 1, by: username}}
steps: [{at: 1s, search: a, group: g, user: al, via: m1}]`,
			want: []string{`^!a \(al\) requests a shared permit from d\d, in a message that carries the user name "al"`, `acquires a shared permit`},
		},
		{
			name: "a join under a name that is taken", scenario: small + `steps:
  - {at: 2s, join: d2, id: second, expect: 409}
  - {at: 5s, delay: applier.published, node: d2, for: 1s, allow_no_effect: true}`,
			want: []string{`^d2 starts, although another node with that name is running \| d2 has no state yet`, `^d2 fault begins.* d2 has state v`},
		},
		{
			name: "a slow applier", scenario: small + `groups: {g: {node_limit: 3}}
steps:
  - {at: 1s, delay: applier.received, node: d1, for: 4s}
  - {at: 1s, put_group: g, node_limit: 1}
  - {at: 2s, search: a, group: g, via: d1}`,
			want: []string{`^a acquires permit 1 of 3 .*limit 3$`, `^d1 publishes state v\d+, (4|3.99) s after m1 committed it .*limit 1$`},
		},
		{
			// Only fast failure detection lets the leader commit the second update while it lags.
			name: "a late leader", profile: "reviewed", scenario: `cluster: {managers: 1, data: 2, failure_detection: fast}
groups: {g: {node_limit: 1}}
steps:
  - {at: 1s, delay: applier.published, node: m1, for: 3s}
  - {at: 1s, put_group: g, node_limit: 2}
  - {at: 2s, put_group: g, node_limit: 3}`,
			want: []string{`^m1 publishes state v\d+, at least (2|1.99) s after m1 committed it`}, never: `d\d committed|^message d`,
		},
		{
			name: "a leave", scenario: small + `groups: {g: {node_limit: 1}}
steps:
  - {at: 1s, search: a, group: g, via: d1, takes: 1s, every: 500ms, times: 2}
  - {at: 3s, leave: d1, for: 2s}
  - {at: 12s, search: c, group: g, via: d1, takes: 1s, every: 500ms, times: 2}`,
			want: []string{
				`^d1 stops \| d1 is down`, `^d1 publishes state v\d+, (at least )?[56](\.\d+)? s after m1 committed it.*creates the counters`,
				`^c#2 is throttled.*counters true, throttled 1,`,
			},
			never: `counters of group "g".*publishes`,
		},
		{
			name: "a crash in the lag", scenario: small + `steps:
  - {at: 1s, delay: applier.published, node: d1, for: 5s}
  - {at: 1s, put_group: g, node_limit: 2}
  - {at: 2s, crash: d1, for: 10s}`,
			want: []string{`^d1 crashes \| d1 is down`, `^d1 starts`, `^d1 .*creates the counters`}, never: `^d1 .*creates the counters(?s:.*)^d1 starts`,
		},
		{
			name: "the first limit", scenario: small + `steps:
  - {at: 1s, delay: applier.published, node: d1, for: 5s}
  - {at: 1s, put_group: g, node_limit: 1}
  - {at: 2s, search: a, group: g, via: d1}`,
			want: []string{`^a runs without a permit: the limit of group "g" is not applied .*counters false`},
		},
		{
			name: "a lowered and removed limit", scenario: small + `groups: {g: {node_limit: 3}}
steps:
  - {at: 1s, search: a, group: g, via: d1, takes: 5s, every: 100ms, times: 2}
  - {at: 2s, put_group: g, node_limit: 1}
  - {at: 4s, put_group: g, node_limit: none}`,
			want: []string{`^d1 publishes.*\[a a#2\] over the limit 1$`, `^d1 publishes.*\[a a#2\] no limit$`, `^chart g on d1.* limit \[3 1 0\]`},
		},
		{
			name: "a deleted group", scenario: small + `groups: {g: {node_limit: 1}}
steps:
  - {at: 1s, search: a, group: g, via: d1, takes: 3s, every: 100ms, times: 2}
  - {at: 2s, delete_group: g}`,
			want: []string{`^a#2 is throttled.*throttled 1,`, `^a releases its permit.*counters false, throttled 0,`},
		},
		{
			name: "repetitions and a shared bucket", scenario: small + `groups: {g: {shared_limit: 1}}
steps:
  - {at: 1s, search: a, group: g, via: m1, takes: 2s}
  - {at: 2s, search: b, group: g, via: d1, every: 2s, times: 2}`,
			want: []string{`^b is throttled: the shared bucket is full.*\[a\] shared limit 1$`, `^b acquires a shared permit`}, never: `did not respond|^!`,
		},
		{
			name: "a lowered shared limit", scenario: `cluster: {managers: 1, data: 1}
groups: {g: {shared_limit: 3}}
steps:
  - {at: 1s, search: long, group: g, takes: 5s, every: 200ms, times: 3}
  - {at: 2s, put_group: g, shared_limit: 1}
  - {at: 3s, search: late, group: g}`,
			want:  []string{`^late is throttled: the shared bucket is full, with a limit of 1 .*\[long long#2 long#3\] over the shared limit 1$`},
			never: `only permit`,
		},
		{
			name: "a late grant", scenario: `cluster: {managers: 1, data: 1}
groups: {g: {shared_limit: 1}}
steps:
  - {at: 1s, delay: wlm.shared_grant, node: d1, for: 2s}
  - {at: 1500ms, search: a, group: g, via: m1}
  - {at: 4s, search: b, group: g, via: m1, takes: 2s}
  - {at: 5s, crash: m1, for: 1s}`,
			want: []string{
				`^a is throttled.*did not respond.*\[a \(granted too late\)\]`, `^d1 frees a shared permit that it granted too late`,
				`^b gets no response \| m1 is down.*\[b \(ended\)\] shared limit unknown$`,
			},
		},
		{
			name: "a name in the key of a shared bucket", scenario: small + `groups: {g: {shared_limit: 1, by: username}}
steps: [{at: 1s, search: a, group: g, user: al, via: m1}]`,
			want: []string{`^!a \(al\) requests a shared permit from d\d, in a message that carries the user name "al"`, `^message m1>d\d fate= name=true`},
		},
		{
			name: "a shared limit in monitor mode", scenario: small + `groups: {g: {shared_limit: 1, resiliency_mode: monitor}}
steps: [{at: 1s, search: a, group: g, via: d1, takes: 2s, every: 100ms, times: 2}]`,
			want: []string{`^a#2 finds the shared bucket full and runs without a permit: the group is in monitor mode`},
		},
		{
			name: "a nested search", profile: "submitted", scenario: `cluster: {managers: 1, data: 2, indices: {logs: {}, users: {takes: 1s}}}
groups: {g: {node_limit: 2}}
steps:
  - {at: 1s, search: a, index: logs, group: g, via: d1, takes: 2s, lookups: [users]}
  - {at: 1500ms, search: b, index: logs, group: g, via: d1}`,
			want: []string{`^a/1 \(nested search\) acquires permit 2 of 2`, `^b is throttled.*\[a a/1\] limit 2$`, `^chart g on d1: 1 attempt throttled, held \[1 2 1 0\]`},
		},
		{
			name: "one user in two groups", scenario: small + `groups: {g: {node_limit: 1, by: username}, h: {node_limit: 2, by: username}}
steps:
  - {at: 1s, search: a, user: alice, group: g, via: d1}
  - {at: 2s, search: b, user: alice, group: h, via: d1}`,
			want: []string{`^chart alice in g on d1`, `^chart alice in h on d1`},
		},
		{
			name: "a cancellation over a slow link", scenario: `cluster: {managers: 1, data: 1}
steps:
  - {at: 1s, link: [m1, d1], latency: 100ms, for: 5s}
  - {at: 2s, search: s, via: m1, takes: 10ms}
  - {at: 2050ms, end: s}`,
			want:  []string{`^message m1>d1 fate=unknown .*d1 handled a request`, `^message m1>d1 fate=unknown .*time of arrival unknown`},
			never: `fate=lost`,
		},
		{
			name: "a lost release", scenario: "3.10/a-lost-release-refuses-until-the-owner-asks.yaml",
			want: []string{
				`^!first releases its shared permit, but the release is lost`, `^refused is throttled.*\[first \(ended\)\] shared limit 1$`,
				`reclaims the shared permit of search "first"`, `^chart g on all nodes .*held \[1 0 1 0\]`,
			},
			never: `^!(free|long)`,
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := runBuilder(t, c.scenario, c.profile)
			requireLines(t, describeRun(timeline.OfRun(r, r.History.Events())), c.want, c.never)
		})
	}
}

// The Steps table and "Step by step" must agree on the end of a lag, which can come after the counters exist.
func TestLagIsShadedUntilTheListenersHaveRun(t *testing.T) {
	for _, c := range []struct {
		delayed       string
		lacksCounters bool
	}{
		{"wlm.map_write_end", false},
		{"applier.notify", true},
	} {
		t.Run(c.delayed, func(t *testing.T) {
			r := runBuilder(t, `cluster: {managers: 1, data: 1}
steps:
  - {at: 1s, delay: `+c.delayed+`, node: d1, by: 2s, for: 1500ms}
  - {at: 2s, put_group: g, node_limit: 1}
  - {at: 3s, search: early, group: g, via: d1}
  - {at: 5s, search: late, group: g, via: d1}`, "")
			got := timeline.OfRun(r, r.History.Events())
			shaded := map[string]bool{}
			for _, row := range got.Rows {
				shaded[row.Name] = shaded[row.Name] || row.Lag
			}
			require.True(t, shaded["early"])
			require.False(t, shaded["late"])
			require.Regexp(t, `│ search "early"(?s:.*)└ d1(?s:.*)search "late"`, report.Steps(r))
			require.Equal(t, c.lacksCounters, strings.Contains(strings.Join(describeRun(got), "\n"), "has no counters yet"))
		})
	}
}

// The owner frees the permit of a search after a delay, or never. Only the time and the faults show why.
func TestReleaseIsCalledLostOnlyIfNothingElseExplainsTheDelay(t *testing.T) {
	step := func(at time.Duration, kind probe.Step, node, detail string) history.Event {
		return history.Event{At: at, Kind: string(kind), Node: node, Incarnation: 1, Search: "a", Group: "g", Bucket: 7, Limit: 1, Detail: detail}
	}
	freed := func(at time.Duration) history.Event { return step(at, probe.SharedReturn, "d1", "m1") }
	for _, c := range []struct {
		later []history.Event
		want  string
	}{
		{[]history.Event{freed(2005 * time.Millisecond)}, `^a releases its shared permit \|`},
		{[]history.Event{freed(42 * time.Second)}, `^a releases its shared permit, but d1 counts the permit for another 40 s`},
		{[]history.Event{freed(352 * time.Second)}, `^!a .*the release is lost: d1 counts the permit for another 350 s(?s:.*)^d1 reclaims(?s:.*)fate=lost`},
		{[]history.Event{{At: 351 * time.Second, Kind: history.FaultEnd}, freed(352 * time.Second)}, `^a releases its shared permit, but d1 counts`},
		{[]history.Event{{At: 9 * time.Second, Kind: history.Settled}}, `^!a .*the release is lost: d1 counts the permit until the run ends`},
		{[]history.Event{{At: 9 * time.Second, Kind: history.NodeCrashed, Node: "d1", Incarnation: 1}}, `^a .*until that node goes down`},
		{nil, `^a releases its shared permit \|`}, // The history was cut off.
	} {
		events := append([]history.Event{
			{At: time.Second, Kind: history.RequestSent, Node: "m1", Search: "a"},
			step(time.Second, probe.CoordinatorRead, "m1", "group shared=1"), step(time.Second, probe.SharedAsk, "m1", "group"),
			step(time.Second, probe.SharedGrant, "d1", "m1"), step(time.Second, probe.SharedAnswered, "m1", "granted"),
			step(2*time.Second, probe.Released, "m1", ""),
		}, c.later...)
		requireLines(t, describeRun(timeline.OfRun(&result.Result{}, events)), []string{c.want}, "")
	}
}

func TestCrashEndsANestedSearch(t *testing.T) {
	r := runBuilder(t, `cluster: {managers: 1, data: 2, indices: {logs: {}, users: {takes: 5s}}}
groups: {g: {node_limit: 2}}
steps:
  - {at: 500ms, search: earlier, index: logs, group: g, via: d1}
  - {at: 1s, search: a, index: logs, group: g, via: d1, lookups: [users]}
  - {at: 2s, crash: d1, for: 1s}`, "submitted")
	got := timeline.OfRun(r, r.History.Events())

	crash := got.Rows[slices.IndexFunc(got.Rows, func(row *timeline.RunRow) bool { return row.Text == "crashes" })]
	require.Len(t, crash.Kills, 2, "search a and its nested search")
	for _, place := range crash.Kills {
		require.Equal(t, crash.Number, got.Clients[place-1].Released)
	}
}

func TestAttemptsOfALoadHaveTheLatencyThatItsClientsSaw(t *testing.T) {
	r := runBuilder(t, small+"load: {web: {via: [d1], every: 20ms, for: 2s, takes: 10ms}}", "")
	var latencies []float64
	for _, c := range timeline.OfRun(r, r.History.Events()).Clients {
		require.Equal(t, "web", c.Series)
		latencies = append(latencies, c.LatencyMS)
	}
	slices.Sort(latencies)
	require.InDelta(t, r.Loads["web"].Latency.P50, latencies[len(latencies)/2], 1)
}

func TestHistoryFileHasTheTimelineOfItsEvents(t *testing.T) {
	r := runBuilder(t, small+"groups: {g: {node_limit: 1}}\nload: {web: {group: g, every: 20ms, for: 1s, takes: 50ms}}", "")
	var file strings.Builder
	written := r.History.Header(r.Name(), r.Seed, r.Profile)
	require.NoError(t, r.History.Write(&file, written))

	header, got, err := timeline.ReadRun(r, strings.NewReader(file.String()))
	require.NoError(t, err)
	require.Equal(t, written, header)
	require.Equal(t, describeRun(timeline.OfRun(r, r.History.Events())), describeRun(got))

	_, got, err = timeline.ReadRun(r, strings.NewReader(strings.TrimSuffix(file.String(), "\n")))
	require.ErrorContains(t, err, "missing final newline")
	require.Nil(t, got)
}

// A history is cut off after any event when it reaches its limit.
func TestEveryBeginningOfAHistoryHasATimeline(t *testing.T) {
	r := runBuilder(t, `cluster: {managers: 1, data: 1}
groups: {g: {node_limit: 1, shared_limit: 1, by: username}}
steps:
  - {at: 1s, search: a, group: g, user: al, via: m1, takes: 2s, every: 100ms, times: 3}
  - {at: 1500ms, delay: wlm.map_write_begin, node: d1, for: 1s}
  - {at: 1500ms, put_group: h, node_limit: 1}
  - {at: 2s, crash: d1, for: 1s}`, "")
	events := r.History.Events()
	for length := range events {
		for _, row := range timeline.OfRun(r, events[:length]).Rows {
			require.NotEmpty(t, row.Text, "row %d of %d events", row.Number, length)
			require.NotContains(t, row.Text, "is lost", "after %d events", length)
		}
	}
}

func TestWhatAHistoryLacksIsUnknown(t *testing.T) {
	r := runBuilder(t, small+`groups: {g: {shared_limit: 1}}
steps:
  - {at: 1s, search: a, group: g, via: m1, takes: 9s, every: 100ms, times: 2}
  - {at: 2s, put_group: g, shared_limit: 3}
  - {at: 3s, search: b, group: g, via: m1}
  - {at: 4s, leave: d2}
  - {at: 4001ms, crash: d2, for: 1s}`, "")
	r.Timeline = nil
	events := slices.DeleteFunc(r.History.Events(), func(e history.Event) bool { return e.Kind == string(probe.SharedAnswered) })
	got := timeline.OfRun(r, events)

	requireLines(t, describeRun(got), []string{`^a#2 is throttled \|.*shared limit 1$`, `^b searches.*shared limit unknown$`, `\(1 other or unknown\).* limit \[1 3\]`}, "")
	leave := got.Faults[slices.IndexFunc(got.Faults, func(c result.Change) bool { return c.Description == "d2 leaves" })]
	require.InDelta(t, 0.001, leave.To-leave.From, 1e-6, "the crash ends the leave")
}
