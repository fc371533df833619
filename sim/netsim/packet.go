package netsim

import (
	"fmt"
	"net"
	"net/netip"
	"os"
	"syscall"
	"time"
)

// These constants bound the size of a datagram, and the free list through which datagrams are
// reused.
const (
	maxDatagram  = 65507 // maximum payload with IPv4
	maxSpare     = 4096  // number of datagrams that are kept for reuse
	maxSpareSize = 4096  // largest buffer that is kept for reuse, in bytes
)

// datagram is a datagram in flight or in a socket's queue.
type datagram struct {
	data     []byte
	flow     *flow
	port     int // the receiver's
	from     *net.UDPAddr
	fromPort netip.AddrPort
}

// PacketConn sends and receives datagrams on a port. In addition to net.PacketConn it
// has two methods of *net.UDPConn that do not allocate.
type PacketConn struct {
	host *Host
	port int
	addr *net.UDPAddr
	from netip.AddrPort

	// Guarded by the network's lock.
	closed                      bool
	queue                       ring[*datagram]
	readers                     waiters
	readDeadline, writeDeadline time.Time
	// These are the receiver and flow of the last write, since most writes have the same receiver.
	lastTo   netip.AddrPort
	lastFlow *flow
}

var _ net.PacketConn = (*PacketConn)(nil)

// ListenPacket opens a port for datagrams. Port 0 stands for the lowest free port from
// 32768. It fails like Listen.
func (h *Host) ListenPacket(port int) (*PacketConn, error) {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	err := h.usableLocked()
	if err == nil {
		port, err = freePort(h.packets, port)
	}
	addr := &net.UDPAddr{IP: h.ip.AsSlice(), Port: port}
	if err != nil {
		return nil, &net.OpError{Op: "listen", Net: "udp", Addr: addr, Err: err}
	}
	p := &PacketConn{host: h, port: port, addr: addr, from: netip.AddrPortFrom(h.ip, uint16(port))}
	h.packets[port] = p
	return p, nil
}

// WriteTo implements net.PacketConn.
func (p *PacketConn) WriteTo(b []byte, to net.Addr) (int, error) {
	if udp, ok := to.(*net.UDPAddr); ok {
		return p.WriteToUDPAddrPort(b, udp.AddrPort())
	}
	addr, err := netip.ParseAddrPort(to.String())
	if err != nil {
		return 0, p.failed("write", fmt.Errorf("netsim: a datagram needs an IP address and port: %w", err))
	}
	return p.WriteToUDPAddrPort(b, addr)
}

// WriteToUDPAddrPort sends a datagram of at most 65,507 bytes. It does not block, and
// it returns no error if the datagram is lost.
func (p *PacketConn) WriteToUDPAddrPort(b []byte, to netip.AddrPort) (int, error) {
	n := p.host.net
	n.mu.Lock()
	defer n.mu.Unlock()
	if err := p.unusableLocked(p.writeDeadline); err != nil {
		return 0, p.failed("write", err)
	}
	if len(b) > maxDatagram {
		return 0, p.failed("write", os.NewSyscallError("sendto", syscall.EMSGSIZE))
	}
	n.stats.Sent++
	f := p.flowLocked(to)
	if f == nil {
		n.stats.Unreachable++
		return len(b), nil
	}
	p.tapLocked(f.link, int(to.Port()), b)
	p.sendLocked(f, int(to.Port()), b)
	return len(b), nil
}

// flowLocked returns the flow to an address, or nil if no host has it.
func (p *PacketConn) flowLocked(to netip.AddrPort) *flow {
	if p.lastTo == to && p.lastFlow != nil {
		return p.lastFlow
	}
	host := p.host.atLocked(to.Addr())
	if host == nil {
		return nil
	}
	p.lastTo, p.lastFlow = to, p.host.linkLocked(host).flowLocked("datagram", int(to.Port()))
	return p.lastFlow
}

// tapLocked passes a datagram to the taps, without the lock.
func (p *PacketConn) tapLocked(l *link, port int, b []byte) {
	n := p.host.net
	if len(n.cfg.Taps) == 0 {
		return
	}
	flow := Flow{From: l.from.name, To: l.to.name, FromPort: p.port, ToPort: port}
	n.unlocked(func() {
		for _, tap := range n.cfg.Taps {
			tap.Datagram(flow, b)
		}
	})
}

// sendLocked sends a datagram with the faults of its link.
func (p *PacketConn) sendLocked(f *flow, port int, b []byte) {
	n := p.host.net
	f.link.countDatagramLocked(port)
	fate := f.link.faultsLocked().datagramFate(f.next())
	switch {
	case p.closed: // The socket was closed while tapLocked had released the lock.
		return
	case f.link.cuts > 0:
		n.stats.Cut++
		return
	case fate.lost:
		n.stats.Lost++
		return
	}
	at := n.nowLocked() + fate.latency
	if fate.heldBack {
		n.stats.Reordered++
		at += fate.extra
	} else {
		at = max(at, f.last+1)
		f.last = at
	}
	p.putLocked(f, port, b, at)
	if fate.twice {
		n.stats.Duplicated++
		p.putLocked(f, port, b, at+fate.echo)
	}
}

// putLocked schedules the arrival of a copy of a datagram, unless too many are in
// flight.
func (p *PacketConn) putLocked(f *flow, port int, b []byte, at int64) {
	n := p.host.net
	if f.link.inFlight >= n.cfg.InFlight {
		n.stats.Full++
		return
	}
	f.link.inFlight++
	d := reused(&n.spare)
	d.data = append(d.data[:0], b...)
	d.flow = f
	d.port = port
	d.from = p.addr
	d.fromPort = p.from
	n.scheduleLocked(at, d)
}

func (n *Network) recycleLocked(d *datagram) {
	if len(n.spare) < maxSpare && cap(d.data) <= maxSpareSize {
		n.spare = append(n.spare, d)
	}
}

// arriveLocked adds the datagram to its socket's queue or drops it.
func (d *datagram) arriveLocked(uint64) (Delivery, bool) {
	l := d.flow.link
	n := l.from.net
	l.inFlight--
	report := Delivery{Kind: Dropped, From: l.from.name, To: l.to.name, Port: d.port, Bytes: len(d.data)}
	p := l.to.packets[d.port]
	switch {
	case l.cuts > 0:
		l.countDatagramLocked(d.port)
		n.stats.Cut++
		report.Why = ByCut
	case p == nil:
		n.stats.Unreachable++
		report.Why = NoSocket
	case p.queue.len >= n.cfg.Queue:
		n.stats.Full++
		report.Why = QueueFull
	default:
		n.stats.Delivered++
		report.Kind = Datagram
		p.queue.push(d)
		p.readers.wake()
		return report, true
	}
	n.recycleLocked(d)
	return report, true
}

// ReadFrom implements net.PacketConn. The address is a *net.UDPAddr that all datagrams
// of the sender share: do not change it.
func (p *PacketConn) ReadFrom(b []byte) (int, net.Addr, error) {
	k, d, err := p.read(b)
	if err != nil {
		return 0, nil, err
	}
	return k, d.from, nil
}

// ReadFromUDPAddrPort is like ReadFrom, but returns the address as a netip.AddrPort.
func (p *PacketConn) ReadFromUDPAddrPort(b []byte) (int, netip.AddrPort, error) {
	k, d, err := p.read(b)
	return k, d.fromPort, err
}

// read reads the next datagram. Bytes that do not fit into b are lost. The returned
// datagram has no data.
func (p *PacketConn) read(b []byte) (int, datagram, error) {
	n := p.host.net
	n.mu.Lock()
	defer n.mu.Unlock()
	for {
		if err := p.unusableLocked(p.readDeadline); err != nil {
			return 0, datagram{}, p.failed("read", err)
		}
		if p.queue.len > 0 {
			break
		}
		n.waitLocked(&p.readers, p.readDeadline, nil)
	}
	d := p.queue.pop()
	k := copy(b, d.data)
	taken := *d
	taken.data = nil
	n.recycleLocked(d)
	return k, taken, nil
}

func (p *PacketConn) unusableLocked(deadline time.Time) error {
	switch {
	case p.closed:
		return net.ErrClosed
	case passed(deadline):
		return os.ErrDeadlineExceeded
	}
	return nil
}

// Close implements net.PacketConn. Datagrams in flight still arrive.
func (p *PacketConn) Close() error {
	p.host.net.mu.Lock()
	defer p.host.net.mu.Unlock()
	if p.closed {
		return p.failed("close", net.ErrClosed)
	}
	p.closeLocked()
	return nil
}

func (p *PacketConn) closeLocked() {
	p.closed = true
	delete(p.host.packets, p.port)
	for p.queue.len > 0 {
		p.host.net.recycleLocked(p.queue.pop())
	}
	p.readers.wake()
}

// LocalAddr implements net.PacketConn.
func (p *PacketConn) LocalAddr() net.Addr { return p.addr }

// SetDeadline implements net.PacketConn.
func (p *PacketConn) SetDeadline(t time.Time) error { return p.setDeadlines(&t, &t) }

// SetReadDeadline implements net.PacketConn.
func (p *PacketConn) SetReadDeadline(t time.Time) error { return p.setDeadlines(&t, nil) }

// SetWriteDeadline implements net.PacketConn.
func (p *PacketConn) SetWriteDeadline(t time.Time) error { return p.setDeadlines(nil, &t) }

func (p *PacketConn) setDeadlines(read, write *time.Time) error {
	p.host.net.mu.Lock()
	defer p.host.net.mu.Unlock()
	if p.closed {
		return p.failed("set", net.ErrClosed)
	}
	if read != nil {
		p.readDeadline = *read
		p.readers.wake()
	}
	if write != nil {
		p.writeDeadline = *write
	}
	return nil
}

func (p *PacketConn) failed(op string, err error) error {
	return &net.OpError{Op: op, Net: "udp", Source: p.addr, Err: err}
}
