package size_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/sizing/size"
)

// underLimit is like an import of a node whose group "jobs" throttles. The load of that group is only what the limit
// has admitted. It delays the searches of "web" under a limit of 4 or more, but never for 5 s.
const underLimit = `
imported: {throttled_share: {jobs: 0.3}}
cluster: {data: 1, workers: 4, indices: {logs: {shards: 1}}}
groups: {web: {}, jobs: {node_limit: 2}}
load:
  site: {group: web, via: d1, rate: 10/s, takes: 10ms, for: 10s}
  batch: {group: jobs, via: d1, rate: 8/s, takes: 400ms, for: 10s}
`

const doNotRaise = "Do not raise or remove a limit"

// question returns the options for some goals, which are separated by commas.
func question(goals string, set ...string) size.Options {
	return size.Options{Goals: strings.Split(goals, ", "), Set: set, Runs: 1, Seed: 1}
}

func TestThrottlingClusterGetsNoLimitForAGoalThatNeedsProtection(t *testing.T) {
	const counted = "imported: {throttled_share: {jobs: 0.3}}"
	for _, row := range []struct {
		name    string
		options size.Options
	}{
		{"met without a limit", question("web.p95 < 5s")},
		{"met under a higher limit", question("web.p95 < 50ms")},
		{"latency of the throttled group", question("jobs.p95 < 5s")},
		{"rejections", question("web.rejected < 1%")},
		{"beside a goal on throttled", question("web.p95 < 5s, jobs.throttled < 5%")},
		{"beside a goal on served", question("web.p95 < 5s, jobs.served > 95%")},
		{"served of another group", question("web.served > 99%, jobs.throttled < 5%")},
		{"a higher limit comes closest", question("web.p95 < 50ms, jobs.throttled < 1%")},
		{"listed limits", question("web.p95 < 50ms", "groups.jobs.node_limit=2,3,8")},
		{"listed shared limits", question("web.p95 < 50ms", "groups.jobs.shared_limit=none,1,8")},
		{"another setting", question("web.p95 < 50ms", "cluster.workers=4,8")},
		{"node down", withDown("c1", question("web.p95 < 50ms", "cluster.coordinators=2"))},
	} {
		t.Run(row.name, func(t *testing.T) {
			row.options.Runs = 4
			before := answer(t, writeFile(t, strings.Replace(underLimit, counted, "", 1)), row.options)
			require.NotContains(t, before.Sizing.Answer[0], doNotRaise)

			for _, evidence := range []string{counted, "imported: {distortions: [{kind: retries, count: 30}]}"} {
				r := answer(t, writeFile(t, strings.Replace(underLimit, counted, evidence, 1)), row.options)
				s := r.Sizing
				require.Contains(t, s.Answer[0], doNotRaise)
				require.Nil(t, s.Recommended)
				require.Nil(t, s.Range)
				require.Nil(t, s.Requests)
				require.Nil(t, s.IndependentSenders)
				require.NotContains(t, strings.Join(s.Answer, " "), "wlmsim run", "no command names a limit")
				require.Equal(t, before.Sizing.Lines, s.Lines, "the table stays")
				require.Equal(t, before.Verdict, r.Verdict, "the exit code stays")
			}
		})
	}
}

func TestThrottlingClusterGetsNoLimitForANodeDown(t *testing.T) {
	const advice = "With node c1 down"
	text := func(set ...string) string {
		o := question("web.p95 < 50ms", append(set, "cluster.coordinators=2")...)
		return strings.Join(answer(t, writeFile(t, underLimit), o).Sizing.Answer, " ")
	}
	require.Contains(t, text("imported.throttled_share={}"), advice)
	require.NotContains(t, text(), advice)
}

func TestQuestionsThatThrottlingDoesNotAffect(t *testing.T) {
	const retries = "imported.distortions=[{kind: retries, count: 30}]"
	for _, row := range []struct {
		name, want string
		options    size.Options
	}{
		{"the limit throttles nothing", "^Without a limit", question("web.p95 < 5s", "imported.throttled_share={}")},
		{"it throttles 1%", "^Without a limit", question("web.p95 < 5s", "imported.throttled_share={jobs: 0.01}")},
		{"goal on throttled", `^Start with .*"jobs"`, question("jobs.throttled < 5%")},
		{"served of the sized group", `^Start with .*"jobs"`, question("jobs.served > 95%")},
		{"only another group throttles", `^Start with .*"web"`, withRuns(4, question("web.p95 < 5s, web.throttled < 1%", retries))},
		{"protection from another group", `^Start with .*"jobs"`, question("web.p95 < 50ms", "imported.throttled_share={web: 0.3}")},
	} {
		t.Run(row.name, func(t *testing.T) {
			r := answer(t, writeFile(t, underLimit), row.options)
			require.Regexp(t, row.want, r.Sizing.Answer[0])
			require.Equal(t, check.Passed, r.Verdict)
		})
	}
}

// The replay of this log admits its throttled searches, and so is marked as one with queueing.
func TestImportOfLiveNodesUnderALimitGetsNoAllClear(t *testing.T) {
	testenv.Slow(t)
	const path = "testdata/under-a-limit.yaml"
	for _, goals := range []string{"web.p95 < 300ms", "web.p95 < 300ms, reports.throttled < 5%"} {
		r := answer(t, path, question(goals))
		require.Contains(t, r.Sizing.Answer[0], doNotRaise, goals)
		require.Nil(t, r.Sizing.Recommended, goals)
		require.Empty(t, r.Sizing.Concurrency, goals)
		require.Equal(t, check.Passed, r.Verdict, goals)
	}
	require.NotNil(t, answer(t, path, question("reports.throttled < 5%")).Sizing.Recommended)

	// The group may have been quiet while import read the counters. The 429s of another group do not clear it.
	for _, share := range []string{"0.002", "0.05", "0.9"} {
		quiet := question("web.p95 < 300ms, reports.throttled < 5%", "imported.throttled_share={web: "+share+"}")
		require.Contains(t, answer(t, path, quiet).Sizing.Answer[0], doNotRaise, share)
	}
	// "web" has no limit, and "reports" throttles, so the log's 429s are not those of "web".
	require.NotNil(t, answer(t, path, question("web.p95 < 300ms, web.throttled < 1%")).Sizing.Recommended)
}

func TestAllClearForOneGroupSaysToKeepTheLimitOfAnother(t *testing.T) {
	s := answer(t, writeFile(t, underLimit), question("web.p95 < 5s", "groups.web.node_limit=5,10")).Sizing
	require.Regexp(t, `^Without a limit, .* Keep the limit of group "jobs"`, strings.Join(s.Answer[:s.Summary], " "))
}

func TestEnforcedLimitWithholdsTheAnswerIfTheLogComesClose(t *testing.T) {
	const imported = `
cluster: {data: 1, processors: 4, workers: 20, indices: {logs: {shards: 1}}}
groups: {web: {}, jobs: {node_limit: 4}, other: {}}
load: {requests: {via: d1, trace: log.csv}}
`
	log := "time,group,takes,node\n" // Up to four searches of "jobs" overlap.
	for at := 0; at < 5000; at += 250 {
		log += fmt.Sprintf("%dms,web,10ms,d1\n%[1]dms,other,10ms,d1\n%[1]dms,jobs,900ms,d1\n", at)
	}
	const (
		recorded = "load: {recorded: {via: trace, trace: log.csv}}\nexpect: [load.recorded.throttled == 0]"
		planned  = "planned: {group: jobs, via: d1, rate: 50/s, takes: 1s, for: 5s}"
		fast     = "web.p95 < 5s"
		many429s = "imported.distortions=[{kind: retries, count: 30}]"
		refusal  = `^No limit .* group "jobs" may have throttled .*` + doNotRaise
		allClear = `^Without a limit, .* If group "jobs" throttles searches at times, keep its limit`
	)
	for _, row := range []struct {
		name, from, to, want string
		options              size.Options
	}{
		{"reached", "", "", refusal + ".*list its limits with --set", question(fast)},
		{"listing other limits would not help", "", "", refusal + `.*may be\. This answer rests on [^.]*\.$`, question("jobs.p95 < 5s")},
		{"two goals", "", "", refusal, question(fast + ", jobs.throttled < 5%")},
		{"--set does not change the cluster", "", "", refusal, question(fast, "groups.jobs.node_limit=20,30")},
		{"half reached", "limit: 4", "limit: 8", refusal, question(fast)},
		{"shared limit", "node_limit: 4", "shared_limit: 50", refusal, question(fast)},
		{"inexact log", "limit: 4", "limit: 50", refusal, question(fast, "imported.distortions=[{kind: coarse_times}]")},
		{"far from the limit", "limit: 4", "limit: 9", allClear, question(fast)},
		{"monitor mode", "limit: 4", "limit: 4, resiliency_mode: monitor", allClear, question(fast)},
		{"workload management is not enabled", "", "", allClear, question(fast, "imported.limits_not_enforced=true")},
		{"recording", "load: {requests: {via: d1, trace: log.csv}}", recorded, allClear, question(fast)},
		{"corrected log", "limit: 4", "limit: 9", allClear, question(fast, "imported.distortions=[{kind: overlap}]")},
		{"the counters saw a 429", "limit: 4", "limit: 50", refusal, question(fast, "imported.throttled_share={jobs: 0.001}")},
		{"absent from the log", "jobs: {node_limit: 4}", "jobs: {}, quiet: {node_limit: 4}", `^No limit .* "quiet" may have`, question(fast)},
		{"idle, and a second goal", "limit: 4", "limit: 9", `^Start with .*"jobs"`, question(fast + ", jobs.throttled < 5%")},
		{"idle, and other settings", "limit: 4", "limit: 9", allClear, question(fast, "cluster.workers=10,20")},
		{
			"idle, and a planned load", "4}, other: {}}\nload: {", "9}, other: {}}\nload: {" + planned + ", ",
			`^Start with .*"jobs"`, question("web.p95 < 100ms"),
		},
		{
			"absent from the log, but planned", "jobs: {node_limit: 4}, other: {}}\nload: {",
			"jobs: {}, other: {}, new: {node_limit: 4}}\nload: {" + strings.Replace(planned, "jobs", "new", 1) + ", ",
			`^No limit .* "new" may have`, question("web.p95 < 100ms"),
		},
		{"429s in monitor mode", "limit: 4", "limit: 4, resiliency_mode: monitor", doNotRaise, question(fast, many429s)},
		{"429s, and the limit is gone", "node_limit: 4", "", doNotRaise, question(fast, many429s)},
		{"429s, and a group without a limit", "", "", `^Start with .*"web"`, question(fast+", web.throttled < 1%", many429s)},
		{"listed limits of another group", "", "", `^Without a limit, .* Keep the limit of group "jobs"`, question(fast, "groups.other.node_limit=1,2")},
		{"another group's own limit", "", "", `^Start with .*"other"`, question(fast + ", other.throttled < 1%")},
		{"goal on throttled", "", "", `^Start with .*"jobs"`, question("jobs.throttled < 5%")},
		{"no cluster was seen", "processors: 4, ", "", `^Without a limit[^.]*\. This answer rests on [^.]*\.$`, question(fast)},
	} {
		t.Run(row.name, func(t *testing.T) {
			path := writeFile(t, strings.Replace(imported, row.from, row.to, 1))
			require.NoError(t, os.WriteFile(filepath.Join(filepath.Dir(path), "log.csv"), []byte(log), 0o666))
			s := answer(t, path, row.options).Sizing
			require.Regexp(t, row.want, strings.Join(s.Answer[:s.Summary], " "))
		})
	}
}

func TestEnforcedLimitWithholdsTheAnswerWithoutALog(t *testing.T) {
	_, written, _ := strings.Cut(underLimit, "{jobs: 0.3}}")
	text := func(file string) string {
		// The key "processors" makes size assume that an import has seen the cluster, and so its real limits.
		o := question("web.p95 < 5s", "cluster.processors=8")
		return strings.Join(answer(t, writeFile(t, file), o).Sizing.Answer, " ")
	}
	require.Contains(t, text("imported: {warnings: [a guess]}"+written), doNotRaise)
	require.Regexp(t, "^Without a limit", text(written))
	require.NotContains(t, text(written), "keep its limit")
}

func TestLogs429sAreNotThoseOfAGroupThatTheUserHasAdded(t *testing.T) {
	path := writeFile(t, `
imported: {distortions: [{kind: retries, count: 1}]}
cluster: {data: 1, workers: 4, indices: {logs: {shards: 1}}}
groups: {web: {}, jobs: {}}
load:
  site: {group: web, via: d1, trace: log.csv}
  planned: {group: jobs, via: d1, rate: 20/s, takes: 400ms, for: 10s}
`)
	log := "time,takes\n"
	for i := range 200 {
		log += fmt.Sprintf("%dms,10ms\n", 50*i)
	}
	require.NoError(t, os.WriteFile(filepath.Join(filepath.Dir(path), "log.csv"), []byte(log), 0o666))

	require.Regexp(t, `^Start with .*"jobs"`, answer(t, path, question("web.p95 < 100ms")).Sizing.Answer[0])
}
