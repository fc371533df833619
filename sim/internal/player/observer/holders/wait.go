package holders

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/sim/result"
)

// Wait is one thing that a search is waiting for. A search can have several, one for each request that
// it has in flight.
type Wait struct {
	Kind   result.WaitKind
	Detail string // See [result.Wait].
	Node   string // This is the node that the search waits for, or the alias of a remote cluster.
}

// Paused is the detail of a wait for a node that a "pause" step has suspended.
const Paused = "paused"

// precedence decides which wait is reported for a search that has several: the kind that is listed first wins. A
// search lasts as long as its slowest request, so the abnormal waits come first. A remote cluster comes last,
// because it keeps a search waiting only once the local shards are done.
var precedence = []result.WaitKind{
	result.WaitHold, result.WaitEnded, result.WaitSilent, result.WaitBacklog,
	result.WaitQueue, result.WaitSlow, result.WaitWork, result.WaitRemote,
}

// reason is a [Wait] without its node, so that the searches that wait in the queues of different nodes
// count together.
type reason struct {
	kind   result.WaitKind
	detail string
}

// compare orders reasons by the position of their kind in [precedence]. Within a kind, the reasons with a detail
// come first.
func (r reason) compare(other reason) int {
	byKind := slices.Index(precedence, r.kind) - slices.Index(precedence, other.kind)
	return cmp.Or(byKind, strings.Compare(other.detail, r.detail))
}

// isBlocked reports whether the wait is due to a known fault: a delay at a [probe.Step], slow shards, or a node
// that a fault keeps from responding. A wait in a search queue does not count, even if a fault has filled that
// queue.
func (r reason) isBlocked() bool {
	return r.kind == result.WaitHold || r.kind == result.WaitSlow || r.kind == result.WaitSilent && r.detail != ""
}

// finding is what an inspection has found one search to be waiting for, and on which nodes. The zero value means
// that nothing was found.
type finding struct {
	reason
	nodes []string
	// maxDelay is the longest time for which the faults that cause the wait can delay one request. It is 0 if no
	// such bound is known.
	maxDelay time.Duration
}

// add adds one of the search's waits. The finding keeps only the reason that comes first in [precedence], and the
// nodes of the waits with that reason.
func (f *finding) add(w Wait) {
	r := reason{w.Kind, w.Detail}
	if f.kind == "" || r.compare(f.reason) < 0 {
		*f = finding{reason: r}
	}
	if r == f.reason && w.Node != "" && !slices.Contains(f.nodes, w.Node) {
		f.nodes = append(f.nodes, w.Node)
	}
}

// findMaxDelay sets f.maxDelay. It leaves the field at 0 unless a fault causes the wait, and the delay is bounded
// on each of the finding's nodes.
func (f *finding) findMaxDelay(view Cluster, coordinator string) {
	if !f.isBlocked() {
		return
	}
	var longest time.Duration
	for _, node := range f.nodes {
		delay, bounded := view.MaxDelay(coordinator, Wait{f.kind, f.detail, node})
		if !bounded {
			return
		}
		longest = max(longest, delay)
	}
	f.maxDelay = longest
}
