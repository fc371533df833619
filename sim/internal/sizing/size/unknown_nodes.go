package size

import (
	"math"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/internal/minheap"
	"github.com/wlmsim/wlmsim/sim/internal/player/load"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// This file has the two worst cases for the searches whose node a log does not name. Both leave the other searches
// on their nodes, so the limit does not jump at some share of unknown nodes.

// anyNode is the node under which an [inFlightCount] lists the searches that count on every node.
const anyNode = ""

// everyNodeAssumption describes [Question.countOnEveryNode] to the user.
const everyNodeAssumption = "a permit on every node for each search whose node is unknown"

// lacksNodes reports whether a load replays a log that does not name the node of at least one search.
func (q *Question) lacksNodes(l scenario.Load) bool {
	return slices.ContainsFunc(q.file.Trace(l.Name), func(t scenario.Traced) bool { return t.Node == "" })
}

// needsEveryNodeCase reports whether a load sends its searches to the nodes in its log, although the log lacks some.
func (q *Question) needsEveryNodeCase(l scenario.Load) bool {
	return l.Via.Word == scenario.ViaTrace && q.lacksNodes(l) && len(q.count.nodes) > 1 && q.sizesLoad(l.Name)
}

// countOnEveryNode changes f to the worst case for a goal on throttled searches: a search whose node is unknown
// needs a permit on every node. Sending all those searches to one node would not be the worst case, because each of
// them may belong to a burst on another node.
func (q *Question) countOnEveryNode(f *scenario.File) {
	for i, l := range q.file.Load {
		if q.needsEveryNodeCase(l) {
			f.Load[i].Via = scenario.Via{Word: load.ViaTraceOrEveryNode}
		}
	}
}

// maySpreadMore reports whether a load's searches may have been spread more evenly than the scenario spreads them.
// The scenario sends a search without a node to the nodes that the log names, or to those that the cluster's
// counters showed during the import. The log may be from a time when other nodes were in use too.
func (q *Question) maySpreadMore(l scenario.Load) bool {
	// The import writes the counters' shares as weights, or as "data" if the data nodes had equal shares. If the
	// counters showed a single coordinator, it has recorded no distortion.
	followsCounters := q.sawCluster() && (len(l.Via.Weights) > 0 || l.Via.Word == scenario.ViaData)
	lacksAllNodes := q.assumesNodes(l) && q.hasDistortion(scenario.LogNodes)
	isGuess := l.Via.Word == scenario.ViaTrace || followsCounters || lacksAllNodes
	return isGuess && l.Via.Nodes == nil && q.lacksNodes(l) && len(q.coordinatorsOf(q.file.Filled(), q.count)) > 1
}

// coordinatorsOf returns the nodes that may have received a search: those that clients usually use, and any others
// that receive searches in c.
func (q *Question) coordinatorsOf(f *scenario.File, c *inFlightCount) []string {
	_, usual := usualCoordinators(f)
	return slices.DeleteFunc(q.nodesUp(f), func(node string) bool {
		_, isUsed := c.nodes[node]
		return !isUsed && usual[node] == 0
	})
}

// spreadEvenly changes f to the worst case for a goal that protects other searches. Each search whose node is
// unknown goes to the node on which its user, role or group has the fewest searches in flight. A limit then admits
// as many searches as it can.
func (q *Question) spreadEvenly(f *scenario.File) {
	c := countOf(f, q.options.Seed, q.options.Down)
	nodes := q.coordinatorsOf(f, c)
	for i, l := range f.Load {
		if !q.maySpreadMore(q.file.Load[i]) {
			continue
		}
		rows := slices.Clone(f.Trace(l.Name))
		held := make([]heldPermits, c.accounts*len(nodes))
		for _, s := range c.searches {
			from := &c.senders[s.sender]
			if from.load != l.Name {
				continue
			}
			start, end := c.span(&s)
			onNodes := held[int(from.account)*len(nodes):][:len(nodes)]
			if rows[s.row].Node == "" {
				rows[s.row].Node = nodes[leastBusy(onNodes, start)]
			}
			if node := slices.Index(nodes, rows[s.row].Node); node >= 0 {
				onNodes[node].holdUntil(end)
			}
		}
		*f = *f.WithTrace(l.Trace, rows)
		f.Load[i].Via = scenario.Via{Word: scenario.ViaTrace}
	}
}

// leastBusy returns the index of the first bucket in which the fewest permits are held at a time.
func leastBusy(buckets []heldPermits, now time.Duration) (best int) {
	fewest := math.MaxInt
	for i := range buckets {
		if n := buckets[i].countAt(now); n < fewest {
			best, fewest = i, n
		}
	}
	return best
}

// heldPermits has the release times of the permits that are in use in one bucket.
type heldPermits struct{ releases minheap.Heap[struct{}] }

// countAt returns how many permits are held at a time, which must not be earlier than in the last call.
func (h *heldPermits) countAt(now time.Duration) int {
	for len(h.releases) > 0 && h.releases[0].At <= now {
		h.releases.Pop()
	}
	return len(h.releases)
}

func (h *heldPermits) holdUntil(end time.Duration) { h.releases.Push(end, 0, struct{}{}) }
