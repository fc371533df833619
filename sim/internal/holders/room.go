package holders

import (
	"fmt"
	"slices"
)

// roomTally sums what inspections have found on the other coordinators of the throttled loads, in the
// bucket that was full on the throttling one.
type roomTally struct {
	anywhere int    // anywhere counts the 429s at which some other coordinator had a free permit.
	byNode   counts // byNode counts the 429s at which each one had.
	free     counts // free sums these free permits, by node.
}

// heldElsewhere returns the permits in use in a per-node bucket, on each of some coordinators but the
// full one. It returns nil if the full node is not among them, as when it belongs to a remote cluster.
func (all buckets) heldElsewhere(full string, hash uint64, coordinators []string) counts {
	if !slices.Contains(coordinators, full) {
		return nil
	}
	held := counts{}
	for _, node := range coordinators {
		held[node] = 0
		for _, s := range all.sharesOf(bucketID{node: node, hash: hash}) {
			held[node] += s.permits.Len()
		}
	}
	delete(held, full)
	return held
}

// findRoom returns the free permits of the other coordinators that have any. Each is measured against its
// own limit, which differs while it lags.
func (i *inspection) findRoom(view Cluster) counts {
	free := counts{}
	for node, held := range i.heldElsewhere {
		if limit := view.NodeLimit(node, i.group, i.by); held < limit {
			free[node] = limit - held
		}
	}
	return free
}

func (r *roomTally) addSample(free counts, weight int) {
	if len(free) > 0 {
		r.anywhere += weight
	}
	for node, permits := range free {
		r.byNode[node] += weight
		r.free[node] += weight * permits
	}
}

func (r *roomTally) add(other roomTally) {
	r.anywhere += other.anywhere
	r.byNode.add(other.byNode)
	r.free.add(other.free)
}

// describe returns a clause such as "; c2,c3 had room for 13 more", or "". It names the nodes that had room
// at nearly all of the 429s. Under an even balancer the nodes take turns at being full, and none is named.
func (r *roomTally) describe(throttled int, full []string) string {
	steady := counts{}
	free := 0
	for node, n := range r.byNode {
		if ratio(n, throttled) > 1-notable && !slices.Contains(full, node) {
			steady[node] = n
			free += r.free[node]
		}
	}
	if len(steady) > 0 {
		return fmt.Sprintf("; %s had room for %.0f more", listNodes(mainNodes(steady)), ratio(free, throttled))
	}
	if share := ratio(r.anywhere, throttled); share >= notable {
		return clauseFor(share, "another coordinator had room")
	}
	return ""
}
