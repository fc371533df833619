package holders

import "slices"

// roomTally records whether a load's other coordinators had a free permit when one coordinator throttled the load.
// It compares their buckets for the same group, user or role. The counts come from inspections.
type roomTally struct {
	anywhere int    // anywhere counts the 429s at which some other coordinator had a free permit.
	byNode   counts // byNode counts, for each other coordinator, the 429s at which it had a free permit.
}

// heldElsewhere returns the permits in use in the node_limit bucket with the given hash, on each of the
// coordinators except full, the node that has throttled a search. It returns nil if full is not among the
// coordinators, as when it belongs to a remote cluster.
func (all buckets) heldElsewhere(full string, hash uint64, coordinators []string) counts {
	if !slices.Contains(coordinators, full) {
		return nil
	}
	held := counts{}
	for _, node := range coordinators {
		held[node] = all.held(bucketID{node: node, hash: hash})
	}
	delete(held, full)
	return held
}

// findRoom returns the other coordinators that have a free permit. Each node's permits are compared with the limit
// that this node knows, because a node that lags behind can still have an older limit.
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

// describe returns a sentence such as "c2 and c3 had free permits.", or "". It names the nodes that had room at
// nearly all of the 429s. If a load is balanced evenly, the nodes take turns at being full. The sentence then says
// only that "another coordinator" had a free permit.
func (r *roomTally) describe(throttled int, full []string, about topic) string {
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
		return about.sentenceFor(share, "another coordinator had a free permit")
	}
	return ""
}
