package node_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/gossip"
	"github.com/wlmsim/wlmsim/cluster/replica"
	"github.com/wlmsim/wlmsim/sim/node"
)

// startForeignNode starts a node with an empty store and a new ID, on a new host or on that of a
// stopped member. The node joins the given hosts, or founds its own cluster if there are none. The
// returned buffer collects its warnings.
func (tc *testCluster) startForeignNode(host string, join ...string) (*node.Node, *lockedBuffer) {
	c, log := tc.nodeConfig(host), &lockedBuffer{}
	c.ID, c.Store, c.Found, c.Seeds = node.NewID(seedOf("stranger "+host)), replica.Memory(), len(join) == 0, nil
	c.Log = warningsTo(log)
	for _, other := range join {
		c.Seeds = append(c.Seeds, tc.net.Host(other).Address(gossipPort))
	}
	n, err := node.Start(c)
	require.NoError(tc.t, err)
	tc.nodes[host], tc.names = n, append(tc.names, host)
	return n, log
}

func groupNames(n *node.Node) (names []string) {
	for _, g := range n.State().Groups() {
		names = append(names, g.Name)
	}
	return names
}

func requireOneWarning(t testing.TB, log *lockedBuffer) {
	t.Helper()
	require.Equal(t, 1, strings.Count(log.String(), "\n"), log.String())
	require.Contains(t, log.String(), "turned away a node of another cluster")
}

func TestClusterOnAFreedAddressStaysSeparate(t *testing.T) {
	oldLog := &lockedBuffer{}
	withCluster(t, "m1 d1", func(c *node.Config) { c.Log = warningsTo(oldLog) }, func(tc *testCluster) {
		tc.createGroup("m1", "of_a", cluster.ByUsername, 1)
		tc.stopNode("d1")
		time.Sleep(8 * time.Second)
		tc.configure = func(c *node.Config) { c.Roles = []cluster.Role{cluster.Manager} }
		b, log := tc.startForeignNode("d1")
		tc.awaitReady("d1")
		tc.createGroup("d1", "of_b", cluster.ByUsername, 1)
		time.Sleep(time.Minute)

		a := tc.nodes["m1"]
		require.Equal(t, []string{"of_a"}, groupNames(a))
		require.Equal(t, []string{"of_b"}, groupNames(b))
		require.Len(t, b.Members(), 1)
		require.False(t, a.Members()[0].Alive, "d1 must stay dead, although the foreign node has its name and address")
		require.Len(t, a.Status().ClusterUUID, 22)
		require.NotEqual(t, a.Status().ClusterUUID, b.Status().ClusterUUID)
		requireOneWarning(t, oldLog)
		requireOneWarning(t, log)
	})
}

func TestMistakenJoinWarnsOnceOnEachSide(t *testing.T) {
	withCluster(t, "m1", nil, func(tc *testCluster) {
		b, foreignLog := tc.startForeignNode("m2")
		tc.awaitReady("m2")
		log := &lockedBuffer{}
		tc.stopNode("m1")
		tc.configure = func(c *node.Config) { c.Log = warningsTo(log) }
		tc.startNode("m1") // It now has m2 as its seed.
		tc.awaitReady("m1")
		time.Sleep(time.Minute)
		require.Len(t, b.Members(), 1)
		require.Len(t, tc.nodes["m1"].Members(), 1)
		requireOneWarning(t, log)
		requireOneWarning(t, foreignLog)
	})
}

func TestWarningAboutAMissingClusterIDDoesNotAdviseDeletingData(t *testing.T) {
	for announced, advice := range map[string]string{"": "on the same data directory", replica.UnknownCluster: "start a majority of its voters"} {
		log := &lockedBuffer{}
		withCluster(t, "m1", func(c *node.Config) { c.Log = warningsTo(log) }, func(tc *testCluster) {
			c := tc.nodeConfig("m2")
			old, err := gossip.Start(gossip.Config{
				Self: gossip.Member{Name: "m2", Address: c.Gossip.Address, Cluster: announced}, Network: c.Gossip.Network,
				Handler: func(context.Context, string, []byte) ([]byte, error) { return nil, nil },
			})
			require.NoError(t, err)
			defer old.Close()
			_, err = old.Join(tc.t.Context(), []string{tc.net.Host("m1").Address(gossipPort)})
			require.NoError(t, err)
			time.Sleep(time.Minute)
			require.Len(t, tc.nodes["m1"].Members(), 1)
			require.Equal(t, 1, strings.Count(log.String(), advice), log.String())
			require.NotContains(t, log.String(), "empty data directory")
		})
	}
}

func TestEmptyNodeJoinsOnlyTheClusterOfItsSeeds(t *testing.T) {
	withCluster(t, "m1 d1", nil, func(tc *testCluster) {
		tc.stopNode("d1")
		empty, _ := tc.startForeignNode("d1", "m2")
		time.Sleep(time.Minute) // m1 contacts the address of d1 again and again
		require.Empty(t, empty.Status().ClusterUUID)
		founder, _ := tc.startForeignNode("m2")
		tc.awaitReady("d1")
		require.Equal(t, founder.Status().ClusterUUID, empty.Status().ClusterUUID)
		require.Nil(t, tc.nodes["m1"].State().Node("m2"))
	})
}

func TestEmptyNodeWithSeedsInTwoClustersJoinsOne(t *testing.T) {
	withCluster(t, "m1", nil, func(tc *testCluster) {
		tc.startForeignNode("m2")
		tc.awaitReady("m2")
		empty, log := tc.startForeignNode("m3", "m1", "m2")
		time.Sleep(time.Minute)
		tc.awaitReady("m3")
		joined := 0
		for _, founder := range []*node.Node{tc.nodes["m1"], tc.nodes["m2"]} {
			same := founder.Status().ClusterUUID == empty.Status().ClusterUUID
			require.Equal(t, same, founder.State().Node("m3") != nil)
			if same {
				joined++
			}
		}
		require.Equal(t, 1, joined)
		requireOneWarning(t, log)
	})
}

func TestClusterIDIsSeededAndSurvivesSnapshots(t *testing.T) {
	var ids []string
	for _, seed := range []uint64{1, 1, 2} {
		withCluster(t, "m1", func(c *node.Config) { c.Seed, c.Timings.SnapshotThreshold, c.Timings.TrailingLogs = seed, 2, 1 }, func(tc *testCluster) {
			id := tc.nodes["m1"].Status().ClusterUUID
			ids = append(ids, id)
			require.EqualValues(t, 2, tc.nodes["m1"].State().Version(), "only the initial settings and the node's join may create versions")
			time.Sleep(snapshotDelay)
			tc.crashNode("m1")
			tc.startNode("m1")
			require.Equal(t, id, tc.nodes["m1"].Status().ClusterUUID, "the ID must be known before an election")
			tc.names = append(tc.names, "m2")
			tc.startNode("m2")
			tc.awaitReady("m2")
			require.Equal(t, id, tc.nodes["m2"].State().UUID(), "a new node must get the ID from the snapshot")
		})
	}
	require.Equal(t, ids[0], ids[1])
	require.NotEqual(t, ids[0], ids[2])
}

func TestNodeWithoutPeersSuggestsTheJoinFlag(t *testing.T) {
	withCluster(t, "m1 d1", nil, func(tc *testCluster) {
		tc.stopNode("m1")
		tc.stopNode("d1")
		log := &lockedBuffer{}
		tc.configure = func(c *node.Config) { c.Seeds, c.Log = nil, warningsTo(log) }
		tc.startNode("m1")
		tc.startNode("d1")
		time.Sleep(2 * time.Minute)
		require.Equal(t, 1, strings.Count(log.String(), "restart this node with --join"), log.String())
	})
}
