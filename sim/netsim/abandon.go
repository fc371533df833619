package netsim

import (
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/internal/tcpresend"
)

// This file decides what a partition does to connections that were open when it began. They stay open, and
// what is written to them waits. Those bytes are abandoned, which means lost, only if their sender closes the
// connection and the partition holds them up for longer than [tcpresend.AfterClose].

// Disconnect closes the pooled connection to an address during a partition. Packets that were already sent still
// arrive if the partition heals in time. Disconnect does nothing without a partition between the two hosts, since
// the connection could then be opened again at once.
func (k KeptConnections) Disconnect(address string) {
	k.host.net.mu.Lock()
	defer k.host.net.mu.Unlock()
	if to, _, err := k.host.resolveLocked(address); err == nil {
		k.host.linkLocked(to).disconnectLocked()
	}
}

func (l *link) disconnectLocked() { l.disconnected = l.interruptedLocked() }

func (l *link) reverseLocked() *link { return l.to.linkLocked(l.from) }

// interruptedLocked reports whether either direction between the link's hosts is partitioned, so that no dial can
// succeed.
func (l *link) interruptedLocked() bool {
	return l.partitionedLocked() || l.reverseLocked().partitionedLocked()
}

// openInPartitionLocked reports whether the link's sender can write to a connection from before the current
// partition.
func (l *link) openInPartitionLocked() bool {
	return l.interruptedLocked() && l.wasOpen && !l.disconnected
}

// interruptLocked is called before a partition cuts the link. Two running hosts count as connected even if neither
// has dialed yet, since OpenSearch's nodes connect to each other when they join. What a partition delivers would
// otherwise depend on which hosts have happened to exchange a message.
func (l *link) interruptLocked() {
	if l.interruptedLocked() {
		return
	}
	runs := func(h *Host) bool { return h.watcher != nil && !h.watcher.closed }
	l.wasOpen = runs(l.from) && runs(l.to)
	l.reverseLocked().wasOpen = l.wasOpen
}

// blockedSinceLocked returns the current time if the link is partitioned, and otherwise [never]. A message
// that waits only for a paused host has reached that host's socket, so it cannot be abandoned.
func (l *link) blockedSinceLocked() int64 {
	if l.partitionedLocked() {
		return l.from.net.nowLocked()
	}
	return never
}

// abandonLocked is called when the last partition of a link has healed. It drops the messages that their sender
// no longer resends. Nothing is dropped while [Network.HoldBack] is in force.
func (l *link) abandonLocked() {
	n := l.from.net
	isTooOld := func(blockedSince int64) bool {
		return n.holds == nil && time.Duration(n.nowLocked()-blockedSince) > tcpresend.AfterClose
	}

	for _, h := range l.stalled {
		// A pooled stream is only one message on the pooled connection, which outlives it.
		isClosed := h.from.gone != nil && (l.disconnected || !h.from.stream.isPooled)
		if isClosed && isTooOld(h.blockedSince) && h.items.at(0).what == Data {
			h.abandonLocked()
		}
		h.blockedSince = never
	}

	// The packets share a connection, so the oldest one decides for all.
	oldest := slices.IndexFunc(l.stalledPackets, func(p *keptPacket) bool { return p.blockedSince != never })
	if l.disconnected && oldest >= 0 && isTooOld(l.stalledPackets[oldest].blockedSince) {
		if to := l.stalledPackets[oldest].to; !to.closed {
			l.reportLossLocked(to.port)
		}
		l.stalledPackets = l.stalledPackets[:oldest]
	}
	for _, p := range l.stalledPackets {
		p.blockedSince = never
	}

	if !l.interruptedLocked() {
		l.disconnected, l.reverseLocked().disconnected = false, false
	}
}

// abandonLocked replaces the messages in flight by a reset. A real reader would get that reset in response to its
// next write or keep-alive probe.
func (h *half) abandonLocked() {
	h.bytes.Truncate(h.arrived)
	h.items = ring[sending]{}
	h.items.push(sending{what: Reset})
	h.reset = true
	h.reportUnreadLocked()
}
