package load

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

// rotation is what a real balancer or client library remembers between requests: whose turn it is, and
// which nodes gave no response. It is safe for concurrent use.
type rotation struct {
	mu    sync.Mutex
	turns uint64 // turns of the round-robin that have been taken so far
	// byNumber is true while a search's number decides its node, as number % len(nodes). That is right for a
	// single open load until its first retry or avoided node, because it sends its searches in the order of their
	// numbers. A search then gets the same node in the simulation and the fast model, and at every limit, even if
	// it overtakes another search on the network. Afterwards, turns decides the node.
	byNumber bool
	// avoided says when each node is avoided. The map is replaced and never modified, so that it
	// can be read without the lock.
	avoided map[string]avoidance
}

// avoidance is the time in which a client sends nothing to a node. It begins when the client learns of the
// failure, so it does not divert the attempts that are on their way by then.
type avoidance struct{ from, until time.Duration }

func newRotation(spec *scenario.Load) *rotation { return &rotation{byNumber: spec.Clients == 0} }

// takeTurn returns the index of the next usable node in the round-robin, and skips the unusable nodes before it.
// At least one node must be usable.
func (r *rotation) takeTurn(number uint64, isRetry bool, nodes []string, usable nodeSet) int {
	r.mu.Lock()
	defer r.mu.Unlock()
	if isRetry || len(r.avoided) > 0 {
		r.byNumber = false
	}
	count := uint64(len(nodes))
	if r.byNumber {
		r.turns++
		return int(number % count)
	}
	for {
		i := int(r.turns % count)
		r.turns++
		if usable.has(nodes[i]) {
			return i
		}
	}
}

// avoid keeps requests away from a node during the period a. If that overlaps the node's previous period, the two
// are merged.
func (r *rotation) avoid(node string, a avoidance) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if earlier, found := r.avoided[node]; found && earlier.until >= a.from {
		a = avoidance{from: min(a.from, earlier.from), until: max(a.until, earlier.until)}
	}
	avoided := map[string]avoidance{}
	maps.Copy(avoided, r.avoided)
	avoided[node] = a
	r.avoided = avoided
}

// available returns the nodes that are not avoided at the instant now.
func (r *rotation) available(now time.Duration) nodeSet {
	r.mu.Lock()
	defer r.mu.Unlock()
	return nodeSet{avoided: r.avoided, now: now}
}

// nodeSet is a set of nodes, stored as the nodes that are excluded from it. The zero value has all nodes.
type nodeSet struct {
	avoided map[string]avoidance // A node is excluded if now is within its period.
	now     time.Duration
	except  []string
}

func (s nodeSet) has(node string) bool {
	a := s.avoided[node]
	isAvoided := a.from <= s.now && s.now < a.until
	return !isAvoided && !slices.Contains(s.except, node)
}

func (s nodeSet) hasAny(nodes []string) bool { return slices.ContainsFunc(nodes, s.has) }

// without returns a copy of the set that excludes the given nodes, besides the avoided ones. They replace the
// nodes of any earlier call.
func (s nodeSet) without(nodes []string) nodeSet {
	s.except = nodes
	return s
}
