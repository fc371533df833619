package node_test

import (
	"context"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/node"
	"github.com/wlmsim/wlmsim/wlm"
)

// These commands stand for one that is committed after its proposer has given up.
func TestLeaderCorrectsALateChangeOfAMember(t *testing.T) {
	for _, c := range []struct {
		name string
		late func(cluster.Node) cluster.Command
	}{
		{"removal", func(n cluster.Node) cluster.Command { return &cluster.RemoveNode{Name: n.Name} }},
		{"left mark", func(n cluster.Node) cluster.Command {
			n.Left = true
			return &cluster.PutNode{Node: n}
		}},
	} {
		t.Run(c.name, func(t *testing.T) {
			withCluster(t, "m1 d1", nil, func(tc *testCluster) {
				time.Sleep(5 * time.Second)
				before := tc.nodes["m1"].State()
				tc.mustPropose("m1", c.late(*before.Node("d1")))
				time.Sleep(time.Second)
				after := tc.nodes["m1"].State()
				require.Equal(tc.t, before.Version()+2, after.Version())
				require.Equal(tc.t, before.Node("d1"), after.Node("d1"))
			})
		})
	}
}

// permitRequestOf returns a request for a shared permit, as the running process of a node would send it.
func (tc *testCluster) permitRequestOf(name string) wlm.SharedRequest {
	id := name + "/" + strconv.FormatInt(tc.nodes[name].Throttle().Started(), 36) + "/1"
	return wlm.SharedRequest{Bucket: "b", Limit: 1, Permit: id, TTL: wlm.SharedTTL, Node: name}
}

func TestPermitThatIsGrantedAfterItsProcessHasEndedIsFreed(t *testing.T) {
	withCluster(t, "m1 m2 m3 d1", nil, func(tc *testCluster) {
		tc.setFirstSharedLimit()
		owner, request := tc.nodes["d1"], tc.permitRequestOf("m3")
		tc.crashNode("m3")
		time.Sleep(time.Minute)

		cancelled, cancel := context.WithCancel(tc.t.Context()) // Gossip cancels the handlers of a dead requester.
		cancel()
		answer, err := owner.AnswerGrant(cancelled, request)
		require.NoError(tc.t, err)
		require.True(tc.t, answer.Granted)
		time.Sleep(time.Millisecond)
		require.Empty(tc.t, owner.Throttle().Granted())
	})
}

// Without a shared limit, the state does not record the restart. So the removal names the earlier process, and
// does not free the later one's permit by itself.
func TestLaggingOwnerFreesAnEndedProcessWhenItAppliesTheRemoval(t *testing.T) {
	withCluster(t, "m1 m2 m3 d1", nil, func(tc *testCluster) {
		tc.crashNode("m3")
		time.Sleep(time.Second)
		tc.startNode("m3")
		tc.awaitReady("m3")
		tc.awaitSettled()
		owner := tc.nodes["d1"]
		answer, err := owner.AnswerGrant(tc.t.Context(), tc.permitRequestOf("m3"))
		require.NoError(tc.t, err)
		require.True(tc.t, answer.Granted)

		tc.holdStep("d1", probe.ApplierReceived, probe.Filter{})
		tc.crashNode("m3")
		time.Sleep(time.Minute)
		tc.mustPropose("m1", &cluster.RemoveNode{Name: "m3"})
		require.Len(tc.t, owner.Throttle().Granted(), 1)

		owner.Holds().Release(probe.ApplierReceived)
		time.Sleep(time.Millisecond)
		require.Empty(tc.t, owner.Throttle().Granted())
	})
}

func TestEndOfAProcessSparesOnlyAnEarlierOneThatHasReturned(t *testing.T) {
	const silent, returned, ended, running = 100, 200, 300, 400
	of := func(name string, started int64) wlm.SharedRequest {
		return wlm.SharedRequest{Node: name, Permit: name + "/" + strconv.FormatInt(started, 36) + "/1"}
	}
	granted := []wlm.SharedRequest{of("c1", silent), of("c1", returned), of("c1", ended), of("c1", running), of("c2", ended)}
	freed := node.EndedPermits(granted, "c1", ended, func(_ string, started int64) bool { return started == returned })
	require.Equal(t, []wlm.SharedRequest{of("c1", silent), of("c1", ended)}, freed)
}
