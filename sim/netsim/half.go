package netsim

import (
	"bytes"
	"slices"
	"time"
)

// half is one direction of a stream, with the messages in flight and the unread bytes.
type half struct {
	net      *Network
	from, to *conn // the writer's end and the reader's
	link     *link // from writer to reader
	back     *link // from reader to writer, for window updates
	seed     uint64
	count    uint64 // number of messages so far
	sinks    []func([]byte)

	bytes      bytes.Buffer  // unread bytes, then those in flight
	arrived    int           // number of unread bytes
	uncredited int           // bytes that were read, but still fill the window: a partition delays the window update
	items      ring[sending] // messages in flight, in order
	last       int64         // when the last message is due to arrive, unless a partition delays it
	sent       int64         // when the last message was sent
	seq        uint64        // number of the event that delivers the first message, or 0 if none is scheduled
	stalled    bool          // true while a partition delays the messages; see link.stalled
	wasStalled bool          // true if a partition has ever delayed them
	held       bool          // true while the first message waits for [Network.Deliver]; see Network.held
	// blockedSince is when a partition stalled the messages, or [never] if a paused host did. It is valid while
	// stalled is true.
	blockedSince int64

	writing      bool // a Write is in progress
	ended, reset bool // whether an [End] or a [Reset] was sent; a [Refused] counts as a reset
	sawEnd       bool // the [End] of this direction has arrived
	sawReset     bool // a reset has arrived
	readers      waiters
	writers      waiters
}

// sending is one message of a stream in flight.
type sending struct {
	what  Kind // Dialled, Connected, Data, End, Reset or Refused
	at    int64
	bytes int
}

// room returns how many more bytes the writer may send before it must block; see [Config.Window].
func (h *half) room() int { return h.net.cfg.Window - h.bytes.Len() - h.uncredited }

// writeLocked sends bytes. They must fit into the window.
func (h *half) writeLocked(p []byte) {
	h.bytes.Write(p)
	h.net.stats.StreamBytes += uint64(len(p))
	h.sendLocked(Data, len(p))
}

// sendLocked sends a message after those in flight. Once an [End] has been sent, only a [Reset] can follow, and
// nothing can follow a Reset. Any other message is dropped.
func (h *half) sendLocked(what Kind, bytes int) {
	if h.reset || h.ended && what != Reset {
		return
	}
	h.ended = h.ended || what == End
	h.reset = h.reset || what == Reset || what == Refused
	now := h.net.nowLocked()
	if what == Data && h.mergesLocked(h.stalled || h.sent == now) {
		h.tail().bytes += bytes
		return
	}
	at := now + h.delayLocked()
	h.sent = now
	if what == Data && h.mergesLocked(at <= h.last) {
		h.tail().bytes += bytes // The bytes would arrive right after the previous message anyway.
		return
	}
	h.last = max(at, h.last+1)
	h.items.push(sending{what: what, at: h.last, bytes: bytes})
	switch {
	case h.stalled:
	case h.link.cuts > 0:
		h.stallLocked()
	case h.items.len == 1:
		h.awaitLocked()
	}
}

// mergesLocked reports whether new bytes can be added to the last message in flight, which saves an event. That
// message must be of kind [Data]. together says whether the new bytes would arrive at the same time as that
// message.
func (h *half) mergesLocked(together bool) bool {
	return together && h.items.len > 0 && h.tail().what == Data
}

// tail returns the last message in flight.
func (h *half) tail() *sending { return h.items.at(h.items.len - 1) }

func (h *half) delayLocked() int64 {
	h.count++
	h.countLocked()
	return h.link.streamDelayLocked(message(h.seed, h.count))
}

// awaitLocked schedules the arrival of the first message, unless [Network.HoldBack] holds it.
func (h *half) awaitLocked() {
	if h.net.holdsLocked(h) {
		h.held = true
		h.net.held = append(h.net.held, h)
		return
	}
	h.seq = h.net.scheduleLocked(h.items.at(0).at, h)
}

// stallLocked delays the messages until all partitions of the link have healed.
func (h *half) stallLocked() {
	h.stalled, h.wasStalled = true, true
	h.blockedSince = h.link.blockedSinceLocked()
	h.seq = 0
	h.link.stalled = append(h.link.stalled, h)
}

// resumeLocked is called when the link's partitions have healed. It sends the delayed messages
// again. They arrive together, except that none arrives before its original time.
func (h *half) resumeLocked() {
	h.stalled = false
	at := h.net.nowLocked() + h.delayLocked()
	for i := range h.items.len {
		item := h.items.at(i)
		item.at = max(item.at, at)
		at = item.at + 1
	}
	h.last = at - 1
	h.awaitLocked()
}

// forgetLocked drops all messages in flight and unread bytes.
func (h *half) forgetLocked() {
	h.items = ring[sending]{}
	h.bytes = bytes.Buffer{}
	h.arrived = 0
	h.uncredited = 0
	h.seq = 0
	if h.stalled {
		h.stalled = false
		h.link.stalled = slices.DeleteFunc(h.link.stalled, func(o *half) bool { return o == h })
	}
	h.net.unholdLocked(h)
}

// endLocked is called when a reset shows that this direction's reader is gone. It drops the
// messages in flight, and wakes the writers so that they fail.
func (h *half) endLocked() {
	h.forgetLocked()
	h.ended, h.reset = true, true
	h.writers.wake()
}

// arriveLocked delivers the first message. It returns false if a partition delays the message, or
// if the event seq has been cancelled or replaced since it was scheduled.
func (h *half) arriveLocked(seq uint64) (Delivery, bool) {
	if seq != h.seq {
		return Delivery{}, false
	}
	return h.arriveNowLocked()
}

// arriveNowLocked delivers the first message, even if it is not due. It returns false if a
// partition delays the message.
func (h *half) arriveNowLocked() (Delivery, bool) {
	h.seq = 0
	if h.link.cuts > 0 {
		h.countLocked()
		h.stallLocked()
		return Delivery{}, false
	}
	item := h.items.pop()
	h.applyLocked(item)
	if h.items.len > 0 && h.seq == 0 && !h.stalled && !h.held {
		h.awaitLocked()
	}
	return h.deliveryLocked(item), true
}

// deliveryLocked describes the arrival of a message.
func (h *half) deliveryLocked(item sending) Delivery {
	return Delivery{
		Kind: item.what, Bytes: item.bytes,
		From: h.link.from.name, To: h.link.to.name,
		Port: h.from.stream.port, Stream: h.from.stream.id,
	}
}

// applyLocked applies a message at the reader's end.
func (h *half) applyLocked(item sending) {
	h.link.lastWasRefusal = item.what == Refused
	switch item.what {
	case Dialled:
		h.to.dialledLocked()
	case Connected:
		h.to.opened = true
		if port := h.from.stream.port; !h.back.pooledLocked(port) {
			h.back.answered = append(h.back.answered, port)
		}
		if h.back.to.watchesLocked(h.from.stream.port) {
			h.back.connected = true
		}
	case Data:
		h.applyDataLocked(item.bytes)
	case End:
		h.sawEnd = true
	case Reset, Refused:
		h.sawReset = true
		h.to.out.endLocked()
	}
	h.readers.wake()
}

// applyDataLocked makes bytes available to the reader. If the reader's end is closed,
// it resets the connection.
func (h *half) applyDataLocked(bytes int) {
	if h.to.gone == nil {
		h.arrived += bytes
		return
	}
	h.bytes.Next(bytes)
	h.to.out.sendLocked(Reset, 0)
	h.reportUnreadLocked()
}

// readLocked reads bytes that have arrived, and updates the writer's window. A partition in the
// other direction delays the update.
func (h *half) readLocked(p []byte) int {
	k := min(len(p), h.arrived)
	copy(p, h.bytes.Next(k))
	if h.bytes.Len() == 0 && h.bytes.Cap() > maxIdleQueue {
		h.bytes = bytes.Buffer{}
	}
	h.arrived -= k
	if h.back.cuts > 0 {
		h.uncredited += k
	} else {
		h.writers.wake()
	}
	return k
}

// waitRoomLocked waits until the window may have changed.
func (h *half) waitRoomLocked(deadline time.Time) { h.net.waitLocked(&h.writers, deadline, nil) }
