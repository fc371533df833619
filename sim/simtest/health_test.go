package simtest_test

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/simtest"
)

func TestHealthWaitsForAPausedLeader(t *testing.T) {
	const untilElection = 33 * time.Second
	for _, row := range []struct {
		name, query, pause string
		status             int
		took               time.Duration
	}{
		{"local", "local=true", "1m", 200, 0},
		{"short pause", "timeout=1s", "10s", 200, 10 * time.Second},
		{"next leader", "timeout=1m", "1m", 200, untilElection},
		{"next leader is too late", "timeout=1s", "1m", 503, untilElection},
	} {
		t.Run(row.name, func(t *testing.T) {
			simtest.Run(t, simtest.Options{Scenario: "cluster: {nodes: 3}"}, func(c *simtest.Cluster) {
				follower := "m1"
				if c.Leader() == follower {
					follower = "m2"
				}
				c.Begin("pause: leader, for: " + row.pause)
				began := time.Now()

				request, err := http.NewRequestWithContext(c.Context(), "GET", c.URL(follower)+"/_cluster/health?"+row.query, nil)
				require.NoError(t, err)
				response, err := c.Client().Do(request)
				require.NoError(t, err)
				defer response.Body.Close()

				require.Equal(t, row.status, response.StatusCode)
				require.InEpsilon(t, row.took+time.Second, time.Since(began)+time.Second, 0.25)
			})
		})
	}
}
