package netsim

// Traffic counts the messages from one host to another. A message counts again if a partition catches it in flight.
// A datagram to a closed port does not count, since it is lost without a response, whatever the link does to it.
type Traffic struct {
	// Polls counts the dials that can tell their host nothing new, and the refusals of those dials. Their port is
	// closed, and the last that the dialer has heard from the other host was a refusal too. For example, gossip dials
	// a dead member every few seconds, for ever.
	Polls uint64
	// Messages counts all others. That includes a dial to a host that is down, if its refusal will tell of the crash.
	Messages uint64
}

// Traffic returns the traffic from one host to another. It is zero for an unknown host.
func (n *Network) Traffic(from, to string) Traffic {
	n.mu.Lock()
	defer n.mu.Unlock()
	ends, err := n.namedLocked([]string{from, to})
	if err != nil || ends[0].links[ends[1]] == nil {
		return Traffic{}
	}
	return ends[0].links[ends[1]].traffic
}

// countDatagramLocked counts a datagram as traffic, unless the receiver has no socket on its port.
func (l *link) countDatagramLocked(port int) {
	if l.to.packets[port] != nil {
		l.traffic.Messages++
	}
}

// countLocked counts a message of a stream as traffic.
func (h *half) countLocked() {
	if h.from.stream.isPoll {
		h.link.traffic.Polls++
	} else {
		h.link.traffic.Messages++
	}
}
