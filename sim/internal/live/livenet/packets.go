package livenet

import (
	"bytes"
	"net"
	"time"
)

// Packets returns a socket whose outgoing datagrams are subject to the host's links.
func (h *Host) Packets(socket net.PacketConn) net.PacketConn { return faultyPackets{socket, h} }

type faultyPackets struct {
	net.PacketConn
	host *Host
}

func (p faultyPackets) ReadFrom(b []byte) (int, net.Addr, error) {
	defer p.host.AwaitResumed()
	return p.PacketConn.ReadFrom(b)
}

func (p faultyPackets) WriteTo(b []byte, to net.Addr) (int, error) {
	p.host.AwaitResumed()
	p.host.tap(to.String(), outbound, true)(b)
	latency := p.host.send(to.String(), outbound)
	if latency == 0 {
		return p.writeUnlessBlocked(b, to)
	}
	b = bytes.Clone(b)
	time.AfterFunc(latency, func() { _, _ = p.writeUnlessBlocked(b, to) }) // a datagram may be lost
	return len(b), nil
}

func (p faultyPackets) writeUnlessBlocked(b []byte, to net.Addr) (int, error) {
	if p.host.ctx.Err() != nil || p.host.path(to.String(), outbound).Blocked {
		return len(b), nil
	}
	return p.PacketConn.WriteTo(b, to)
}
