package robustness

import (
	"encoding/json"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/cluster/replica"
	"github.com/wlmsim/wlmsim/internal/rarepath"
)

// drawTimings returns the value of --raft-timings. Each threshold keeps its default in some
// rounds, and is tiny in most.
func drawTimings(random *rand.Rand) string {
	draw := func(least, doublings int) int {
		if random.IntN(5) == 0 {
			return 0
		}
		return least << random.IntN(doublings)
	}
	text, _ := json.Marshal(replica.Timings{ // numbers always encode
		SnapshotThreshold: uint64(draw(1, 7)), TrailingLogs: uint64(draw(1, 7)), SnapshotInterval: time.Duration(draw(100, 5)) * time.Millisecond,
		SegmentBytes: draw(128, 6), BatchEntries: draw(1, 5),
	})
	return string(text)
}

// pathCounts sums up the rare paths of all rounds.
type pathCounts struct {
	mu     sync.Mutex
	counts rarepath.Counts
}

func (p *pathCounts) newCounter() *rarepath.Counter { return rarepath.NewCounter(p.counts) }

func (p *pathCounts) observe(c *rarepath.Counter, node, event string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	c.Observe(node, event)
}

func (p *pathCounts) sum() rarepath.Counts {
	p.mu.Lock()
	defer p.mu.Unlock()
	return maps.Clone(p.counts)
}

var replicaEvent = regexp.MustCompile(`msg=replica node=\S+ event="?([^"]+)`)

// strandLeader kills a leader that has uncommitted writes. It returns when the others have
// moved on, and then often leads again.
func (r *round) strandLeader() {
	r.own.heal()
	old := r.own.leader()
	others := slices.DeleteFunc(slices.Clone(r.own.members[:managers]), func(m *member) bool { return m == old })
	stranded, committed := 1+r.random.IntN(20), 1+r.random.IntN(10)
	r.note("kill leader %s with %d uncommitted writes, and commit %d", old.name, stranded, committed)
	for _, m := range others {
		m.stop(true)
	}
	var burst sync.WaitGroup
	for range stranded {
		burst.Go(func() { r.own.write(r.t.Context(), old) })
	}
	time.Sleep(300 * time.Millisecond)
	old.stop(true)
	burst.Wait()
	for _, m := range others {
		m.start()
	}
	r.own.leader()
	for range committed { // each waits for the dead node, until gossip has noticed
		burst.Go(func() { r.own.write(r.t.Context(), others[0]) })
	}
	r.pause(2 * time.Second)
	if r.coin() {
		r.note("kill it during its next snapshot")
		old.killInSnapshot.Store(true)
		old.start()
		select {
		case <-old.ended:
		case <-time.After(3 * time.Second): // it may need none
		}
		old.killInSnapshot.Store(false)
		old.stop(true)
	}
	r.own.heal()
	burst.Wait()
	if r.coin() {
		current := r.own.leader()
		r.note("restart leader %s", current.name)
		current.stop(true)
		current.start()
	}
}

// leader waits until a running manager names itself as the leader.
func (c *liveCluster) leader() (leader *member) {
	await(c.t, c.name+" has a leader", func() bool {
		for _, m := range c.members[:managers] {
			if name, _ := m.get("/_cat/cluster_manager?h=node"); strings.TrimSpace(name) == m.name {
				leader = m
			}
		}
		return leader != nil
	})
	return leader
}
