package load

import (
	"slices"
	"time"
)

// route returns the node for the attempt that a request has just begun.
func (r *Request) route() string {
	p := r.plan
	available := p.rotation.available(p.start + r.attemptSent)
	if p.via.pinned {
		return r.routePinned(available)
	}
	usable := r.usable(available)
	if !p.via.random {
		turn := p.rotation.takeTurn(r.Number, r.Attempts > 1, p.via.nodes, usable)
		return p.standIn(p.via.nodes[turn])
	}
	drawn := p.via.first(r.Number)
	if r.Attempts > 1 || !usable.has(p.via.nodes[drawn]) {
		drawn = p.via.redraw(r.Number, r.Attempts, usable)
	}
	return p.standIn(p.via.nodes[drawn])
}

// usable returns the nodes that the next attempt may go to. The set is never empty. A request tries every available
// node before it tries any node again. It tries the same node twice in a row only if no other node is available. If
// all nodes are avoided, they all count as available. A retry that a proxy takes for a new request starts afresh,
// and so can go to any available node; see [Request.updateTried].
func (r *Request) usable(available nodeSet) nodeSet {
	nodes := r.plan.via.nodes
	if !available.hasAny(nodes) {
		available = nodeSet{}
	}
	if untried := available.without(r.tried); untried.hasAny(nodes) {
		return untried
	}
	r.tried = append(r.tried[:0], r.node) // The request begins another pass through the nodes.
	if others := available.without(r.tried); others.hasAny(nodes) {
		return others
	}
	return available
}

// routePinned is [Request.route] for a client that has its own node. The client leaves that node only after an
// attempt got no response, or while the node is avoided. It then tries the other nodes in the order of [failover].
func (r *Request) routePinned(available nodeSet) string {
	p := r.plan
	home := p.Node(r.Number, 1)
	if r.moves == 0 && available.has(home) {
		return home
	}
	nodes := slices.DeleteFunc(failoverOrder(p.file, home), func(node string) bool { return node == p.down })
	if available.hasAny(nodes) {
		for !available.has(nodes[r.moves%len(nodes)]) {
			r.moves++
		}
	}
	return nodes[r.moves%len(nodes)]
}

// avoidNode makes the load avoid the node of the current attempt for the duration retry.avoid, if that is set. at
// is when the client found that the node gave no response.
func (r *Request) avoidNode(at time.Duration) {
	p := r.plan
	if retry := p.spec.Retry; retry != nil && retry.Avoid > 0 {
		from := p.start + at
		p.rotation.avoid(r.node, avoidance{from: from, until: from + time.Duration(retry.Avoid)})
	}
}
