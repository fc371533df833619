package size_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/synctest"
	"github.com/wlmsim/wlmsim/sim/size"
	"github.com/wlmsim/wlmsim/sim/survey"
)

type object = map[string]any

// polledCluster serves a workload as OpenSearch would show it. Each request takes 1 to 10 ms, and the
// nodes' clocks are minutes apart.
type polledCluster struct {
	random    *rand.Rand
	searches  []realSearch // They are sorted by start.
	nodes     int
	responses object            // These are further responses, by path.
	busy      func(ms int) bool // If it is set, it tells when a request for tasks gets a 429.

	began   time.Time
	started int            // This many searches have started.
	running []int          // These are their indices in searches.
	totals  map[string]int // It counts the finished searches of each node.
}

func clockOf(node string, ms int) int { return midnight + 100_000*int(node[0]-'0') + ms }

func (c *polledCluster) RoundTrip(r *http.Request) (*http.Response, error) {
	time.Sleep(time.Duration(1+c.random.IntN(10)) * time.Millisecond)
	now := int(time.Since(c.began).Milliseconds()) - 1000 // The workload starts after the import's first requests.
	for ; c.started < len(c.searches) && c.searches[c.started].start <= now; c.started++ {
		c.running = append(c.running, c.started)
	}
	c.running = slices.DeleteFunc(c.running, func(i int) bool {
		s := c.searches[i]
		if s.start+s.took <= now && !s.page {
			c.totals[s.node]++
		}
		return s.start+s.took <= now
	})
	var tasks []object
	for _, i := range c.running {
		s := c.searches[i]
		action, description := "search", "indices["+s.index+"], search_type[QUERY_THEN_FETCH], source[{}]"
		if s.page {
			action, description = "scroll", "scrollId[x]"
		}
		tasks = append(tasks, object{"node": s.node, "id": i, "action": "indices:data/read/" + action, "description": description, "start_time_in_millis": clockOf(s.node, s.start)})
	}
	var nodes []string
	for n := range c.nodes {
		nodes = append(nodes, fmt.Sprintf(`"%d": {"name": "n%[1]d", "roles": ["data"], "thread_pool": {"search": {"size": 4}}, "timestamp": %d, "indices": {"search": {"request": {"took": {"total": %d}}}}}`,
			n+1, clockOf(strconv.Itoa(n+1), now), c.totals[strconv.Itoa(n+1)]))
	}
	w := httptest.NewRecorder()
	switch path := r.URL.Path; {
	case path == "/_tasks" && c.busy != nil && c.busy(now):
		w.WriteHeader(http.StatusTooManyRequests)
	case path == "/_tasks":
		json.NewEncoder(w).Encode(object{"tasks": tasks})
	case strings.HasPrefix(path, "/_nodes"):
		fmt.Fprintf(w, `{"nodes": {%s}}`, strings.Join(nodes, ","))
	default:
		json.NewEncoder(w).Encode(c.responses[path])
	}
	return w.Result(), nil
}

// importPolls polls the whole workload in virtual time, and returns the path of the scenario.
func importPolls(t *testing.T, c *polledCluster) string {
	var seen *survey.Cluster
	var requests *survey.Requests
	synctest.Test(t, func(t *testing.T) {
		var err error
		c.began, c.totals = time.Now(), map[string]int{}
		length := time.Duration(c.searches[len(c.searches)-1].start)*time.Millisecond + 2*time.Second
		seen, requests, err = survey.Poll(t.Context(), survey.Login{URL: "http://fake.invalid", Transport: c}, length, func(time.Duration, int) {})
		require.NoError(t, err)
	})
	return writeImport(t, requests, seen)
}

// The truth is that of the whole group, since polls show no users. The same limit is offered for
// each user, so it is also compared with the true per-user limit.
func TestPollsAgainstTheGroundTruth(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	first, _ := strconv.Atoi(os.Getenv("WLMSIM_FIRST_SEED")) // It is 0 if unset.
	seen, cases := evidence{}, int(seeds(2, 100))
	for seed := first; seed < first+cases; seed++ {
		random := rand.New(rand.NewPCG(uint64(seed), 3))
		truth := newGroundTruth(random)
		for truth.day > 600_000 { // By default, polling takes ten minutes.
			truth = newGroundTruth(random)
		}
		s := answer(t, importPolls(t, &polledCluster{random: random, searches: truth.searches, nodes: truth.nodes}), goal(fewThrottled)).Sizing
		offered := number(t, s.Recommended[0])
		seen.add("polls, each user", offered, smallestLimit(truth.searches, 2))
		for i := range truth.searches {
			truth.searches[i].user = ""
		}
		want := smallestLimit(truth.searches, 2)
		seen.add("polls, whole group", offered, want)
		seen.add(fmt.Sprint("polls, whole group, said to be much too high: ", strings.Contains(strings.Join(s.Answer, " "), "much too high")), offered, want)
		if offered < want {
			t.Logf("seed %d: %d for %d throttles %.1f%%", seed, offered, want, throttledPercent(truth.searches, offered))
		}
	}
	t.Log(seen)
	safe, near := seen.count("polls, whole group")
	require.GreaterOrEqual(t, 100*safe, 98*cases)
	require.GreaterOrEqual(t, near, cases*75/100)
}

// steadySearches returns a search every 50 ms.
func steadySearches(n, took int, index string) (all []realSearch) {
	for i := range n {
		all = append(all, realSearch{start: 50 * i, took: took, index: index, node: "1"})
	}
	return all
}

func TestPollsSayHowMuchTheySaw(t *testing.T) {
	for took, want := range map[int]string{
		420: `^Start with node_limit 1[0-2] for each user in group "logs"\. It is .* 12s of polls saw 100% of the searches\. Next, try it in monitor mode`,
		30:  `polls saw only [23]\d% of the searches, so it may be much too high\. Next, try it in monitor mode`,
	} {
		path := importPolls(t, &polledCluster{random: rand.New(rand.NewPCG(1, 1)), searches: steadySearches(200, took, "logs"), nodes: 1})
		s := answer(t, path, goal(fewThrottled)).Sizing
		require.Regexp(t, want, strings.Join(s.Answer, " "))
		require.Equal(t, "estimate", s.Kind)
		require.Len(t, s.Brief, 4, "the warning about latencies belongs to the table")
		require.Empty(t, s.Lines[0].Users)
	}
}

// The long outage loses searches, and the short one turns its searches into a burst.
func TestPollsAfterBackoffMayErrEitherWay(t *testing.T) {
	searches := steadySearches(400, 300, "logs")
	busy := func(ms int) bool { return ms > 2000 && ms < 3500 || ms > 8000 && ms < 15000 }
	s := answer(t, importPolls(t, &polledCluster{random: rand.New(rand.NewPCG(1, 1)), searches: searches, nodes: 1, busy: busy}), goal(fewThrottled)).Sizing
	require.Greater(t, number(t, s.Recommended[0]), 2*smallestLimit(searches, 2))
	require.Contains(t, s.Answer[0], "may be higher or much lower")
	require.Regexp(t, "the polls lack .* stretch searches", s.Answer[1])
}

func TestPolledScrollPagesLeaveTheLimitOpen(t *testing.T) {
	searches := steadySearches(200, 300, "logs")
	for i := range searches {
		searches[i].page = i%2 == 1
	}
	s := answer(t, importPolls(t, &polledCluster{random: rand.New(rand.NewPCG(1, 1)), searches: searches, nodes: 1}), goal(fewThrottled)).Sizing
	require.Regexp(t, "may be higher or much lower.*scroll pages", strings.Join(s.Answer, " "))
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
		"rare.throttled < 2%":   "the polls saw 29 of its searches, and 30 are needed",
		"staff.throttled < 2%":  "polls show only indices",
		"wiki.throttled < 2%":   "polls show only indices",
		"header.throttled < 2%": "monitor mode",
		"logs.p95 < 1s":         "needs a log",
	} {
		_, err := size.Read(path, goal(text))
		require.ErrorContains(t, err, want, text)
	}
}
