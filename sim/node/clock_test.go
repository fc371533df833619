package node_test

import (
	"encoding/json"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/node"
)

// Guards against updates that depend on synchronized clocks. A group's updated_at comes from the node
// that receives the request, even if its clock is hours off. Every update succeeds, and all nodes
// store the same timestamp.
func TestUpdatedAtComesFromTheReceivingNodesClock(t *testing.T) {
	clockOffset := map[string]time.Duration{"m1": 8 * time.Hour, "m2": -8 * time.Hour}
	withCluster(t, "m1 m2 m3 d1", func(c *node.Config) {
		name := c.Name
		c.Now = func() time.Time { return time.Now().Add(clockOffset[name]) }
	}, func(tc *testCluster) {
		c := tc.newHTTPClient()
		defer c.transport.CloseIdleConnections()
		change := func(name, path, body string) {
			tc.t.Helper()
			earliest := time.Now().Add(clockOffset[name]).UnixMilli()
			status, response := c.request(tc.t.Context(), name, http.MethodPut, "/_wlm/workload_group"+path, "", "", body)
			latest := time.Now().Add(clockOffset[name]).UnixMilli()
			require.Equal(tc.t, http.StatusOK, status, response)
			var group struct {
				UpdatedAt int64 `json:"updated_at"`
			}
			require.NoError(tc.t, json.Unmarshal([]byte(response), &group))
			require.GreaterOrEqual(tc.t, group.UpdatedAt, earliest, name)
			require.LessOrEqual(tc.t, group.UpdatedAt, latest, name)
			for _, other := range tc.names {
				require.Equal(tc.t, group.UpdatedAt, tc.nodes[other].State().GroupNamed("g").UpdatedAt, "updated_at on %s, after a change through %s", other, name)
			}
		}
		change("m1", "", `{"name":"g","resiliency_mode":"soft","resource_limits":{"cpu":0.1}}`)
		change("m2", "/g", `{"resource_limits":{"cpu":0.2}}`)
		change("m1", "/g", `{"resource_limits":{"cpu":0.3}}`)
		status, response := c.request(tc.t.Context(), "m2", http.MethodDelete, "/_wlm/workload_group/g", "", "", "")
		require.Equal(tc.t, http.StatusOK, status, response)
		change("m2", "", `{"name":"g","resiliency_mode":"soft","resource_limits":{"cpu":0.4}}`)
		change("m3", "/g", `{"resource_limits":{"cpu":0.5}}`)
		require.Equal(tc.t, 0.5, tc.nodes["d1"].State().GroupNamed("g").ResourceLimits["cpu"])
	})
}
