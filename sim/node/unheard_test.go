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
	"github.com/wlmsim/wlmsim/sim/node"
)

// underEachDetection runs a test in a lab of each failure detection, with the time that it gives a silent node.
func underEachDetection(t *testing.T, names string, test func(l *lab, silence time.Duration)) {
	for _, c := range []struct {
		detection node.FailureDetection
		silence   time.Duration
	}{
		{node.DetectFast, 5 * time.Second},
		{node.DetectOpenSearch, 33 * time.Second},
	} {
		t.Run(string(c.detection), func(t *testing.T) {
			tune := func(config *node.Config) { config.FailureDetection = c.detection }
			inLab(t, names, tune, func(l *lab) { test(l, c.silence) })
		})
	}
}

func (l *lab) setFirstSharedLimit() (version uint64) {
	create := newGroup(node.NewID(1), "reports", "group", 1)
	create.Group.Throttling = &cluster.Throttling{SharedLimit: new(int64(1))}
	create.Form = cluster.KeyBy
	return l.mustPropose("m1", create).Version
}

func TestUnheardNodeOwnsNoBucketsUntilItStarts(t *testing.T) {
	underEachDetection(t, "m1 m2 d1 d2", func(l *lab, silence time.Duration) {
		l.setFirstSharedLimit()
		for _, name := range l.names {
			l.crash(name)
		}
		l.start("m1")
		time.Sleep(time.Minute) // Time without a leader does not count.
		l.start("m2")
		leader := l.nodes[l.leader()]
		l.start("d1")

		time.Sleep(silence - time.Second)
		require.Equal(l.t, []string{"d1", "d2"}, leader.State().Owners())
		time.Sleep(2 * time.Second)
		require.Equal(l.t, []string{"d1"}, leader.State().Owners())

		l.start("d2")
		l.awaitReady(l.names...)
		l.awaitSettled()
		require.Equal(l.t, []string{"d1", "d2"}, leader.State().Owners())
	})
}

func TestSlowNodeGetsItsBucketsBackWithoutARestart(t *testing.T) {
	inLab(t, "m1 d1 d2", nil, func(l *lab) {
		l.setFirstSharedLimit()
		ownersAre := func(want ...string) func() bool {
			return func() bool { return slices.Equal(l.nodes["m1"].State().Owners(), want) }
		}
		partition, err := l.net.Partition([]string{"d2"}, []string{"m1", "d1"})
		require.NoError(l.t, err)
		l.await("the mark of d2", ownersAre("d1"))

		l.stores["d2"].SetFault(func() error { time.Sleep(1200 * time.Millisecond); return nil })
		var updates sync.WaitGroup
		defer updates.Wait()
		partition.Heal()
		for i := range 20 {
			updates.Go(func() {
				_, err := l.propose("m1", newGroup(node.NewID(uint64(100+i)), fmt.Sprint("g", i), "group", 1))
				assert.NoError(l.t, err)
			})
			time.Sleep(time.Second)
		}
		require.True(l.t, ownersAre("d1", "d2")())
	})
}

func TestUnheardNodeIsMarkedBeforeTheFirstSharedLimit(t *testing.T) {
	underEachDetection(t, "m1 d1 d2", func(l *lab, silence time.Duration) {
		for _, name := range l.names {
			l.crash(name)
		}
		l.start("m1")
		l.start("d1")
		time.Sleep(2 * silence)
		before := l.nodes["m1"].State()
		require.Equal(l.t, []string{"d1", "d2"}, before.Owners(), "only shared limits need the mark")

		require.Equal(l.t, before.Version()+2, l.setFirstSharedLimit())
		require.Equal(l.t, []string{"d1"}, l.nodes["m1"].State().Owners())
	})
}

func TestWriteDoesNotQueueBehindTheRestartsOfAllMembers(t *testing.T) {
	inLab(t, "m1 d1 d2 d3 d4 d5 d6 d7 d8", nil, func(l *lab) {
		l.setFirstSharedLimit()
		before := l.nodes["m1"].State().Version()
		written := make(chan struct{})
		l.stores["m1"].SetFault(func() error { <-written; return nil })
		for _, name := range l.names[1:] {
			l.crash(name)
			l.start(name)
		}
		time.Sleep(3 * time.Second)
		time.AfterFunc(time.Second, func() { close(written) })
		result := l.mustPropose("m1", newGroup(node.NewID(2), "g", "group", 1))
		require.Equal(l.t, before+2, result.Version, "only one member's change precedes it")
	})
}
