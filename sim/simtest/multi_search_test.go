package simtest_test

import (
	"encoding/json/v2"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/sim/simtest"
)

// recordedInheritance has the outcomes of "untagged items behind a throttled one" in the recordings' observed.jsonl:
// of OpenSearch 3.10.1 on an idle and on an overloaded machine, and of upstream's main branch. A multi-search has one
// item for a full group, and four for no group. A dot is 200, and x is 429.
var recordedInheritance = []map[string]int{
	{
		"x.xxx": 40, "x.xx.": 23, "x.x.x": 10, "xx.x.": 6, "xx.xx": 5, "x.x..": 4, "xx...": 3, "x..x.": 2,
		"x....": 2, "xxx.x": 1, "x..xx": 1, "xxxx.": 1, "xxx..": 1, "x...x": 1,
	},
	{
		"xxx.x": 15, "x.xx.": 11, "xx.x.": 10, "xxx..": 9, "x.x.x": 8, "x.xxx": 7, "xxxx.": 6, "xx.xx": 5,
		"xx...": 5, "x...x": 5, "x..xx": 4, "xx..x": 4, "x..x.": 3, "x....": 3, "x.x..": 3, "xxxxx": 2,
	},
	{
		"x.xxx": 23, "xxxxx": 17, "xx.xx": 16, "xxx.x": 9, "xx...": 6, "xxxx.": 5, "xx..x": 4, "xx.x.": 4,
		"xxx..": 3, "x....": 3, "x..xx": 2, "x...x": 2, "x.xx.": 2, "x..x.": 2, "x.x.x": 1, "x.x..": 1,
	},
}

// throttledRates returns how often each item was throttled, and how often only the first one was.
func throttledRates(outcomes ...map[string]int) (perItem [5]float64, onlyFirst float64) {
	total := 0.0
	for _, counts := range outcomes {
		for pattern, n := range counts {
			total += float64(n)
			for i := range perItem {
				if pattern[i] == 'x' {
					perItem[i] += float64(n)
				}
			}
		}
		onlyFirst += float64(counts["x...."])
	}
	for i := range perItem {
		perItem[i] /= total
	}
	return perItem, onlyFirst / total
}

// behindAThrottledItem sends a multi-search n times, and counts its outcomes. Its first item is throttled, and others
// items follow. header is the value of workloadGroupId, if any.
func behindAThrottledItem(t *testing.T, n, others int, extraYAML, header string) (map[string]int, result.Check) {
	const file = `
cluster: {managers: 1, data: 1, indices: {logs: {takes: 1ms}, other: {takes: 1ms}}}
groups: {full: {node_limit: 1}, roomy: {node_limit: 10}}
rules:
  logs: {group: full, indices: [logs]}
`
	body := "{\"index\":\"logs\"}\n{}\n" + strings.Repeat("{\"index\":\"other\"}\n{}\n", others)
	outcomes := map[string]int{}
	run := simtest.Run(t, simtest.Options{Scenario: file + extraYAML}, func(c *simtest.Cluster) {
		holder := c.Search(simtest.Search{Group: "full", Via: "m1", Index: "logs", Takes: time.Minute})
		holder.AwaitRunning()
		defer holder.Cancel()
		for range n {
			request, err := http.NewRequest(http.MethodPost, c.URL("m1")+"/_msearch", strings.NewReader(body))
			require.NoError(t, err)
			request.Header.Set("Content-Type", "application/x-ndjson")
			if header != "" {
				request.Header.Set("workloadGroupId", c.Group(header))
			}
			response, err := c.Client().Do(request)
			require.NoError(t, err)
			var answer struct {
				Responses []struct {
					Status int `json:"status"`
				} `json:"responses"`
			}
			require.NoError(t, json.UnmarshalRead(response.Body, &answer))
			require.NoError(t, response.Body.Close())

			var pattern strings.Builder
			for _, item := range answer.Responses {
				pattern.WriteString(map[int]string{http.StatusOK: ".", http.StatusTooManyRequests: "x"}[item.Status])
			}
			outcomes[pattern.String()]++
		}
	})
	i := slices.IndexFunc(run.Checks, func(c result.Check) bool { return c.Name == string(scenario.AdmissionMatches) })
	return outcomes, run.Checks[i]
}

func TestItemsInheritAThrottledItemsGroupAtTheRecordedRates(t *testing.T) {
	outcomes, admission := behindAThrottledItem(t, 600, 4, "", "")

	got, gotOnlyFirst := throttledRates(outcomes)
	want, wantOnlyFirst := throttledRates(recordedInheritance...)
	t.Logf("rates %.2f and %.3f, recorded %.2f and %.3f", got, gotOnlyFirst, want, wantOnlyFirst)
	require.InDeltaSlice(t, want[:], got[:], 0.14, fmt.Sprint(outcomes))
	require.InDelta(t, wantOnlyFirst, gotOnlyFirst, 0.04)

	require.Equal(t, check.ExpectedFailure, admission.Verdict)
	require.Contains(t, admission.Message, "an item of a multi-search inherits the group of an item that has ended")
}

// With the plugin of OpenSearch 3.10.1, the second item got the first one's 429 in 3 of 8 such multi-searches.
func TestSecondOfTwoItemsCanInheritDespiteItsOwnRule(t *testing.T) {
	outcomes, _ := behindAThrottledItem(t, 100, 1, "  other: {group: roomy, indices: [other]}", "")
	t.Log(outcomes)
	require.Positive(t, outcomes["xx"])
	require.Positive(t, outcomes["x."])
}

func TestItemsInheritNothingWithoutTheBugOrWithAHeader(t *testing.T) {
	outcomes, admission := behindAThrottledItem(t, 20, 4, "switches: {multi_search_tag: own}", "")
	require.Equal(t, map[string]int{"x....": 20}, outcomes)
	require.Equal(t, check.Passed, admission.Verdict)

	outcomes, admission = behindAThrottledItem(t, 20, 4, "", "roomy")
	require.Equal(t, map[string]int{".....": 20}, outcomes)
	require.Equal(t, check.Passed, admission.Verdict)
}
