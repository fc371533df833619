package live_test

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/internal/live"
)

func TestCoordinatingOnlyNodeServesSearchesWithoutRoles(t *testing.T) {
	c, err := live.Up(within(t), live.Options{Nodes: 1, Coordinators: 1, HTTP: "127.0.0.1:0"})
	require.NoError(t, err)
	defer c.Close()
	require.NoError(t, c.CreateIndex(within(t), cluster.CreateIndex{Name: "logs", UUID: "logs", Shards: 2}))
	client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	for path, want := range map[string]string{
		"/_nodes/c1":                              `"roles":[]`,
		"/_cat/nodes?h=name,node.role":            "c1 -",
		"/_cluster/health":                        `"number_of_data_nodes":1`,
		"/logs/_search?preference=_only_nodes:m1": `"successful":2`,
	} {
		_, body := get(t, client, "http://"+c.Members[1].Addresses().HTTP+path)
		require.Contains(t, body, want, path)
	}
	_, err = live.StartNode(live.NodeOptions{Name: "c2", DataDir: t.TempDir(), Roles: []cluster.Role{cluster.CoordinatingOnly, cluster.Data}})
	require.ErrorContains(t, err, "cannot be combined with other roles")
}
