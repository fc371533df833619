package netsim

import (
	"net/netip"
	"time"
)

// KeptConnections sends whole packets over the pooled connections of a host. A packet
// behaves like [Host.DialPooled], one Write and Close, but takes one event and no stream:
// it has its own latency, and loss and partitions delay it.
type KeptConnections struct {
	host *Host
	port int
}

// KeptConnections returns the pooled connections of the listener on a port.
func (h *Host) KeptConnections(port int) KeptConnections { return KeptConnections{h, port} }

// Receive passes incoming packets to deliver until the listener closes. deliver owns
// the packet. It runs on the network's goroutine and must not wait for the network.
func (k KeptConnections) Receive(deliver func(packet []byte)) {
	k.host.net.mu.Lock()
	defer k.host.net.mu.Unlock()
	if l := k.host.listeners[k.port]; l != nil {
		l.deliver = deliver
	}
}

// Send takes ownership of a packet and sends it. The packet is dropped unless it arrives
// within the timeout. Send returns false, having sent nothing, if the packet needs a
// stream: a dial would take a round trip, the packet exceeds the window, the listener
// receives no packets, or [Network.HoldBack] is in force.
func (k KeptConnections) Send(to netip.AddrPort, packet []byte, timeout time.Duration) bool {
	n := k.host.net
	n.mu.Lock()
	defer n.mu.Unlock()
	target, port := k.host.atLocked(to.Addr()), int(to.Port())
	if target == nil || n.holds != nil || len(packet) > n.cfg.Window {
		return false
	}
	link, receiver := k.host.linkLocked(target), target.listeners[port]
	if !link.answered[port] || receiver == nil || receiver.deliver == nil {
		return false
	}
	n.streams++
	n.stats.StreamBytes += uint64(len(packet))
	p := &keptPacket{link: link, to: receiver, stream: n.streams, bytes: packet, expires: n.nowLocked() + int64(timeout)}
	flow := Flow{From: k.host.name, To: target.name, FromPort: k.port, ToPort: port, Stream: p.stream}
	for _, tap := range n.cfg.Taps {
		n.unlocked(func() { tap.Datagram(flow, packet) })
	}
	p.transmitLocked()
	return true
}

// keptPacket is a packet of [KeptConnections] in flight.
type keptPacket struct {
	link    *link
	to      *listener
	stream  uint64
	bytes   []byte
	expires int64
}

// transmitLocked schedules the packet's arrival.
func (p *keptPacket) transmitLocked() {
	n := p.link.from.net
	draws := p.link.flowLocked("stream", p.to.port).next()
	delay, lost := p.link.faultsLocked().streamDelay(draws, n.cfg.Retransmit)
	if lost {
		n.stats.Retransmissions++
	}
	if at := n.nowLocked() + delay; at < p.expires {
		n.scheduleLocked(event{at: at, kept: p})
	}
}

// arriveLocked delivers the packet. It returns false if the listener has closed or a
// partition delays the packet.
func (p *keptPacket) arriveLocked() (Delivery, bool) {
	if p.to.closed {
		return Delivery{}, false
	}
	if p.link.cuts > 0 {
		p.link.stalledPackets = append(p.link.stalledPackets, p)
		return Delivery{}, false
	}
	deliver := p.to.deliver
	p.link.from.net.unlocked(func() { deliver(p.bytes) })
	return Delivery{Kind: Data, From: p.link.from.name, To: p.link.to.name, Port: p.to.port, Stream: p.stream, Bytes: len(p.bytes)}, true
}
