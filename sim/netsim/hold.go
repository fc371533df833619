package netsim

import (
	"slices"
	"time"
)

// HoldBack holds the messages of streams between different hosts for which match returns
// true. Each then arrives only when [Network.Deliver] is called. match gets the sender, the
// receiver, the listener's port, and the kind of message: Data, or one that opens or
// closes a connection. It is called with the network's lock held and must not call the
// network.
//
// Bytes that are sent at the same time on a stream are one message. Datagrams are not held, nor are
// messages that have no reader. In each direction of a stream, the first message that is already in
// flight is not held either, but the messages behind it are. During a partition, a message is only
// held once the partition has healed.
//
// HoldBack(nil) ends this. Each held message then arrives at its normal time, or at once if that time has passed.
func (n *Network) HoldBack(match func(from, to string, port int, what Kind) bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.holds = match
	if match != nil {
		return
	}
	held := n.held
	n.held = nil
	for _, h := range held {
		h.held = false
		h.awaitLocked()
	}
}

// Held returns the messages that [Network.Deliver] can deliver now: the first held message of each
// direction of each stream. They are sorted by how long they have been the first, longest first.
func (n *Network) Held() []Delivery {
	n.mu.Lock()
	defer n.mu.Unlock()
	all := make([]Delivery, len(n.held))
	for i, h := range n.held {
		all[i] = h.deliveryLocked(*h.items.at(0))
		all[i].At = time.Duration(h.items.at(0).at)
	}
	return all
}

// Deliver delivers a message that [Network.Held] returned. It returns false if there is
// none. Config.Observe is called on the caller's goroutine.
func (n *Network) Deliver(d Delivery) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	i := slices.IndexFunc(n.held, func(h *half) bool {
		return h.link.from.name == d.From && h.link.to.name == d.To && h.from.stream.id == d.Stream
	})
	if i < 0 {
		return false
	}
	h := n.held[i]
	n.unholdLocked(h)
	arrived, happened := h.arriveNowLocked()
	n.observeLocked(arrived, happened)
	return happened
}

// Due returns the time until the next scheduled arrival, or false if there is none. A held message
// is not scheduled. The arrival may turn out not to happen, because its connection has closed or a
// partition delays it.
func (n *Network) Due() (time.Duration, bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if len(n.events) == 0 {
		return 0, false
	}
	return max(0, n.events[0].At-time.Duration(n.nowLocked())), true
}

// holdsLocked reports whether [Network.HoldBack] applies to the first message in one direction of a
// stream.
func (n *Network) holdsLocked(h *half) bool {
	return n.holds != nil && h.to.gone == nil && h.link.from != h.link.to &&
		n.holds(h.link.from.name, h.link.to.name, h.from.stream.port, h.items.at(0).what)
}

// unholdLocked removes one direction of a stream from n.held. It does not schedule the held
// message.
func (n *Network) unholdLocked(h *half) {
	if h.held {
		h.held = false
		n.held = slices.DeleteFunc(n.held, func(o *half) bool { return o == h })
	}
}

// unholdUnreadLocked is called when the reader has closed its end. A held message then arrives
// without a call of [Network.Deliver], since messages without a reader are not held.
func (h *half) unholdUnreadLocked() {
	if h.held {
		h.net.unholdLocked(h)
		h.awaitLocked()
	}
}

// stallHeldLocked is called when a link is partitioned. The messages that [Network.HoldBack] holds
// on it can no longer be delivered, and wait for the partition to heal instead.
func (l *link) stallHeldLocked() {
	for _, h := range slices.Clone(l.from.net.held) {
		if h.link == l {
			l.from.net.unholdLocked(h)
			h.stallLocked()
		}
	}
}
