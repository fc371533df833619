package size_test

import (
	"encoding/json"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/sizing/importer"
	"github.com/wlmsim/wlmsim/sim/internal/sizing/size"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/simtest"
)

// The tests in this file import wlmsim's own nodes over HTTP, and apply the answer to the same nodes.

func withCluster(t *testing.T, file string, test func(c *simtest.Cluster)) {
	if testing.Short() {
		t.Skip("slow")
	}
	simtest.Run(t, simtest.Options{Scenario: file}, test)
}

func loginTo(c *simtest.Cluster) importer.Login {
	return importer.Login{URL: c.URL("m1"), Transport: c.Transport()}
}

func watch(t *testing.T, c *simtest.Cluster) *importer.Cluster {
	seen, err := importer.Watch(c.Context(), loginTo(c), 10*time.Second, func(time.Duration) {})
	require.NoError(t, err)
	return seen
}

func reportOf(d *importer.Draft) string {
	var text strings.Builder
	d.Report(&text)
	return text.String()
}

// poll returns the path of the imported scenario, and the import's warnings and report.
func poll(t *testing.T, c *simtest.Cluster) (path, printed string) {
	warn := func(text string) { printed += text + "\n" }
	seen, requests, err := importer.Poll(c.Context(), loginTo(c), 15*time.Second, func(time.Duration, int) {}, warn)
	require.NoError(t, err)
	return writeImport(t, requests, seen), printed + reportOf(requests.Replay(seen, "trace.csv"))
}

// create sends the requests that create a group and its rules, and returns the group's ID.
func create(t *testing.T, c *simtest.Cluster, requests []result.Request) string {
	var group struct {
		ID string `json:"_id"`
	}
	for _, r := range requests {
		if r.Path == "_wlm/workload_group" {
			require.NoError(t, json.Unmarshal(put(t, c, r.Path, string(r.Body)), &group))
		} else if r.Path == "_rules/workload_group" {
			put(t, c, r.Path, strings.ReplaceAll(string(r.Body), "GROUP_ID", group.ID))
		}
	}
	return group.ID
}

// Each node gets a third of the searches, but all nine searches of a dashboard may still reach one node.
func TestLogWithoutNodesGetsTheWorstCaseEvenWithACluster(t *testing.T) {
	var seen *importer.Cluster
	withCluster(t, "cluster: {managers: 1, data: 3, workers: 20}\nload: {web: {via: data, rate: 20/s, for: 12s}}", func(c *simtest.Cluster) {
		seen = watch(t, c)
	})
	s := answer(t, importWith(t, dashboardLog(noNode), seen), goal(fewThrottled)).Sizing
	require.Equal(t, []string{"9"}, s.Recommended)
	require.Contains(t, strings.Join(s.Brief, " "), "assumes a single coordinating node that receives all searches")
}

// busyCluster has a group whose limit throttles about half of its searches, a group with a limit that is high
// enough, a per-role group, and an index in no group.
const busyCluster = `
cluster:
  managers: 1
  data: 2
  workers: 50
  indices: {shop: {takes: 600ms}, wiki: {takes: 300ms}, reports: {takes: 300ms}, orders: {takes: 300ms}}
groups: {shop: {node_limit: 3}, wiki: {node_limit: 50}, reports: {node_limit: 20, by: role}}
rules:
  shop: {group: shop, indices: [shop]}
  wiki: {group: wiki, indices: [wiki]}
  reports: {group: reports, indices: [reports]}
users: {ann: [analyst]}
load:
  web: {index: shop, rate: 20/s, via: data, size: 0, for: 45s}
  docs: {index: wiki, rate: 6/s, size: 0, for: 45s}
  bi: {index: reports, user: ann, rate: 5/s, size: 0, for: 45s}
  checkout: {index: orders, rate: 6/s, size: 0, for: 45s}
`

func TestPollsOfAThrottlingGroupLeadToMonitorMode(t *testing.T) {
	const monitorFirst = `^Next, put the group in monitor mode with the requests below, .* wlmsim import URL --poll$`
	shop := goal("shop.throttled < 2%")
	withCluster(t, busyCluster, func(c *simtest.Cluster) {
		counters := watch(t, c).Draft(1, true)
		require.Contains(t, reportOf(counters), `so first put group "shop" in monitor mode`)
		require.Contains(t, reportOf(counters), `cannot size the per-role limit of group "reports"`)
		path := writeFile(t, string(counters.Text()))
		fromCounters := answer(t, path, shop).Sizing
		require.Contains(t, fromCounters.Answer[0], "may be higher")
		require.Regexp(t, monitorFirst, fromCounters.Answer[1])
		require.Regexp(t, "^Next, get better data", answer(t, path, goal("wiki.throttled < 2%")).Sizing.Answer[1])

		path, printed := poll(t, c)
		require.Regexp(t, `^polls show no roles, so they cannot size the per-role limit of group "reports"`, printed)
		require.Regexp(t, `(?s)missed a further \d+ that a limit throttled.*Put group "shop" in monitor mode, and poll again`, printed)
		require.NotRegexp(t, "100%|retries", printed)
		_, err := size.Read(path, goal("reports.throttled < 2%"))
		require.ErrorContains(t, err, "import a log that names them")
		blind := answer(t, path, shop).Sizing
		require.Regexp(t, `^No limit can be recommended: polls cannot see throttled searches, and .* throttled [4-6]\d% of .* poll again`, blind.Answer[0])
		require.Empty(t, blind.Recommended)
		require.Len(t, blind.Requests, 1)
		require.NotContains(t, strings.Join(answer(t, path, goal("wiki.throttled < 2%")).Sizing.Brief, " "), "cannot see")

		update := blind.Requests[0]
		put(t, c, update.Path, string(update.Body))
		path, printed = poll(t, c)
		require.NotContains(t, printed, "throttled")
		s := answer(t, path, shop).Sizing
		require.Regexp(t, "^Next, try the limit in monitor mode", s.Answer[1])

		real := simulateAgain(t, withLimit(t, writeFile(t, busyCluster), number(t, s.Recommended[0])), "shop", "")
		require.Less(t, real.Share(real.Refused), 0.15)
	})
}

func TestGoalOnSearchesInNoGroupNamesTheWayOut(t *testing.T) {
	const wayOut = "create a workload group without a limit in your cluster, add a rule for their indices, and import again"
	orders := goal("orders.throttled < 2%")
	withCluster(t, busyCluster, func(c *simtest.Cluster) {
		polls, _ := poll(t, c)
		for _, path := range []string{polls, writeFile(t, string(watch(t, c).Draft(1, true).Text()))} {
			_, err := size.Read(path, orders)
			require.ErrorContains(t, err, wayOut)
		}

		create(t, c, []result.Request{
			{Path: "_wlm/workload_group", Body: []byte(`{"name":"orders","resiliency_mode":"monitor","resource_limits":{"memory":0.1}}`)},
			{Path: "_rules/workload_group", Body: []byte(`{"description":"orders","index_pattern":["orders"],"workload_group":"GROUP_ID"}`)},
		})
		polls, _ = poll(t, c)
		require.NotEmpty(t, answer(t, polls, orders).Sizing.Recommended)
	})

	_, err := size.Read(writeFile(t, burst), orders)
	require.NotContains(t, err.Error(), "import", "the file was written by hand")
}

func TestRulesFromCountersMatchWhatClientsSend(t *testing.T) {
	const file = `
cluster:
  managers: 1
  data: 1
  indices: {products-v2: {takes: 300ms}, app-2027.01.03: {takes: 300ms}}
  aliases: {products: [products-v2], everything: [products-v2, app-2027.01.03]}
load:
  shop: {index: products, rate: 10/s, size: 0, for: 40s}
  dashboards: {index: app-*, rate: 5/s, size: 0, for: 40s}
`
	patterns := map[string]string{"products-v2": `["products","products-v2"]`, "app": `["app-*"]`}
	withCluster(t, file, func(c *simtest.Cluster) {
		path := writeFile(t, string(watch(t, c).Draft(1, true).Text()))
		var ids []string
		for group, want := range patterns {
			requests := answer(t, path, goal(group+".throttled < 2%")).Sizing.Requests
			require.Contains(t, string(requests[len(requests)-1].Body), `"index_pattern":`+want)
			ids = append(ids, create(t, c, requests))
		}

		time.Sleep(10 * time.Second) // This is virtual time, in which the nodes learn the rules and get searches.
		response, err := c.Client().Get(c.URL("m1") + "/_wlm/stats")
		require.NoError(t, err)
		defer response.Body.Close()
		stats, err := io.ReadAll(response.Body)
		require.NoError(t, err)
		for _, id := range ids {
			require.Regexp(t, id+`":\{"total_completions":[1-9]`, string(stats))
		}
	})
}
