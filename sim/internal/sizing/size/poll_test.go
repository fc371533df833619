package size_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/internal/sizing/importer"
	"github.com/wlmsim/wlmsim/sim/internal/sizing/size"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

type object = map[string]any

// polledCluster serves a workload as OpenSearch would show it. Each request takes 1 to 10 ms, and the
// nodes' clocks are minutes apart.
type polledCluster struct {
	random    *rand.Rand
	searches  []realSearch // They are sorted by start.
	nodes     int
	responses object // These are further responses, by path.
	stalls    []stall
	// shards has the shards of each index. If it is nil, the cluster has no per-index counters.
	shards     map[string]int
	behind     map[string]string // This has the indices behind each alias, separated by commas.
	routed     string            // The searches of this index are routed to one shard, so its counter understates them.
	statsDelay time.Duration     // A request for the per-index counters takes this much longer.
	resetAt    int               // The per-index counters restart from 0 at this time, unless it is 0.
	// All clocks are stepped by clockStep milliseconds at the time clockStepAt, as NTP may do.
	clockStep, clockStepAt int

	lock    *sync.Mutex // It guards all that requests change.
	began   time.Time
	started int            // This many searches have started.
	running []int          // These are their indices in searches.
	totals  map[string]int // It counts the finished searches of each node.
	queries map[string]int // It counts the finished shard queries of each index.
}

// stall is a period in which requests for tasks get a 429, a late response or a partial one.
type stall struct {
	from, to int
	kind     string
}

var stallKinds = []string{"429", "slow", "node_failures", "task_failures"}

func (c *polledCluster) stallAt(ms int) stall {
	if i := slices.IndexFunc(c.stalls, func(s stall) bool { return s.from <= ms && ms < s.to }); i >= 0 {
		return c.stalls[i]
	}
	return stall{}
}

// now returns the time of the workload, which starts after the import's first requests.
func (c *polledCluster) now() int { return int(time.Since(c.began).Milliseconds()) - 1000 }

func (c *polledCluster) clockOf(node string, ms int) int {
	if ms >= c.clockStepAt {
		ms += c.clockStep
	}
	return midnight + 100_000*int(node[0]-'0') + ms
}

// advance starts and ends searches.
func (c *polledCluster) advance(now int) {
	for ; c.started < len(c.searches) && c.searches[c.started].start <= now; c.started++ {
		c.running = append(c.running, c.started)
	}
	c.running = slices.DeleteFunc(c.running, func(i int) bool {
		s := c.searches[i]
		if s.start+s.took > now {
			return false
		}
		for _, index := range c.indicesOf(s) {
			c.queries[index] += c.shardsOf(index)
		}
		if !s.page {
			c.totals[s.node]++
		}
		return true
	})
}

func (c *polledCluster) indicesOf(s realSearch) []string {
	return strings.Split(cmp.Or(c.behind[s.index], s.index), ",")
}

func (c *polledCluster) shardsOf(index string) int {
	if index == c.routed {
		return 1
	}
	return c.shards[index]
}

func (c *polledCluster) tasks(failure string) object {
	var tasks []object
	for _, i := range c.running {
		s := c.searches[i]
		action, description := "search", "indices["+s.index+"], search_type[QUERY_THEN_FETCH], source[{}]"
		if s.page {
			action, description = "scroll", "scrollId[x]"
		}
		if failure == "" || s.node != "1" {
			tasks = append(tasks, object{"node": s.node, "id": i, "action": "indices:data/read/" + action, "description": description, "start_time_in_millis": c.clockOf(s.node, s.start)})
		}
	}
	if failure != "" {
		return object{"tasks": tasks, failure: []object{{"node_id": "1"}}}
	}
	return object{"tasks": tasks}
}

// indexStats includes the shards of running searches that have finished, which they do one after another.
func (c *polledCluster) indexStats(now int) object {
	history := 7000
	if c.resetAt != 0 && now >= c.resetAt {
		history = 0
	}
	queries, stats := maps.Clone(c.queries), object{}
	for _, i := range c.running {
		s := c.searches[i]
		for _, index := range c.indicesOf(s) {
			queries[index] += c.shardsOf(index) * (now - s.start) / s.took
		}
	}
	for index := range c.shards {
		stats[index] = object{"total": object{"search": object{"query_total": history + queries[index]}}}
	}
	return object{"indices": stats}
}

func (c *polledCluster) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.URL.Path == "/_stats/search" { // It runs beside the polls, so a random latency would not be repeatable.
		time.Sleep(5500*time.Microsecond + c.statsDelay)
	} else {
		time.Sleep(time.Duration(1+c.random.IntN(10)) * time.Millisecond)
	}
	if s := c.stallAt(c.now()); s.kind == "slow" {
		time.Sleep(time.Duration(s.to-c.now()) * time.Millisecond)
	}
	c.lock.Lock()
	defer c.lock.Unlock()
	w, now := httptest.NewRecorder(), c.now()
	c.advance(now)
	switch path := r.URL.Path; {
	case path == "/_tasks" && c.stallAt(now).kind == "429":
		w.WriteHeader(http.StatusTooManyRequests)
	case path == "/_tasks":
		json.NewEncoder(w).Encode(c.tasks(c.stallAt(now).kind))
	case path == "/_stats/search":
		json.NewEncoder(w).Encode(c.indexStats(now))
	case path == "/_cat/indices":
		var rows []object
		for index, shards := range c.shards {
			rows = append(rows, object{"index": index, "pri": strconv.Itoa(shards)})
		}
		json.NewEncoder(w).Encode(rows)
	case strings.HasPrefix(path, "/_nodes"):
		var nodes []string
		for n := range c.nodes {
			nodes = append(nodes, fmt.Sprintf(`"%d": {"name": "n%[1]d", "roles": ["data"], "thread_pool": {"search": {"size": 4}}, "timestamp": %d, "indices": {"search": {"request": {"took": {"total": %d}}}}}`,
				n+1, c.clockOf(strconv.Itoa(n+1), now), c.totals[strconv.Itoa(n+1)]))
		}
		fmt.Fprintf(w, `{"nodes": {%s}}`, strings.Join(nodes, ","))
	default:
		json.NewEncoder(w).Encode(c.responses[path])
	}
	return w.Result(), nil
}

// importPolls polls the whole workload in virtual time, and returns the path of the scenario.
func importPolls(t *testing.T, c *polledCluster) string {
	if testing.Short() {
		t.Skip("slow, and package importer tests the concurrency of polls")
	}
	var seen *importer.Cluster
	var requests *importer.Requests
	synctest.Test(t, func(t *testing.T) {
		var err error
		c.lock, c.began, c.totals, c.queries = &sync.Mutex{}, time.Now(), map[string]int{}, map[string]int{}
		length := time.Duration(c.searches[len(c.searches)-1].start)*time.Millisecond + 2*time.Second
		seen, requests, err = importer.Poll(t.Context(), importer.Login{URL: "http://fake.invalid", Transport: c}, length, func(time.Duration, int) {}, func(string) {})
		require.NoError(t, err)
	})
	return writeImport(t, requests, seen)
}

// newPolledCluster generates tenants, and up to three stalls of 0.5 to 5 s. A fifth of the clusters have no
// per-index counters. In another fifth one tenant's searches are routed, and in a third fifth, one tenant's
// alias overlaps the indices of others.
func newPolledCluster(random *rand.Rand) (c *polledCluster, tenants []string) {
	c = &polledCluster{random: random, nodes: pick(random, 1, 1, 2, 3, 3, 6), shards: map[string]int{}}
	tenants, c.searches = newTenants(random, c.nodes)
	for range random.IntN(4) {
		from := random.IntN(c.searches[len(c.searches)-1].start)
		c.stalls = append(c.stalls, stall{from, from + 500 + random.IntN(4500), pick(random, stallKinds...)})
	}
	for _, index := range tenants {
		c.shards[index] = 1 + random.IntN(5)
	}
	switch random.IntN(5) {
	case 0:
		c.shards = nil
	case 1:
		c.routed = pick(random, tenants...)
	case 2:
		k := random.IntN(len(tenants))
		alias, others := tenants[k], slices.Delete(slices.Clone(tenants), k, k+1)
		c.shards["private"] = c.shards[alias]
		delete(c.shards, alias)
		c.behind = map[string]string{alias: pick(random, others[0], others[0]+",private", strings.Join(others, ","))}
		c.responses = setupWith(c.behind, tenants...)
	}
	return c, tenants
}

// setupWith returns the responses of a cluster with aliases, and with a group and a rule for each of some names.
func setupWith(behind map[string]string, names ...string) object {
	var groups, rules, aliases []object
	for _, name := range names {
		groups = append(groups, object{"_id": name, "name": name, "resiliency_mode": "soft"})
		rules = append(rules, object{"workload_group": name, "index_pattern": []string{name}})
	}
	for _, alias := range slices.Sorted(maps.Keys(behind)) {
		for index := range strings.SplitSeq(behind[alias], ",") {
			aliases = append(aliases, object{"alias": alias, "index": index})
		}
	}
	return object{"/_wlm/workload_group": object{"workload_groups": groups}, "/_rules/workload_group": object{"rules": rules}, "/_cat/aliases": aliases}
}

var saidFarTooHigh = regexp.MustCompile(`much too high|or much lower`)

var printedShare = regexp.MustCompile(`share of all searches \((at least )?([\d.]+)% for`)

// addShare records the ratio of the share that an answer prints, if any, to the true one. That is a share
// of the searches that the nodes count, which scroll pages are not.
func (e evidence) addShare(t *testing.T, said string, own, all []realSearch) {
	counted := func(searches []realSearch) float64 {
		return float64(len(slices.DeleteFunc(slices.Clone(searches), func(s realSearch) bool { return s.page })))
	}
	printed := printedShare.FindStringSubmatch(said)
	if printed == nil {
		require.Contains(t, said, "do not tell the group's share")
		return
	}
	percent, err := strconv.ParseFloat(printed[2], 64)
	require.NoError(t, err)
	kind := printed[1] + "share"
	e[kind] = append(e[kind], percent/100*counted(all)/counted(own))
}

// Every tenant is sized. The truth is that of the whole group, since polls show no users. The same limit
// is offered for each user, so it is also compared with the true per-user limit.
// WLMSIM_FIRST_SEED moves the cases to other seeds.
func TestPollsAgainstTheGroundTruth(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	first, _ := strconv.Atoi(os.Getenv("WLMSIM_FIRST_SEED")) // It is 0 if unset.
	seen, groups := evidence{}, 0
	for seed := first; seed < first+testenv.Iterations(1, 100); seed++ {
		c, tenants := newPolledCluster(rand.New(rand.NewPCG(uint64(seed), 3)))
		path := importPolls(t, c)
		for _, index := range tenants {
			groups++
			q, err := size.Read(path, goal(index+".throttled < 2%"))
			if err != nil {
				require.Regexp(t, `the polls saw \d+ of its searches|no load, group or user is named`, err.Error(), "seed %d", seed)
				continue
			}
			r, err := q.Answer(t.Context(), 2, nil)
			require.NoError(t, err)
			said, own := strings.Join(r.Sizing.Answer, " "), tenant(c.searches, index, false)
			if r.Sizing.Recommended == nil {
				require.Contains(t, said, "too fast for polls", "seed %d", seed)
				continue
			}
			offered, want := number(t, r.Sizing.Recommended[0]), smallestLimit(own, 2)
			seen.add("whole group", offered, want)
			seen.add(fmt.Sprint("whole group, said to be much too high: ", saidFarTooHigh.MatchString(said)), offered, want)
			seen.add(fmt.Sprint("whole group, overlapping expressions: ", c.behind != nil), offered, want)
			seen.add("each user", offered, smallestLimit(tenant(c.searches, index, true), 2))
			seen.addShare(t, said, own, c.searches)
			if offered < want {
				t.Logf("seed %d, %s: %d for %d throttles %.1f%%: %s", seed, index, offered, want, throttledPercent(own, offered), r.Sizing.Answer[:3])
			}
		}
	}
	offers := len(seen["whole group"])
	t.Logf("%d of %d groups got no limit%v", groups-offers, groups, seen)
	safe, near := seen.count("whole group")
	require.GreaterOrEqual(t, 100*safe, 98*offers)
	require.GreaterOrEqual(t, near, offers*70/100)
	require.GreaterOrEqual(t, offers, groups*3/4)
	farOff := func(ratio float64) bool { return ratio < 0.9 || ratio > 1.1 }
	tooHigh := func(ratio float64) bool { return ratio > 1 }
	shares := len(seen["share"]) + len(seen["at least share"])
	right := len(slices.DeleteFunc(seen["share"], farOff)) + len(slices.DeleteFunc(seen["at least share"], tooHigh))
	t.Logf("%d of %d printed shares were within a tenth of the true one, or below it if they were lower bounds", right, shares)
	require.GreaterOrEqual(t, 100*right, 95*shares)
}

// steadySearches returns a search every 50 ms.
func steadySearches(n, took int, index string) (all []realSearch) {
	for i := range n {
		all = append(all, realSearch{start: 50 * i, took: took, index: index, node: "1"})
	}
	return all
}

// pollAndSize returns the answer for group logs. The cluster has one node unless it says otherwise.
func pollAndSize(t *testing.T, c polledCluster, set ...string) *result.Sizing {
	c.random, c.nodes = rand.New(rand.NewPCG(1, 1)), max(1, c.nodes)
	sortByStart(c.searches)
	return answer(t, importPolls(t, &c), goal(fewThrottled, set...)).Sizing
}

func TestPollsSayHowMuchTheySaw(t *testing.T) {
	for took, want := range map[int]string{
		420: `^Start with node_limit 1[0-2] for each user in group "logs"\. Next, try the limit in monitor mode .* 12s of polls saw (99|100)% of these searches\. `,
		40:  `Next, try the limit in monitor mode .* polls saw only [34]\d% of these searches, so the limit may be much too high\. `,
	} {
		s := pollAndSize(t, polledCluster{searches: steadySearches(200, took, "logs"), shards: map[string]int{"logs": 2}})
		require.Regexp(t, want, strings.Join(s.Answer, " "))
		require.Equal(t, "estimate", s.Kind)
		require.NotContains(t, strings.Join(s.Brief, " "), "Warning", "the warning about latencies belongs to the table")
		require.Empty(t, s.Lines[0].Users)
	}
}

func TestSearchesTooFastForPollsGetNoLimit(t *testing.T) {
	s := pollAndSize(t, polledCluster{searches: steadySearches(400, 15, "logs"), shards: map[string]int{"logs": 2}})
	require.Regexp(t, `^No limit can be recommended: .* too fast for polls\. \D* would need node_limit \d, but the true limit may be far lower\D*$`, s.Answer[0])
	require.Empty(t, s.Recommended)
	require.Empty(t, s.Kind)
	require.Empty(t, s.Requests)
}

// burstyBeside returns 20 seconds of index logs, whose one burst decides its limit, and ten times as many
// searches of another index.
func burstyBeside(index string, took int) []realSearch {
	all := slices.Repeat([]realSearch{{start: 9010, took: 600, index: "logs", node: "1"}}, 10)
	for i := range 40 {
		all = append(all, realSearch{start: 500 * i, took: 300, index: "logs", node: "1"})
	}
	for i := range 500 {
		all = append(all, realSearch{start: 40 * i, took: took, index: index, node: "1"})
	}
	return all
}

func TestFastTenantDoesNotSwellASlowGroup(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	for _, neighbor := range []string{"products", ".kibana"} {
		for share, shards := range map[string]map[string]int{"(9.1% for": {"logs": 3, neighbor: 2}, "(at least 9% for": nil} {
			searches := burstyBeside(neighbor, 3)
			s := pollAndSize(t, polledCluster{searches: searches, shards: shards})
			want, said := smallestLimit(searches, 2), strings.Join(s.Answer, " ")
			require.InDelta(t, want+1, number(t, s.Recommended[0]), 1, said)
			require.Contains(t, said, share)
			require.Equal(t, shards == nil, strings.Contains(said, "at least"), said)
			require.NotRegexp(t, saidFarTooHigh, said)
		}
	}
}

// Index logs has 9.1% of the searches. The counters are those of the indices behind the aliases.
func TestShareIsExactOnlyIfTheCountersTellTenantsApart(t *testing.T) {
	rules := object{
		"/_wlm/workload_group":   object{"workload_groups": []object{{"_id": "logs", "name": "logs", "resiliency_mode": "soft"}}},
		"/_rules/workload_group": object{"rules": []object{{"workload_group": "logs", "index_pattern": []string{"logs"}}}},
	}
	aliases := maps.Clone(rules)
	aliases["/_cat/aliases"] = []object{{"alias": "logs", "index": "data"}, {"alias": "shop", "index": "data"}}
	for _, test := range []struct {
		name      string
		took      int // This is the duration of a search of logs.
		responses object
		want      string
	}{
		{"only one tenant is brief", 300, aliases, `share of all searches \(9\.\d% for`},
		{"both are", 80, aliases, `share of all searches \(at least [5-9](\.\d)?% for`},
		{"the aliases are unknown", 80, rules, `share of all searches \(at least [5-9](\.\d)?% for`},
	} {
		searches := burstyBeside("shop", 20)
		for i := range searches[:50] {
			searches[i].took = test.took
		}
		s := pollAndSize(t, polledCluster{searches: searches, responses: test.responses, shards: map[string]int{"data": 2}, behind: map[string]string{"logs": "data", "shop": "data"}})
		require.Regexp(t, test.want, strings.Join(s.Answer, " "), test.name)
	}
}

// The missed searches are wrongly in the group, and so many that the burst is under 2% of it.
func TestLimitIsNeverBelowThatOfTheSeenSearches(t *testing.T) {
	trace := "time,user,roles,index,takes,duration,node,group,missed_by_polls\n" + strings.Repeat("0ms,,,logs,,500ms,d1,,\n", 5)
	for i := range 300 {
		trace += fmt.Sprintf("%d00ms,,,logs,,50ms,d1,,%s\n", 10+i, map[bool]string{true: "true"}[i >= 100])
	}
	path := writeFile(t, `
imported: {seen: {logs: 105}, distortions: [{kind: polled, count: 200, time: 31s, total: 305, guessed: 200}]}
groups: {logs: {node_limit: none}}
load: {requests: {trace: trace.csv, via: trace, group: logs}}`)
	require.NoError(t, os.WriteFile(filepath.Join(filepath.Dir(path), "trace.csv"), []byte(trace), 0o666))
	for set, want := range map[string]string{
		"groups.logs.by=group":         `^Start with node_limit 3 .* assumes no searches but those that the polls saw.*share of all searches \(at least 34% for group "logs"\)`,
		"groups.logs.node_limit=1,2,4": `^No limit can be recommended: node_limit 1 meets .* they saw may need node_limit 3, `,
		// An older release recorded no total, without which there is no share.
		"imported.distortions=[{kind: polled}]": `do not tell the group's share`,
		// The searches of a stall may be another group's, and without their number there is no bound.
		"imported.distortions=[{kind: polled, total: 305}, {kind: poll_gaps, time: 9s, count: 305}]": `share of all searches \(at least 50% for group "logs"\)`,
		"imported.distortions=[{kind: polled, total: 305}, {kind: poll_gaps, time: 9s}]":             `the remaining polls saw .* do not tell the group's share`,
	} {
		s := answer(t, path, goal(fewThrottled, set)).Sizing
		require.Equal(t, "1", best(s))
		require.Regexp(t, want, strings.Join(s.Answer, " "))
	}
}

func TestStallIsNotLoad(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	searches := steadySearches(300, 120, "logs")
	calm := pollAndSize(t, polledCluster{searches: searches})
	for _, kind := range stallKinds {
		s := pollAndSize(t, polledCluster{searches: searches, stalls: []stall{{2000, 4500, kind}}})
		require.InDelta(t, number(t, calm.Recommended[0]), number(t, s.Recommended[0]), 1, "%s: a stall adds at most the spare permit", kind)
		require.Regexp(t, `polls of at least one node stalled for [2-7](\.\d)?s, so the limit that you really need may be higher\.$`, s.Answer[0], kind)
		require.Regexp(t, `polls left out [2-7](\.\d)?s on at least one node, with \d+ requests, and the peak may lie there`, s.Answer[2], kind)
	}
}

func TestSteppedClockDoesNotChangeThePolledLimit(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	c := polledCluster{
		searches: slices.Concat(steadySearches(200, 300, "logs"), periodic("logs", 8, 5000, 0, 1), periodic("products", 500, 0, 20, 2)),
		shards:   map[string]int{"logs": 2, "products": 1}, clockStepAt: 5000,
	}
	steady := pollAndSize(t, c)
	for _, step := range []int{-3_600_000, -3000, -400, 3000, 3_600_000} {
		c.clockStep = step
		s := pollAndSize(t, c)
		require.InDelta(t, number(t, steady.Recommended[0]), number(t, s.Recommended[0]), 1, "a step of %d ms", step)
		require.NotContains(t, s.Answer[0], "stalled", "a step of %d ms", step)
	}
}

func TestOnlyManyScrollPagesChangeTheHeadline(t *testing.T) {
	for pages, want := range map[int]string{1: `group "logs"\. Next, .*Warning: scroll pages`, 30: "may be higher.*one more concurrent search.*scroll pages"} {
		searches := steadySearches(60, 400, "logs")
		for i := range pages {
			searches[2*i+1].page = true
		}
		require.Regexp(t, want, strings.Join(pollAndSize(t, polledCluster{searches: searches}).Answer, " "))
	}
}

func TestPollsGiveNoLimitForWhatTheyCannotShow(t *testing.T) {
	searches := slices.Concat(steadySearches(100, 300, "logs"), steadySearches(29, 300, "rare"), steadySearches(100, 300, "wiki"))
	slices.SortStableFunc(searches, func(a, b realSearch) int { return a.start - b.start })
	var groups []object
	for _, name := range []string{"logs", "rare", "wiki", "staff", "header"} {
		groups = append(groups, object{"_id": name, "name": name, "resiliency_mode": "soft"})
	}
	path := importPolls(t, &polledCluster{random: rand.New(rand.NewPCG(1, 1)), searches: searches, nodes: 1, responses: object{
		"/_wlm/workload_group": object{"workload_groups": groups},
		"/_rules/workload_group": object{"rules": []object{
			{"workload_group": "logs", "index_pattern": []string{"logs*"}}, {"workload_group": "rare", "index_pattern": []string{"rare"}},
			{"workload_group": "wiki", "index_pattern": []string{"wiki"}},
			{"workload_group": "staff", "index_pattern": []string{"w*"}, "principal": object{"role": []string{"staff"}}},
		}},
	}})
	require.Regexp(t, `^Start with node_limit \d+ for group "logs"\.$`, answer(t, path, goal(fewThrottled)).Sizing.Answer[0])
	for text, want := range map[string]string{
		"rare.throttled < 2%":   "the polls saw 29 of its searches, and 30 are needed; poll for longer",
		"staff.throttled < 2%":  "polls show only indices",
		"wiki.throttled < 2%":   "polls show only indices",
		"header.throttled < 2%": "monitor mode",
		"logs.p95 < 1s":         "needs a log",
	} {
		_, err := size.Read(path, goal(text))
		require.ErrorContains(t, err, want, text)
	}
}

func TestPollsWithoutRulesNameThePermission(t *testing.T) {
	setup := setupWith(nil, "logs")
	delete(setup, "/_rules/workload_group")
	path := importPolls(t, &polledCluster{random: rand.New(rand.NewPCG(1, 1)), searches: steadySearches(40, 300, "logs"), nodes: 1, responses: setup})
	_, err := size.Read(path, goal(fewThrottled))
	require.ErrorContains(t, err, "cluster:admin/opensearch/rule/_get")
}

// periodic returns n searches on node 1, one every gap milliseconds from first on.
func periodic(index string, n, first, gap, took int) (all []realSearch) {
	for i := range n {
		all = append(all, realSearch{start: first + gap*i, took: took, index: index, node: "1"})
	}
	return all
}

// fiveBursts returns five bursts of searches of index logs, about five seconds apart.
func fiveBursts(searches, took int) (all []realSearch) {
	for k := range 5 {
		all = append(all, periodic("logs", searches, 3033+5110*k, 0, took)...)
	}
	return all
}

// requireSafe checks that group logs gets a safe limit or none, and that a printed share is right.
func requireSafe(t *testing.T, c polledCluster) *result.Sizing {
	t.Helper()
	s := pollAndSize(t, c)
	said, own := strings.Join(s.Answer, " "), tenant(c.searches, "logs", false)
	if s.Recommended == nil {
		require.Contains(t, said, "too fast for polls")
		return s
	}
	require.GreaterOrEqual(t, number(t, s.Recommended[0]), smallestLimit(own, 2), said)
	shares := evidence{}
	shares.addShare(t, said, own, c.searches)
	for _, ratio := range shares["share"] {
		require.InDelta(t, 1, ratio, 0.1, said)
	}
	for _, ratio := range shares["at least share"] {
		require.LessOrEqual(t, ratio, 1.0, said)
	}
	return s
}

func TestOverlappingExpressionKeepsItsBursts(t *testing.T) {
	behind := map[string]string{"logs": "web,app"}
	for name, took := range map[string]struct{ logs, others int }{"slow neighbors": {30, 300}, "briefer neighbors": {130, 40}} {
		t.Run(name, func(t *testing.T) {
			requireSafe(t, polledCluster{
				searches: slices.Concat(periodic("logs", 150, 0, 200, took.logs), fiveBursts(10, 5),
					periodic("web", 60, 7, 500, took.others), periodic("app", 60, 11, 500, took.others)),
				shards: map[string]int{"web": 2, "app": 2}, behind: behind, responses: setupWith(behind, "logs"),
			})
		})
	}
}

func TestOverlapWithinAGroupLeavesItsShareExact(t *testing.T) {
	s := pollAndSize(t, polledCluster{
		searches: slices.Concat(periodic("logs", 100, 0, 200, 70), periodic("logs*", 100, 30, 200, 70)),
		shards:   map[string]int{"logs": 2}, behind: map[string]string{"logs*": "logs"},
	})
	require.Contains(t, strings.Join(s.Answer, " "), `share of all searches (100% for group "logs")`)
}

func TestAliasThatNoPollSawLeavesTheShareOpen(t *testing.T) {
	behind := map[string]string{"logs": "data", "shop": "data"}
	s := requireSafe(t, polledCluster{
		searches: slices.Concat(periodic("logs", 200, 0, 100, 400), periodic("shop", 200, 3, 100, 0)),
		shards:   map[string]int{"data": 2}, behind: behind, responses: setupWith(behind, "logs", "shop"),
	})
	require.Regexp(t, `may be higher.* wrong group\. .* saw 200 of these searches and cannot tell how many they missed.*share of all searches \(at least (49|50)%`, strings.Join(s.Answer, " "))
}

// The counter of logs lags by its slow searches, whose number rises just before each burst.
func TestFastBurstOfASlowGroupStaysWhole(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	searches := slices.Concat(periodic("logs", 30, 0, 1000, 300), fiveBursts(12, 2), periodic("products", 1400, 0, 20, 15))
	for k := range 5 {
		searches = append(searches, periodic("logs", 3, 2900+5110*k, 0, 2500)...)
	}
	for _, resetAt := range []int{0, 10_000} {
		s := requireSafe(t, polledCluster{searches: searches, shards: map[string]int{"logs": 1, "products": 1}, resetAt: resetAt})
		require.NotEmpty(t, s.Recommended, "reset at %d", resetAt)
	}
}

// Only the pages of a scroll make group logs need more than one permit.
func TestScrollPagesStayInTheirGroup(t *testing.T) {
	searches := slices.Concat(periodic("logs", 40, 0, 500, 300), periodic("products", 1000, 0, 20, 10))
	for worker := range 6 {
		scroll := periodic("logs", 15, 5000+70*worker, 405, 400)
		for i := range scroll[1:] {
			scroll[i+1].page = true
		}
		searches = append(searches, scroll...)
	}
	c := polledCluster{random: rand.New(rand.NewPCG(1, 1)), nodes: 1, searches: searches, shards: map[string]int{"logs": 1, "products": 1}}
	s := requireSafe(t, c)
	f, err := scenario.Read(importPolls(t, &c))
	require.NoError(t, err)
	require.InDelta(t, 40+6*15, f.Imported.Seen["logs"], 10, "the nearest search alone would give logs about 100")
	require.Contains(t, strings.Join(s.Answer, " "), "share of all searches (at least ", "the nodes do not count pages")
}

func TestSlowIndexCountersCauseNoStall(t *testing.T) {
	s := requireSafe(t, polledCluster{searches: steadySearches(400, 120, "logs"), shards: map[string]int{"logs": 2}, statsDelay: 400 * time.Millisecond})
	require.Regexp(t, `^Start with node_limit \d for each user in group "logs"\.$`, s.Answer[0])
	require.NotContains(t, strings.Join(s.Answer, " "), "left out")
}

// The stall hides under 1% of the searches.
func TestStallIsNegligibleOnlyIfTheGoalHasRoomForIt(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	c := &polledCluster{
		random: rand.New(rand.NewPCG(1, 1)), nodes: 1, shards: map[string]int{"logs": 2}, stalls: []stall{{9000, 9300, "slow"}},
		searches: slices.Concat(steadySearches(1500, 120, "logs"), periodic("logs", 6, 9120, 0, 80)),
	}
	sortByStart(c.searches)
	path := importPolls(t, c)
	require.Contains(t, answer(t, path, goal("logs.throttled < 0.1%")).Sizing.Answer[0], "stalled")
	require.NotContains(t, answer(t, path, goal("logs.throttled < 10%")).Sizing.Answer[0], "stalled")
}

func TestPolledTableWithoutAGoalSaysThatThrottlingIsOverstated(t *testing.T) {
	path := importPolls(t, &polledCluster{random: rand.New(rand.NewPCG(1, 1)), searches: steadySearches(40, 15, "logs"), nodes: 1})
	options := goal(fewThrottled, "groups.logs.node_limit=1,2")
	options.Goals = nil
	require.Contains(t, strings.Join(answer(t, path, options).Sizing.Answer, " "), "throttling and latencies from polls may be far overstated")
}

func TestBriefAnswerOmitsTheWarningAboutItsTable(t *testing.T) {
	path := importPolls(t, &polledCluster{random: rand.New(rand.NewPCG(1, 1)), searches: steadySearches(1500, 120, "logs"), nodes: 1})
	sizing := answer(t, path, goal(fewThrottled)).Sizing
	reason, _ := scenario.Distortion{Kind: scenario.LogPolled}.Describe()
	require.Contains(t, strings.Join(sizing.Answer, " "), reason)
	require.NotEmpty(t, sizing.Brief)
	require.NotContains(t, strings.Join(sizing.Brief, " "), reason)
}

func TestStallOfOneNodeNamesIt(t *testing.T) {
	searches := steadySearches(100, 300, "logs")
	for i := range searches {
		searches[i].node = strconv.Itoa(1 + i%2)
	}
	s := pollAndSize(t, polledCluster{searches: searches, nodes: 2, stalls: []stall{{-1000, 60_000, "node_failures"}}})
	require.Regexp(t, `left out 7s on at least one node.* mainly affect 1 of 2 nodes: n1\.`, strings.Join(s.Answer, " "))

	s = pollAndSize(t, polledCluster{searches: searches, nodes: 2, stalls: []stall{{1000, 2000, "slow"}}})
	require.NotContains(t, strings.Join(s.Answer, " "), "mainly affect")
}

func TestOppositeDoubtsShareOneSentence(t *testing.T) {
	s := pollAndSize(t, polledCluster{searches: steadySearches(300, 42, "logs"), shards: map[string]int{"logs": 2}, stalls: []stall{{2000, 3000, "slow"}}})
	require.Regexp(t, `stalled for .* too fast to see, so the limit that you really need may be higher or much lower\.$`, s.Answer[0])
	require.NotContains(t, s.Answer[2], "too high")
}
