package size_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/simtest"
)

// The cluster starts as OpenSearch does, with workload management in monitor_only mode and no groups.
func TestOfferedRequestsCanBePasted(t *testing.T) {
	offered := pollAndSize(t, polledCluster{searches: steadySearches(40, 300, "logs")}).Requests
	require.Len(t, offered, 4)
	const enable, update, create, rule = 0, 1, 2, 3
	options := simtest.Options{Scenario: "cluster: {managers: 1, data: 1, settings: {wlm.workload_group.mode: monitor_only}}"}
	simtest.Run(t, options, func(c *simtest.Cluster) {
		var group struct {
			ID string `json:"_id"`
		}
		for _, i := range []int{enable, create, rule, update} {
			require.Equal(t, http.MethodPut, offered[i].Method)
			body := strings.ReplaceAll(string(offered[i].Body), "GROUP_ID", group.ID)
			text := put(t, c, offered[i].Path, body)
			if i == create {
				require.NoError(t, json.Unmarshal(text, &group))
			}
		}
	})
}

func TestOfferedCreationNamesTheHeaderIfTheRulesMissASearch(t *testing.T) {
	const file = `
cluster: {managers: 1, data: 1, indices: {logs: {}, shop: {}}}
groups: {g: {node_limit: 1}}
rules: {logs: {group: g, indices: [logs]}}
load: {web: {index: logs, burst: 2}, other: {%s, burst: 1}}`
	rows := []struct {
		name, other string
		want        bool
	}{
		{"only by its header", "group: g, index: shop", true},
		{"also by the rule", "group: g, index: logs", false},
		{"outside the group", "index: shop", false},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			create := answer(t, writeFile(t, fmt.Sprintf(file, row.other)), goal("web.throttled < 1%")).Sizing.Requests[2]
			require.Equal(t, row.want, strings.Contains(create.When, "workloadGroupId"), create.When)
		})
	}
}

// put sends a request that must succeed, and returns the body of the response.
func put(t *testing.T, c *simtest.Cluster, path, body string) []byte {
	request, err := http.NewRequestWithContext(c.Context(), http.MethodPut, c.URL("m1")+"/"+path, strings.NewReader(body))
	require.NoError(t, err)
	request.Header.Set("Content-Type", "application/json")
	response, err := c.Client().Do(request)
	require.NoError(t, err)
	defer response.Body.Close()

	text, err := io.ReadAll(response.Body)
	require.NoError(t, err)
	require.Equal(t, http.StatusOK, response.StatusCode, "%s %s: %s", path, body, text)
	return text
}

// OpenSearch merges an update into the stored group, so a key that the update omits would stay in force.
func TestOfferedUpdateReplacesAnyEarlierThrottling(t *testing.T) {
	testenv.Slow(t)
	const file = `
cluster: {managers: 1, data: 1}
users: {user-1: [a], user-2: [a], user-3: [b], user-4: [b]}
groups: {g: {%s}}
`
	const load = "load: {web: {group: g, user: user-1, via: m1, burst: 5, takes: 1s}}"
	earlier := []string{
		`{"by": "username", "node_limit": 1, "shared_limit": 20}`,
		`{"by": "role", "node_limit": 9}`,
		`{"attribute": "username", "node_limit": 9}`,
		`{"node_limit": 30}`,
		`{"node_limit": 0, "shared_limit": 20}`,
		`{"shared_limit": 20}`,
		`null`,
	}
	rows := []struct {
		name, group, set string
		admitted         int
	}{
		{"whole group", "node_limit: 1", "node_limit=4,5", 5},
		{"per user", "node_limit: 1, by: username", "node_limit=4,5", 20},
		{"per role", "node_limit: 1, by: role", "node_limit=4,5", 10},
		{"only a shared limit", "shared_limit: 1", "shared_limit=4,5", 5},
		{"both limits", "node_limit: 1, shared_limit: 2", "node_limit=2,3", 5},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			text := fmt.Sprintf(file, row.group)
			offered := answer(t, writeFile(t, text+load), goal("web.throttled < 1%", "groups.g."+row.set)).Sizing.Requests
			require.Len(t, offered, 3)
			update := offered[1]

			simtest.Run(t, simtest.Options{Scenario: text}, func(c *simtest.Cluster) {
				for _, throttling := range earlier {
					put(t, c, update.Path, `{"throttling": null}`)
					put(t, c, update.Path, `{"throttling": `+throttling+`}`)

					put(t, c, update.Path, string(update.Body))
					put(t, c, update.Path, `{"resiliency_mode": "enforced"}`)
					require.Equal(t, row.admitted, admittedOf40(c), "%s after %s", update.Body, throttling)
				}
			})
		})
	}
}

func TestOfferedUpdateRemovesALimitThatIsSizedToNone(t *testing.T) {
	testenv.Slow(t)
	const file = `
cluster: {managers: 1, data: 1}
groups: {g: {by: username, node_limit: 1}, h: {node_limit: 1}, unsized: {}}
`
	const load = "load: {web: {group: g, user: user-1, via: m1, burst: 5}, batch: {group: h, burst: 1}}"
	options := goal("web.throttled < 1%", "groups.g.node_limit=1,none", "groups.h.node_limit=1,2")
	offered := answer(t, writeFile(t, file+load), options).Sizing.Requests
	require.Len(t, offered, 4, "one for the cluster, two for h, and one for g")

	simtest.Run(t, simtest.Options{Scenario: file}, func(c *simtest.Cluster) {
		require.Equal(t, 4, admittedOf40(c))
		put(t, c, offered[3].Path, string(offered[3].Body))
		require.Equal(t, 40, admittedOf40(c))
	})
}

// admittedOf40 sends ten concurrent searches for each of four users to one node, and counts those served.
func admittedOf40(c *simtest.Cluster) (admitted int) {
	var searches []*simtest.PendingSearch
	for i := range 40 {
		searches = append(searches, c.Search(simtest.Search{Group: "g", User: fmt.Sprint("user-", i%4+1), Takes: time.Second}))
	}
	for _, s := range searches {
		if s.Wait().Status == http.StatusOK {
			admitted++
		}
	}
	return admitted
}
