package simtest_test

import (
	"context"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/simtest"
	"github.com/wlmsim/wlmsim/wlm"
)

var withQueue = simtest.Options{Profile: wlm.Profile311, Scenario: "{cluster: {latency: 0s}, groups: {g: {node_limit: 1, queue: 1}}}"}

func TestSearchWaitsInTheQueueThatATestHasSet(t *testing.T) {
	simtest.Run(t, withQueue, func(c *simtest.Cluster) {
		want := simtest.Group{Name: "h", NodeLimit: 1, Queue: 1}
		require.Equal(t, http.StatusOK, c.PutGroup("m1", want).Wait().Status)
		require.Equal(t, want, c.GetGroups("m1")["h"])

		c.Search(simtest.Search{Group: "h", Takes: time.Second}).AwaitRunning()
		waiter := c.Search(simtest.Search{Group: "h"})
		waiter.AwaitQueued()
		require.Contains(t, c.Search(simtest.Search{Group: "h"}).Wait().Reason, "its request queue is full")

		c.PutGroup("m1", simtest.Group{Name: "h", Queue: -1}).Wait()
		require.Zero(t, c.GetGroups("m1")["h"].Queue)
		response := waiter.Wait()
		require.True(t, response.Permit)
		require.InDelta(t, time.Second, response.Waited, float64(10*time.Millisecond))
	})
}

func TestQueueOfATestIsRefusedWhereItCannotWork(t *testing.T) {
	limiter := func(context.Context, string) simtest.Plugin { return simtest.Plugin{Limiter: grantsAll()} }
	put := func(_ *recorder, c *simtest.Cluster) {
		c.PutGroup("m1", simtest.Group{Name: "h", NodeLimit: 1, Queue: 1})
	}
	for _, row := range []struct {
		want    string
		options simtest.Options
		body    func(*recorder, *simtest.Cluster)
	}{
		{`use profile "3.11"`, simtest.Options{}, put},
		{"let the limiter do the waiting", simtest.Options{Profile: wlm.Profile311, Plugin: limiter}, put},
		{"let the limiter do the waiting", simtest.Options{Profile: wlm.Profile311, Plugin: limiter, Scenario: withQueue.Scenario}, put},
		{"it started without a wait", withQueue, func(_ *recorder, c *simtest.Cluster) { c.Search(simtest.Search{Group: "g"}).AwaitQueued() }},
	} {
		require.Contains(t, recordedWith(row.options, row.body).text.String(), row.want)
	}
}

func TestInterleavedWaitersAllGetTheirPermits(t *testing.T) {
	o := simtest.Options{Profile: wlm.Profile311, Scenario: "groups: {g: {node_limit: 1, queue: 2}}"}
	require.Empty(t, interleaved(t, few, o, func(t testing.TB, n *simtest.SingleNode) {
		search := simtest.Search{Group: "g"}
		first, second, leaver := n.Search(search), n.Search(search), n.Search(search)
		leaver.Cancel()
		require.True(t, first.Wait().Permit)
		require.True(t, second.Wait().Permit)
	}))
}
