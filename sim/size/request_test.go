package size_test

import (
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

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
			body := strings.ReplaceAll(string(offered[i].Body), "GROUP_ID", group.ID)
			request, err := http.NewRequestWithContext(c.Context(), offered[i].Method, c.URL("m1")+"/"+offered[i].Path, strings.NewReader(body))
			require.NoError(t, err)
			request.Header.Set("Content-Type", "application/json")
			response, err := c.Client().Do(request)
			require.NoError(t, err)
			text, err := io.ReadAll(response.Body)
			response.Body.Close()
			require.NoError(t, err)
			require.Equal(t, http.StatusOK, response.StatusCode, "%s: %s", offered[i].Path, text)
			if i == create {
				require.NoError(t, json.Unmarshal(text, &group))
			}
		}
	})
}
