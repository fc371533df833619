package node_test

import (
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/node"
)

// withEachDetectionTimeout runs a test once for each kind of failure detection. It passes the time
// after which that detection considers a silent node dead.
func withEachDetectionTimeout(t *testing.T, names string, test func(tc *testCluster, detectionTimeout time.Duration)) {
	for _, c := range []struct {
		detection node.FailureDetection
		silence   time.Duration
	}{
		{node.DetectFast, 5 * time.Second},
		{node.DetectOpenSearch, 33 * time.Second},
	} {
		t.Run(string(c.detection), func(t *testing.T) {
			configure := func(config *node.Config) { config.FailureDetection = c.detection }
			withCluster(t, names, configure, func(tc *testCluster) { test(tc, c.silence) })
		})
	}
}

func (tc *testCluster) setFirstSharedLimit() (version uint64) {
	create := createGroupCommand(node.NewID(1), "reports", "group", 1)
	create.Group.Throttling = &cluster.Throttling{SharedLimit: new(int64(1))}
	create.Form = cluster.KeyBy
	return tc.mustPropose("m1", create).Version
}

// After a restart of the whole cluster, the leader has not heard from d2. Once the detection timeout
// has passed, it marks d2 as dead, so that d1 owns all shared buckets until d2 starts.
func TestUnheardNodeOwnsNoBucketsUntilItStarts(t *testing.T) {
	testenv.Slow(t)
	withEachDetectionTimeout(t, "m1 m2 d1 d2", func(tc *testCluster, detectionTimeout time.Duration) {
		tc.setFirstSharedLimit()
		for _, name := range tc.names {
			tc.crashNode(name)
		}
		tc.startNode("m1")
		time.Sleep(time.Minute) // Time without a leader does not count.
		tc.startNode("m2")
		leader := tc.nodes[tc.leader()]
		tc.startNode("d1")

		time.Sleep(detectionTimeout - time.Second)
		require.Equal(tc.t, []string{"d1", "d2"}, leader.State().Owners())
		time.Sleep(2 * time.Second)
		require.Equal(tc.t, []string{"d1"}, leader.State().Owners())

		tc.startNode("d2")
		tc.awaitReady(tc.names...)
		tc.awaitSettled()
		require.Equal(tc.t, []string{"d1", "d2"}, leader.State().Owners())
	})
}

func TestSlowNodeGetsItsBucketsBackWithoutARestart(t *testing.T) {
	withCluster(t, "m1 d1 d2", nil, func(tc *testCluster) {
		tc.setFirstSharedLimit()
		ownersAre := func(want ...string) func() bool {
			return func() bool { return slices.Equal(tc.nodes["m1"].State().Owners(), want) }
		}
		partition, err := tc.net.Partition([]string{"d2"}, []string{"m1", "d1"})
		require.NoError(tc.t, err)
		tc.await("d2 to lose its buckets", ownersAre("d1"))

		tc.stores["d2"].SetFault(func() error { time.Sleep(1200 * time.Millisecond); return nil })
		var updates sync.WaitGroup
		defer updates.Wait()
		partition.Heal()
		for i := range 20 {
			updates.Go(func() {
				_, err := tc.propose("m1", createGroupCommand(node.NewID(uint64(100+i)), fmt.Sprint("g", i), "group", 1))
				assert.NoError(tc.t, err)
			})
			time.Sleep(time.Second)
		}
		require.True(tc.t, ownersAre("d1", "d2")())
	})
}

func TestUnheardNodeIsMarkedBeforeTheFirstSharedLimit(t *testing.T) {
	withEachDetectionTimeout(t, "m1 d1 d2", func(tc *testCluster, detectionTimeout time.Duration) {
		for _, name := range tc.names {
			tc.crashNode(name)
		}
		tc.startNode("m1")
		tc.startNode("d1")
		time.Sleep(2 * detectionTimeout)
		before := tc.nodes["m1"].State()
		require.Equal(tc.t, []string{"d1", "d2"}, before.Owners(), "d2 must not be marked as dead while there is no shared limit")

		require.Equal(tc.t, before.Version()+2, tc.setFirstSharedLimit())
		require.Equal(tc.t, []string{"d1"}, tc.nodes["m1"].State().Owners())
	})
}

func TestWriteDoesNotQueueBehindTheRestartsOfAllMembers(t *testing.T) {
	testenv.Slow(t)
	withCluster(t, "m1 d1 d2 d3 d4 d5 d6 d7 d8", nil, func(tc *testCluster) {
		tc.setFirstSharedLimit()
		before := tc.nodes["m1"].State().Version()
		written := make(chan struct{})
		tc.stores["m1"].SetFault(func() error { <-written; return nil })
		for _, name := range tc.names[1:] {
			tc.crashNode(name)
			tc.startNode(name)
		}
		time.Sleep(3 * time.Second)
		time.AfterFunc(time.Second, func() { close(written) })
		result := tc.mustPropose("m1", createGroupCommand(node.NewID(2), "g", "group", 1))
		require.Equal(tc.t, before+2, result.Version, "only one member's restart may be recorded before the write")
	})
}
