package netsim

// OnBreak calls report when a pooled connection between this host and another one breaks, until the listener
// closes. Both hosts must have called OnBreak, and each for one port only. report gets the other host's address
// with that port. It runs on the network's goroutine and must not wait for the network.
//
// A connection breaks when the other host crashes. It also breaks when a partition has delayed a message in
// either direction for too long: a packet beyond its timeout, a stream's data until the server has closed the
// stream, or either until its sender no longer resends it (see [KeptConnections.Disconnect]).
// Loss alone breaks no connection, since the connection's other messages are then only late. The notice
// of a break travels like a packet, so a partition delays it too. No connection breaks while [Network.HoldBack]
// is in force.
func (k KeptConnections) OnBreak(report func(address string)) {
	k.host.net.mu.Lock()
	defer k.host.net.mu.Unlock()
	if l := k.host.listeners[k.port]; l != nil {
		l.onBreak = report
		k.host.watcher = l
	}
}

// watchesLocked reports whether the host has called [KeptConnections.OnBreak] for a port.
func (h *Host) watchesLocked(port int) bool { return h.watcher != nil && h.watcher.port == port }

// reportCrashLocked tells another host that h has crashed, if either had dialed the other.
func (h *Host) reportCrashLocked(other *Host) {
	there, back := h.linkLocked(other), other.linkLocked(h)
	if there.connected || back.connected {
		there.sendResetLocked()
	}
	there.connected, back.connected = false, false
}

// reportLossLocked breaks the pooled connection of a link because a message to a port was lost. Both hosts are
// notified. It does nothing unless the receiver has called [KeptConnections.OnBreak] for that port.
func (l *link) reportLossLocked(port int) {
	if l.to.watchesLocked(port) {
		l.sendResetLocked()
		l.to.linkLocked(l.from).sendResetLocked()
	}
}

// reportUnreadLocked is called when data in this direction of a stream will never be read. If the dialer sent that
// data and a partition has delayed it, the pooled connection between the two hosts counts as broken; see
// [KeptConnections.OnBreak].
func (h *half) reportUnreadLocked() {
	if s := h.to.stream; h == &s.there && h.wasStalled {
		h.link.reportLossLocked(s.port)
	}
}

// keptReset is a message in flight that tells one host that its pooled connection has broken; see
// [KeptConnections.OnBreak].
type keptReset struct {
	link *link
	from string // address of the other end
	to   *listener
}

// sendResetLocked tells the link's receiver that its pooled connection to the link's sender has broken.
func (l *link) sendResetLocked() {
	if l.from.watcher == nil || l.to.watcher == nil || l.from.net.holds != nil {
		return
	}
	r := &keptReset{link: l, from: l.from.Address(l.from.watcher.port), to: l.to.watcher}
	r.transmitLocked()
}

// transmitLocked schedules the reset's arrival. Resets have their own random numbers, so sending one does not
// change the latency of any other message.
func (r *keptReset) transmitLocked() {
	r.link.traffic.Messages++
	delay := r.link.streamDelayLocked(r.link.flowLocked("reset", r.to.port).next())
	n := r.link.from.net
	n.scheduleLocked(n.nowLocked()+delay, r)
}

// arriveLocked reports the break. It returns false if the listener has closed or a partition delays the reset.
func (r *keptReset) arriveLocked(uint64) (Delivery, bool) {
	if r.to.closed {
		return Delivery{}, false
	}
	if r.link.cuts > 0 {
		r.link.stalledResets = append(r.link.stalledResets, r)
		return Delivery{}, false
	}
	r.link.lastWasRefusal = false
	report := r.to.onBreak
	r.link.from.net.unlocked(func() { report(r.from) })
	return Delivery{Kind: Reset, From: r.link.from.name, To: r.link.to.name, Port: r.to.port}, true
}
