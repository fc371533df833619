package holders

import "slices"

// roomTally sums what inspections have found on the other coordinators of the throttled loads, in the
// bucket that was full on the throttling one.
type roomTally struct {
	anywhere int    // anywhere counts the 429s at which some other coordinator had a free permit.
	byNode   counts // byNode counts the 429s at which each one had.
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

// findRoom returns the other coordinators that have a free permit. Each is measured against its own
// limit, which differs while it lags.
func (i *inspection) findRoom(view Cluster) (nodes []string) {
	for node, held := range i.heldElsewhere {
		if held < view.NodeLimit(node, i.group, i.by) {
			nodes = append(nodes, node)
		}
	}
	return nodes
}

func (r *roomTally) addSample(nodes []string, weight int) {
	if len(nodes) > 0 {
		r.anywhere += weight
	}
	for _, node := range nodes {
		r.byNode[node] += weight
	}
}

func (r *roomTally) add(other roomTally) {
	r.anywhere += other.anywhere
	r.byNode.add(other.byNode)
}

// describe returns a sentence such as "c2 and c3 had free permits.", or "". It names the nodes that had room
// at nearly all of the 429s. Under an even balancer the nodes take turns at being full, and none is named.
func (r *roomTally) describe(throttled int, full []string) string {
	steady := counts{}
	for node, n := range r.byNode {
		if ratio(n, throttled) > 1-notable && !slices.Contains(full, node) {
			steady[node] = n
		}
	}
	if len(steady) > 0 {
		return listNodes(mainNodes(steady)) + " had free permits."
	}
	if share := ratio(r.anywhere, throttled); share >= notable {
		return sentenceFor(share, "another coordinator had a free permit")
	}
	return ""
}
