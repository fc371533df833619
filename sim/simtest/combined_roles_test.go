package simtest_test

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/simtest"
)

func TestManagersHoldShardsInASimulatedCluster(t *testing.T) {
	simtest.Run(t, simtest.Options{Scenario: "cluster: {nodes: 3}"}, func(c *simtest.Cluster) {
		require.Len(t, c.URLs(), 3)
		require.Equal(t, 200, c.Search(simtest.Search{Via: "m2"}).Wait().Status)

		c.Kill("m1") // It has the only shard.
		require.GreaterOrEqual(t, c.Search(simtest.Search{Via: "m2"}).Wait().Status, 500)
	})
}

func TestManagersHoldShardsInALiveCluster(t *testing.T) {
	testenv.Slow(t)
	c := simtest.Live(t, simtest.Options{Scenario: "cluster: {nodes: 1}"})
	require.Len(t, c.URLs, 1)

	client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	response, err := client.Get(c.URLs[0] + "/logs/_search")
	require.NoError(t, err)
	defer response.Body.Close()
	require.Equal(t, 200, response.StatusCode)
}
