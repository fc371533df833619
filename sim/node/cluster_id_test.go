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

// stranger starts an empty node on the host of a stopped member, or on a new one. It creates a
// cluster unless it has hosts to join. It returns the node's warnings.
func (l *lab) stranger(host string, join ...string) (*node.Node, *lockedBuffer) {
	c, log := l.config(host), &lockedBuffer{}
	c.ID, c.Store, c.Found, c.Seeds = node.NewID(seedOf("stranger "+host)), replica.Memory(), len(join) == 0, nil
	c.Log = warningsTo(log)
	for _, other := range join {
		c.Seeds = append(c.Seeds, l.net.Host(other).Address(gossipPort))
	}
	n, err := node.Start(c)
	require.NoError(l.t, err)
	l.nodes[host], l.names = n, append(l.names, host)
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
	inLab(t, "m1 d1", func(c *node.Config) { c.Log = warningsTo(oldLog) }, func(l *lab) {
		l.group("m1", "of_a", cluster.ByUsername, 1)
		l.stop("d1")
		time.Sleep(8 * time.Second)
		l.tune = func(c *node.Config) { c.Roles = []cluster.Role{cluster.Manager} }
		b, log := l.stranger("d1")
		l.awaitReady("d1")
		l.group("d1", "of_b", cluster.ByUsername, 1)
		time.Sleep(time.Minute)

		a := l.nodes["m1"]
		require.Equal(t, []string{"of_a"}, groupNames(a))
		require.Equal(t, []string{"of_b"}, groupNames(b))
		require.Len(t, b.Members(), 1)
		require.False(t, a.Members()[0].Alive, "the stranger has the name and address of d1")
		require.Len(t, a.Status().ClusterUUID, 22)
		require.NotEqual(t, a.Status().ClusterUUID, b.Status().ClusterUUID)
		requireOneWarning(t, oldLog)
		requireOneWarning(t, log)
	})
}

func TestMistakenJoinWarnsOnceOnEachSide(t *testing.T) {
	inLab(t, "m1", nil, func(l *lab) {
		b, foreignLog := l.stranger("m2")
		l.awaitReady("m2")
		log := &lockedBuffer{}
		l.stop("m1")
		l.tune = func(c *node.Config) { c.Log = warningsTo(log) }
		l.start("m1") // with m2 as its seed
		l.awaitReady("m1")
		time.Sleep(time.Minute)
		require.Len(t, b.Members(), 1)
		require.Len(t, l.nodes["m1"].Members(), 1)
		requireOneWarning(t, log)
		requireOneWarning(t, foreignLog)
	})
}

func TestNobodyIsToldToEmptyANodeWithoutAClusterID(t *testing.T) {
	for announced, advice := range map[string]string{"": "on the same data directory", replica.UnknownCluster: "start a majority of its voters"} {
		log := &lockedBuffer{}
		inLab(t, "m1", func(c *node.Config) { c.Log = warningsTo(log) }, func(l *lab) {
			c := l.config("m2")
			old, err := gossip.Start(gossip.Config{
				Self: gossip.Member{Name: "m2", Address: c.Gossip.Address, Cluster: announced}, Network: c.Gossip.Network,
				Handler: func(context.Context, string, []byte) ([]byte, error) { return nil, nil },
			})
			require.NoError(t, err)
			defer old.Close()
			_, err = old.Join(l.t.Context(), []string{l.net.Host("m1").Address(gossipPort)})
			require.NoError(t, err)
			time.Sleep(time.Minute)
			require.Len(t, l.nodes["m1"].Members(), 1)
			require.Equal(t, 1, strings.Count(log.String(), advice), log.String())
			require.NotContains(t, log.String(), "empty data directory")
		})
	}
}

func TestEmptyNodeJoinsOnlyTheClusterOfItsSeeds(t *testing.T) {
	inLab(t, "m1 d1", nil, func(l *lab) {
		l.stop("d1")
		empty, _ := l.stranger("d1", "m2")
		time.Sleep(time.Minute) // m1 contacts the address of d1 again and again
		require.Empty(t, empty.Status().ClusterUUID)
		founder, _ := l.stranger("m2")
		l.awaitReady("d1")
		require.Equal(t, founder.Status().ClusterUUID, empty.Status().ClusterUUID)
		require.Nil(t, l.nodes["m1"].State().Node("m2"))
	})
}

func TestEmptyNodeWithSeedsInTwoClustersJoinsOne(t *testing.T) {
	inLab(t, "m1", nil, func(l *lab) {
		l.stranger("m2")
		l.awaitReady("m2")
		empty, log := l.stranger("m3", "m1", "m2")
		time.Sleep(time.Minute)
		l.awaitReady("m3")
		joined := 0
		for _, founder := range []*node.Node{l.nodes["m1"], l.nodes["m2"]} {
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
		inLab(t, "m1", func(c *node.Config) { c.Seed, c.Timings.SnapshotThreshold, c.Timings.TrailingLogs = seed, 2, 1 }, func(l *lab) {
			id := l.nodes["m1"].Status().ClusterUUID
			ids = append(ids, id)
			require.EqualValues(t, 2, l.nodes["m1"].State().Version(), "the settings and the node")
			time.Sleep(snapshotDelay)
			l.crash("m1")
			l.start("m1")
			require.Equal(t, id, l.nodes["m1"].Status().ClusterUUID, "before an election")
			l.names = append(l.names, "m2")
			l.start("m2")
			l.awaitReady("m2")
			require.Equal(t, id, l.nodes["m2"].State().UUID(), "from the snapshot")
		})
	}
	require.Equal(t, ids[0], ids[1])
	require.NotEqual(t, ids[0], ids[2])
}

func TestNodeWithoutPeersSaysWhatToDo(t *testing.T) {
	inLab(t, "m1 d1", nil, func(l *lab) {
		l.stop("m1")
		l.stop("d1")
		log := &lockedBuffer{}
		l.tune = func(c *node.Config) { c.Seeds, c.Log = nil, warningsTo(log) }
		l.start("m1")
		l.start("d1")
		time.Sleep(2 * time.Minute)
		require.Equal(t, 1, strings.Count(log.String(), "restart this node with --join"), log.String())
	})
}
