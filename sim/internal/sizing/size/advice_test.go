package size_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/report"
	"github.com/wlmsim/wlmsim/sim/internal/sizing/importer"
	"github.com/wlmsim/wlmsim/sim/internal/sizing/size"
	"github.com/wlmsim/wlmsim/sim/result"
)

const (
	perUserShop = "groups: {shop: {by: username, node_limit: none}}\n"
	namedUser   = "cluster: {coordinators: 3}\n" + perUserShop + `load:
  people: {group: shop, users: 20, rate: 5/s, for: 20s, takes: 80ms}
  etl: {group: shop, user: etl, rate: 60/s, for: 20s, takes: 100ms}`
	noisyUser = "cluster: {coordinators: 3, workers: 200}\n" + perUserShop + `load:
  web: {group: shop, users: 20, rate: 8/s, for: 15s, takes: 300ms}
  etl: {group: shop, user: etl, rate: 25/s, for: 15s, takes: 1s}`
	sameUsers = "cluster: {coordinators: 3}\n" + perUserShop + `load:
  web: {group: shop, users: 20, burst: 5, every: 1s, for: 5s, takes: 300ms}
  app: {group: shop, users: 20, burst: 5, every: 1s, for: 5s, takes: 300ms, via: c1}`
	twoGroups = `cluster: {coordinators: 3, workers: 200}
users: {ann: [analyst], cy: [ops]}
groups: {shop: {by: username, node_limit: none}, bi: {by: role, node_limit: none}}
load:
  web: {group: shop, users: 20, rate: 8/s, for: 15s, takes: 300ms}
  a: {group: bi, user: ann, rate: 12/s, for: 15s, takes: 300ms}
  c: {group: bi, user: cy, rate: 12/s, for: 15s, takes: 300ms}`
	protectedUsers = "cluster: {coordinators: 2, data: 2, workers: 4, indices: {logs: {shards: 2}}}\n" + perUserShop + `load:
  web: {group: shop, users: 20, rate: 10/s, for: 15s, takes: 20ms}
  etl: {group: shop, user: etl, rate: 20/s, for: 15s, takes: 400ms}`
	retryingPanels = `cluster: {coordinators: 1}
groups: {shop: {node_limit: none}}
load: {dash: {group: shop, burst: 12, every: 1s, for: 5s, takes: 100ms, retry: {attempts: 4, wait: 200ms}}}`
	roundRobinShop = `cluster: {coordinators: 3, workers: 200}
groups: {shop: {node_limit: none}}
load: {web: {group: shop, rate: 30/s, for: 15s, takes: 300ms}}`
)

func textOf(t *testing.T, r *result.Result, o report.Options) string {
	var text strings.Builder
	require.NoError(t, report.Sizing(&text, r, o))
	return text.String()
}

func TestAnswerClaimsOnlyWhatWasSized(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	const shop, web = "shop.throttled < 2%", "web.throttled < 2%"
	rows := []struct {
		name, file string
		goals      []string
		limits     string
		says       []string
		omits      []string
	}{
		{
			"a named user decides the limit", namedUser, []string{"shop.throttled < 3%"}, "4",
			[]string{`The result is the same with a single busy user for load "people" and a single coordinating node for load "people".`},
			[]string{"too high", "receives all searches", `omit "by"`},
		},
		{
			"the worst node is the one that the file names", sameUsers, []string{shop}, "10",
			[]string{"a single busy user. ", "receives all searches", `omit "by"`}, nil,
		},
		{
			"the file rules that node out", strings.Replace(sameUsers, "300ms}", "300ms, via: [c2, c3]}", 1), []string{shop}, "5",
			[]string{`a single coordinating node for load "web"`}, []string{"receives all searches"},
		},
		{
			"only a small load rules that node out", sameUsers + "\n  small: {group: shop, users: 2, burst: 1, via: [c2, c3]}", []string{shop}, "10",
			[]string{"receives all searches"}, nil,
		},
		{
			"a named user's node does not separate the guessed loads",
			strings.Replace(sameUsers, "via: c1", "via: [c2, c3]", 1) + "\n  etl: {group: shop, user: etl, burst: 1, via: c1}", []string{shop}, "10",
			[]string{"receives all searches"}, []string{`omit "by"`},
		},
		{
			"a worst case that lacks a goal needs the same limit",
			"cluster: {coordinators: 3}\n" + perUserShop + "load:\n  web: {group: shop, users: 2, burst: 18}\n  etl: {group: shop, user: etl, burst: 8, via: c1}",
			[]string{"user-2.throttled < 2%", "etl.throttled < 2%"}, "8", nil, []string{"The result is the same"},
		},
		{
			"only the goal that the worst case lacks needs the limit",
			perUserShop + "load:\n  web: {group: shop, users: 2, burst: 12, via: d1}\n  etl: {group: shop, user: etl, burst: 1}",
			[]string{"user-2.throttled < 2%", "etl.throttled < 2%"}, "6", nil, []string{"too high"},
		},
		{
			"the limit still restrains a noisy user", noisyUser, []string{web}, "8",
			[]string{`assumes a single busy user for load "web"`, "--set=groups.shop.by=group", "it counts all searches of a group"},
			[]string{`omit "by"`, "should grow"},
		},
		{
			"a per-role group is not sized as a whole", twoGroups, []string{shop, "bi.throttled < 2%"}, "8 3",
			[]string{`omit "by" from the requests for group "shop"`, "--set=groups.bi.by=group"},
			[]string{`requests for group "bi"`},
		},
		{
			"the worst case lacks the goal's user", noisyUser, []string{"user-2.throttled < 10%"}, "1",
			[]string{"over the users and nodes as evenly as in the file"}, []string{"probably", "no value tried", "too high"},
		},
		{
			"the worst case still applies to the other goals", noisyUser, []string{web, "user-2.throttled < 10%"}, "8",
			[]string{`assumes a single busy user for load "web"`, "as evenly as in the file"}, []string{"probably"},
		},
		{
			"no limit is enough in the worst case", protectedUsers, []string{"web.p95 < 150ms", web}, "1",
			[]string{"It may not meet your goals.", "However, no value tried is enough with"}, []string{"probably"},
		},
		{
			"clients retry", retryingPanels, []string{shop}, "3",
			[]string{"only if its last attempt gets a 429", "it counts first attempts"}, []string{"should grow"},
		},
		{
			"clients retry only a 503", strings.Replace(retryingPanels, "attempts: 4", "attempts: 4, statuses: [503]", 1), []string{shop}, "12",
			[]string{"should grow by under 2%"}, []string{"last attempt"},
		},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			r := answer(t, writeFile(t, row.file), size.Options{Goals: row.goals, Seed: 1, Runs: 10})
			require.Equal(t, row.limits, strings.Join(r.Sizing.Recommended, " "))
			for _, verbose := range []bool{false, true} {
				text := textOf(t, r, report.Options{Verbose: verbose})
				for _, phrase := range row.says {
					require.Contains(t, text, phrase)
				}
				for _, phrase := range row.omits {
					require.NotContains(t, text, phrase)
				}
			}
		})
	}
}

func TestBriefAnswerBeginsWithTheLimitAndEndsWithMonitorMode(t *testing.T) {
	r := answer(t, writeFile(t, roundRobinShop), size.Options{Goals: []string{"shop.throttled < 2%"}, Seed: 1, Runs: 10})
	brief := textOf(t, r, report.Options{})
	require.Regexp(t, `^Start with node_limit 6 .*\nIf your clients .* use 8\.\nNext, .*\n\n`+
		`6 is the smallest limit .* To simulate .*"via: coordinators"\. This answer rests on .*\. To allow for node c1 down, .* --down c1\n\n`+
		`(# .*\nPUT .*\n\{.*\n){3}\n`+
		`In _wlm/stats, .*total_completions must rise.* should grow by under 2% .* --verbose\.\n$`, brief)

	verbose := textOf(t, r, report.Options{Verbose: true})
	for _, detail := range []string{"search.request.took.total", "That is its share in the scenario", "node_limit applies to each"} {
		require.NotContains(t, brief, detail)
		require.Contains(t, verbose, detail)
		require.Contains(t, strings.Join(r.Sizing.Answer, " "), detail)
	}

	// A wrapped comment must stay a comment if the requests are pasted.
	requests := strings.Split(textOf(t, r, report.Options{Width: 80}), "\n\n")[2]
	for line := range strings.Lines(requests) {
		require.Regexp(t, `^(# .{1,78}|PUT .*|\{.*)\n?$`, line)
	}
}

// dashboardLog has bursts of nine searches. nodeOf returns the node of the search with a number, or "".
func dashboardLog(nodeOf func(search int) string) string {
	log := "time,user,index,duration,node\n"
	for i := range 30 * 9 {
		log += fmt.Sprintf("2026-03-04T10:00:%02d.%03dZ,user%d,logs,300ms,%s\n", i/9, 7+i%9, i/9%6, nodeOf(i))
	}
	return log
}

func noNode(int) string { return "" }

func importWith(t *testing.T, log string, seen *importer.Cluster) string {
	requests, err := readLogs([]string{writeFile(t, log)}, importer.LogOptions{})
	require.NoError(t, err)
	return writeImport(t, requests, seen)
}

// clusterWithShares returns a cluster with one data node for each share of the searches.
func clusterWithShares(shares ...float64) *importer.Cluster {
	seen := &importer.Cluster{Indices: []importer.Index{{Name: "logs", Shards: 1}}}
	for i, share := range shares {
		seen.Nodes = append(seen.Nodes, importer.Node{Name: fmt.Sprint("n", i), Data: true, Workers: 13, Queue: 1000, Share: share})
	}
	return seen
}

func TestLogWithoutNodesNeedsAnAssumptionOnlyIfSeveralNodesCoordinate(t *testing.T) {
	rows := []struct {
		name    string
		shares  []float64
		assumes bool
	}{
		{"three coordinators", []float64{0.33, 0.33, 0.34}, true},
		{"unknown shares", []float64{0, 0, 0}, true},
		{"one coordinator", []float64{1, 0, 0}, false},
		{"one node", []float64{0}, false},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			path := importWith(t, dashboardLog(noNode), clusterWithShares(row.shares...))
			s := answer(t, path, goal(fewThrottled)).Sizing
			require.Equal(t, []string{"9"}, s.Recommended)
			require.Equal(t, row.assumes, s.Kind == "range")
			require.Equal(t, row.assumes, strings.Contains(strings.Join(s.Brief, " "), "The log does not say which node"))
		})
	}
}

// An even spread has the most permits in total, and is tried as the worst case for a latency.
func TestUnknownNodesAreNoRiskForAGoalOnLatency(t *testing.T) {
	path := importWith(t, dashboardLog(noNode), clusterWithShares(0.33, 0.33, 0.34))
	s := answer(t, path, goal("user1.p95 < 350ms", "cluster.workers=1", "cluster.indices.logs.replicas=2")).Sizing
	require.NotContains(t, strings.Join(s.Answer, " "), "probably")
}

func TestLogThatLacksSomeNodesGetsAWarning(t *testing.T) {
	rows := []struct {
		name         string
		every, nodes int // The log names the node of every n-th search, and has this many nodes.
		want         string
	}{
		{"a third has a node", 3, 3, "66% of the searches have no node, .* allows for the worst case"},
		{"only one node is named", 3, 1, "66% of the searches have no node, .* allows for the worst case"},
		{"all have a node", 1, 3, ""},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			log := dashboardLog(func(i int) string {
				if i%row.every > 0 {
					return ""
				}
				return fmt.Sprint("n", i/9%row.nodes)
			})
			brief := strings.Join(answer(t, importWith(t, log, nil), goal(fewThrottled)).Sizing.Brief, " ")
			require.Equal(t, row.want != "", strings.Contains(brief, "Warning"), brief)
			require.Regexp(t, row.want, brief)
		})
	}
}

func TestRuleWithPseudonymsSaysSo(t *testing.T) {
	rule := func(users, roles []string) (r importer.Rule) {
		r.Group, r.Indices, r.Principal.Username, r.Principal.Role = "logs", []string{"logs"}, users, roles
		return r
	}
	seen := clusterWithShares(1)
	seen.Groups = []importer.Group{{ID: "logs", Name: "logs", ResiliencyMode: "enforced"}}
	seen.Rules = []importer.Rule{rule([]string{"user1"}, nil), rule(nil, []string{"staff*"}), rule(nil, nil)}

	for _, keepNames := range []bool{false, true} {
		requests, err := readLogs([]string{writeFile(t, dashboardLog(noNode))}, importer.LogOptions{KeepNames: keepNames})
		require.NoError(t, err)
		rules := answer(t, writeImport(t, requests, seen), goal(fewThrottled)).Sizing.Requests[3:]
		require.Len(t, rules, 3)
		for i, hasNames := range []bool{true, true, false} {
			require.Equal(t, hasNames && !keepNames, strings.Contains(rules[i].BriefWhen, "pseudonyms"), "%s", rules[i].Body)
		}
	}
}

func TestNextStepLeadsToPollsOnlyIfTheyCanHelp(t *testing.T) {
	const polls, monitorFirst, monitor = "^Next, get better data from", "^Next, put the group in monitor mode .* --poll$", "^Next, try the limit"
	const imported = "imported.distortions=[{kind: nodes}, {kind: retries, count: %d}]"
	rows := []struct {
		name, want string
		set        []string
	}{
		{"an inexact log", polls, nil},
		{"one 429", polls, []string{fmt.Sprintf(imported, 1)}},
		{"many 429s", "if a group's limit caused the 429s, first put that group in monitor mode.* --poll$", []string{fmt.Sprintf(imported, 27)}},
		{"the cluster throttled many", monitorFirst, []string{"imported.throttled_share={logs: 0.2}"}},
		{"the cluster throttled few", polls, []string{"imported.throttled_share={logs: 0.001}"}},
		{"another group throttled", polls, []string{"imported.throttled_share={shop: 0.2}"}},
		{"a per-role limit", monitor, []string{"groups.logs.by=role"}},
	}
	log := strings.NewReplacer("user,", "user,roles,", ",logs,", ",staff,logs,").Replace(dashboardLog(noNode))
	path := importWith(t, log, nil)
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			require.Regexp(t, row.want, answer(t, path, goal(fewThrottled, row.set...)).Sizing.Answer[1])
		})
	}
}

func TestRuleFromCountersMatchesNoOtherSeries(t *testing.T) {
	const file = `
imported: {users_assumed: true}
cluster: {indices: {app-2027.01.03: {}, %s: {}}}
groups: {app: {node_limit: none}}
load: {app: {group: app, index: app-2027.01.03, burst: 1}}`
	for other, want := range map[string]string{"shop": "app-*", "app-audit": "app-2*", "app-2fa": "app-2027.01.03"} {
		rule := answer(t, writeFile(t, fmt.Sprintf(file, other)), goal("app.throttled < 2%")).Sizing.Requests[3]
		require.Contains(t, string(rule.Body), `"index_pattern":["`+want+`"]`)
	}

	undated := strings.ReplaceAll(fmt.Sprintf(file, "shop"), "app-2027.01.03", "app_")
	require.Contains(t, string(answer(t, writeFile(t, undated), goal("app.throttled < 2%")).Sizing.Requests[3].Body), `["app_*"]`)
}

func TestClientsThatGiveUpBecauseOfTheLimitAreNamedBesideIt(t *testing.T) {
	const file = `
cluster: {coordinators: 3, workers: 300}
groups: {shop: {node_limit: none}}
load: {web: {group: shop, rate: 8/s, for: 30s, via: coordinators, %s}}`
	const backoff = "takes: 500ms, retry: {attempts: 6, wait: 1s, factor: 2}"
	rows := []struct {
		name, load string
		warns      bool
	}{
		{"a deadline ends the retries", backoff + ", cancel_after: 10s", true},
		{"no deadline", backoff, false},
		{"as many give up without a limit", "takes: {p50: 20ms, p99: 1s}, cancel_after: 100ms, retry: {attempts: 2}", false},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			path := writeFile(t, fmt.Sprintf(file, row.load))
			s := answer(t, path, goal("shop.throttled < 2%")).Sizing
			require.Equal(t, row.warns, strings.Contains(strings.Join(s.Answer, " "), "give up on"), s.Answer)
			if !row.warns {
				return
			}
			require.Regexp(t, `^Warning: with node_limit 1, the clients give up on \d\d% .* such as --goal 'shop.served > 98%'$`, s.Brief[1])
			require.Equal(t, s.Brief[1], s.Answer[1])

			limit := number(t, answer(t, path, goal("shop.served > 98%")).Sizing.Recommended[0])
			again := simulateAgain(t, withLimit(t, path, limit), "shop", "")
			require.Greater(t, again.Share(again.Served), 0.96)
		})
	}
}

// Without "except", the offered goal would be sized to serve mallory too.
func TestGoalOnServedKeepsTheBoundAndTheExceptedUsers(t *testing.T) {
	path := writeFile(t, `
cluster: {coordinators: 3, workers: 300}
groups: {shop: {by: username, node_limit: none}}
load:
  web: {group: shop, user: ann, rate: 8/s, for: 30s, via: coordinators, takes: 500ms,
    retry: {attempts: 6, wait: 1s, factor: 2}, cancel_after: 10s}
  bad: {group: shop, user: mallory, rate: 80/s, for: 30s, via: coordinators, takes: 500ms}`)
	for asked, offered := range map[string]string{
		"shop.throttled < 2% except mallory":  "shop.served > 98% except mallory",
		"shop.throttled <= 7% except mallory": "shop.served >= 93% except mallory",
		"web.throttled < 1.5%":                "web.served > 98.5%",
	} {
		require.Contains(t, strings.Join(answer(t, path, goal(asked)).Sizing.Answer, " "), "--goal '"+offered+"'")
		limit := number(t, answer(t, path, goal(offered)).Sizing.Recommended[0])
		require.Less(t, limit, 10, "mallory has about 13 searches in flight on each node")
	}
}

func TestGoalOnServedCanBeMetAlthoughSomeGiveUpWithoutALimit(t *testing.T) {
	path := writeFile(t, `
cluster: {coordinators: 3, workers: 300}
groups: {shop: {node_limit: none}}
load:
  web: {group: shop, rate: 8/s, for: 30s, via: coordinators, takes: {p50: 200ms, p99: 15s},
    retry: {attempts: 6, wait: 1s, factor: 2}, cancel_after: 10s}`)
	warning := strings.Join(answer(t, path, withRuns(14, goal("web.throttled < 0.1%"))).Sizing.Answer, " ")
	offered := regexp.MustCompile(`such as --goal '(.*?)'`).FindStringSubmatch(warning)
	require.NotNil(t, offered, warning)
	require.NotEmpty(t, answer(t, path, withRuns(14, goal(offered[1]))).Sizing.Recommended, offered[1])
}

func TestClientsThatGiveUpAreNamedForEachCaseThatTheAnswerCovers(t *testing.T) {
	const file = `
cluster: {coordinators: 3, workers: 300}
groups: {shop: {node_limit: none, by: username}}
load: {web: {group: shop, for: 1m, takes: 500ms, cancel_after: 10s, retry: {attempts: 6, wait: 1s, factor: 2}, %s}}`
	rows := []struct{ name, load, goal, want string }{
		{"the worst case", "users: 50, rate: 3/s, via: coordinators", "throttled", "node_limit 1, a single busy user and a single"},
		{"a goal on 429s", "user: ann, rate: 8/s, via: coordinators", "status_429", "node_limit 1, the clients give up"},
		{"independent senders", "user: ann, every: 200ms, via: balancer", "throttled", "node_limit 1 and independent clients,"},
		{"most give up", "user: ann, rate: 20/s, via: coordinators", "throttled", "node_limit 1, the clients give up"},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			s := answer(t, writeFile(t, fmt.Sprintf(file, row.load)), goal("shop."+row.goal+" < 2%")).Sizing
			require.Contains(t, s.Answer[1], "Warning: with "+row.want, s.Answer)
		})
	}
}

func TestLimitWithANodeDownIsStatedOnlyIfItAllowsForAsMuchAsTheAnswer(t *testing.T) {
	path := writeFile(t, "cluster: {coordinators: 3}\ngroups: {shop: {}}\nload: {web: {group: shop, every: 50ms, takes: 600ms, for: 20s}}")
	const pointer, limit = "run this again with --down c1", "With node c1 down, the recommendation would be"
	rows := []struct{ set, want string }{
		{"load.web.via=balancer", pointer},
		{"load.web.via=coordinators", limit},
	}
	for _, row := range rows {
		brief := answer(t, path, goal("shop.throttled < 2%", "cluster.workers=300", row.set)).Sizing.Brief
		require.Contains(t, strings.Join(brief, " "), row.want, row.set)
	}
}
