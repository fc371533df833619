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
	turns uint64 // taken so far
	// byNumber is true as long as only the first attempts of one open load have taken turns. They are
	// sent in the order of their numbers, so the number is the turn. A search then has the same node in
	// every engine and at every limit, even if it overtakes another on the network.
	byNumber bool
	// avoided says when each node is avoided. The map is replaced and never modified, so that it
	// can be read without the lock.
	avoided map[string]avoidance
}

// avoidance is the time in which a client sends nothing to a node. It begins when the client learns of the
// failure, so it does not divert the attempts that are on their way by then.
type avoidance struct{ from, until time.Duration }

func newRotation(spec *scenario.Load) *rotation { return &rotation{byNumber: spec.Clients == 0} }

// takeTurn returns the index of the next node that is usable, of which there must be one. The nodes
// before it lose their turn.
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

// avoid keeps requests away from a node for a time, which extends one that it overlaps.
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

// nodeSet is a set of nodes that is described by those that it lacks. The zero value has all nodes.
type nodeSet struct {
	avoided map[string]avoidance // lacking at these times
	now     time.Duration
	except  []string
}

func (s nodeSet) has(node string) bool {
	a := s.avoided[node]
	isAvoided := a.from <= s.now && s.now < a.until
	return !isAvoided && !slices.Contains(s.except, node)
}

func (s nodeSet) hasAny(nodes []string) bool { return slices.ContainsFunc(nodes, s.has) }

// without returns the set that also lacks some nodes, in place of earlier such exceptions.
func (s nodeSet) without(nodes []string) nodeSet {
	s.except = nodes
	return s
}
