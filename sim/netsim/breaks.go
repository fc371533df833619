package netsim

// OnBreak calls report when a pooled connection between this host and another one breaks, until the listener
// closes. Both hosts must have called OnBreak, and each for one port only. report gets the other host's address
// with that port. It runs on the network's goroutine and must not wait for the network.
//
// A connection breaks when the other host crashes, or when a cut has stalled a message in either direction for
// too long: a packet beyond its timeout, or a stream's data until the server has closed the stream. Loss alone
// breaks none, since the connection's other messages are then only late. The news travels like a packet, so a cut
// delays it. No connection breaks while [Network.HoldBack] is in force.
func (k KeptConnections) OnBreak(report func(address string)) {
	k.host.net.mu.Lock()
	defer k.host.net.mu.Unlock()
	if l := k.host.listeners[k.port]; l != nil {
		l.onBreak = report
		k.host.watcher = l
	}
}

// watchesLocked reports whether the host wants to hear of the breaks of connections to a port.
func (h *Host) watchesLocked(port int) bool { return h.watcher != nil && h.watcher.port == port }

// reportCrashLocked tells another host that h has crashed, if either had dialed the other.
func (h *Host) reportCrashLocked(other *Host) {
	there, back := h.linkLocked(other), other.linkLocked(h)
	if there.connected || back.connected {
		there.sendResetLocked()
	}
	there.connected, back.connected = false, false
}

// reportLossLocked tells both ends of the link that a message to a port is lost.
func (l *link) reportLossLocked(port int) {
	if l.to.watchesLocked(port) {
		l.sendResetLocked()
		l.to.linkLocked(l.from).sendResetLocked()
	}
}

// reportUnreadLocked is called when data in this direction of a stream will never be read.
func (h *half) reportUnreadLocked() {
	if s := h.to.stream; h == &s.there && h.wasStalled {
		h.link.reportLossLocked(s.port)
	}
}

// keptReset is the news of a broken connection, on its way to one end.
type keptReset struct {
	link *link
	from string // address of the other end
	to   *listener
}

// sendResetLocked sends the news of a break over the link.
func (l *link) sendResetLocked() {
	if l.from.watcher == nil || l.to.watcher == nil || l.from.net.holds != nil {
		return
	}
	r := &keptReset{link: l, from: l.from.Address(l.from.watcher.port), to: l.to.watcher}
	r.transmitLocked()
}

// transmitLocked schedules the arrival. Resets have their own random numbers, so they move no other message.
func (r *keptReset) transmitLocked() {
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
	report := r.to.onBreak
	r.link.from.net.unlocked(func() { report(r.from) })
	return Delivery{Kind: Reset, From: r.link.from.name, To: r.link.to.name, Port: r.to.port}, true
}
