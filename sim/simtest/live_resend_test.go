package simtest_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/simtest"
)

// The cluster has one manager, so no election can come before the news that its process has ended.
func TestLiveNodeSendsAWriteAgainAfterTheLeadersDeath(t *testing.T) {
	c := simtest.Live(t, simtest.Options{Scenario: `
cluster: {managers: 1, data: 2, failure_detection: opensearch}
groups: {g: {node_limit: 9}}`})
	client := &http.Client{Timeout: time.Minute, Transport: &http.Transport{DisableKeepAlives: true}}

	awaitVersionAbove := func(old uint64) (version uint64) {
		require.Eventually(t, func() bool {
			if d1 := c.Status().Node("d1"); d1.Report != nil { // A node that is slow to respond has no report.
				version = d1.Published
			}
			return version > old
		}, time.Minute, 10*time.Millisecond)
		return version
	}

	// statusAfterKill sends a request through d1, and kills the leader once the request has been committed.
	statusAfterKill := func(method, body string) int {
		request, err := http.NewRequest(method, c.URLs[1]+"/_wlm/workload_group/g", strings.NewReader(body))
		require.NoError(t, err)
		request.Header.Set("Content-Type", "application/json")

		hold := c.Hold("d2", probe.ApplierPublished) // The leader does not respond while it waits for d2.
		before := awaitVersionAbove(0)
		status := make(chan int, 1)
		go func() {
			defer close(status)
			if response, err := client.Do(request); err == nil {
				response.Body.Close()
				status <- response.StatusCode
			}
		}()
		awaitVersionAbove(before)

		c.Kill("m1")
		c.Heal(hold)
		c.Start("m1")
		return <-status
	}

	require.Equal(t, 200, statusAfterKill(http.MethodPut, `{"throttling": {"node_limit": 1}}`))
	require.Equal(t, 404, statusAfterKill(http.MethodDelete, ""), "the first copy has deleted the group")
}
