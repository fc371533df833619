package netsim

import (
	"context"
	"net"
	"syscall"
	"time"
)

// Dial connects to an address: "name:port" or "ip:port" of a host, or "localhost:port"
// for this one. It takes one round trip. It fails with ECONNREFUSED if the port is
// closed, ETIMEDOUT after Config.DialTimeout, ENETDOWN if this host is down, or the
// error of ctx. The returned connection also has the method CloseWrite.
func (h *Host) Dial(ctx context.Context, address string) (net.Conn, error) {
	return h.DialContext(ctx, "tcp", address)
}

// DialPooled is like Dial, but simulates a caller with a connection pool: normally it returns at once. It takes a
// round trip for the first dial to a port, for the first dial after a partition between the two hosts or a crash
// of either, and for a dial that is refused.
func (h *Host) DialPooled(ctx context.Context, address string) (net.Conn, error) {
	return h.dial(ctx, "tcp", address, true)
}

// HasPooled reports whether this host has a pooled connection to a port of the host to, and no pooled dial to that
// host is still waiting for its response. [Host.DialPooled] then takes no round trip, unless the port has been
// closed or its backlog is full.
func (h *Host) HasPooled(to *Host, port int) bool {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	l := h.links[to]
	return l != nil && l.pooledLocked(port) && l.dialing == 0
}

// DialContext is Dial with the signature that net/http needs. network must be "tcp" or
// "tcp4".
func (h *Host) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	return h.dial(ctx, network, address, false)
}

func (h *Host) dial(ctx context.Context, network, address string, pooled bool) (net.Conn, error) {
	if network != "tcp" && network != "tcp4" {
		return nil, &net.OpError{Op: "dial", Net: network, Err: net.UnknownNetworkError(network)}
	}
	c, err := h.newDial(address)
	if err != nil {
		return nil, &net.OpError{Op: "dial", Net: network, Err: err}
	}
	c.tap()
	if err := c.connect(ctx, pooled); err != nil {
		return nil, &net.OpError{Op: "dial", Net: network, Addr: c.remote, Err: err}
	}
	return c, nil
}

// newDial creates a stream to an address and returns the dialer's end.
func (h *Host) newDial(address string) (*conn, error) {
	n := h.net
	n.mu.Lock()
	defer n.mu.Unlock()
	if err := h.usableLocked(); err != nil {
		return nil, err
	}
	to, port, err := h.resolveLocked(address)
	if err != nil {
		return nil, err
	}
	n.streams++
	n.stats.Dials++
	s := n.newStreamLocked(h, to, port)
	s.dialer.place = h.conns.PushBack(&s.dialer)
	return &s.dialer, nil
}

// newStreamLocked creates a stream with both of its ends.
func (n *Network) newStreamLocked(from, to *Host, port int) *stream {
	s := &stream{id: n.streams, port: port}
	there, back := from.linkLocked(to), to.linkLocked(from)
	s.isPoll = to.listeners[port] == nil && back.lastWasRefusal
	seeds := there.flowLocked("stream", port).next()
	s.there = half{net: n, from: &s.dialer, to: &s.server, link: there, back: back, seed: seeds.Next()}
	s.back = half{net: n, from: &s.server, to: &s.dialer, link: back, back: there, seed: seeds.Next()}
	near, far := from.tcpAddr(from.nextDialPortLocked()), to.tcpAddr(port)
	s.dialer = conn{stream: s, host: from, local: near, remote: far, in: &s.back, out: &s.there}
	s.server = conn{stream: s, host: to, local: far, remote: near, in: &s.there, out: &s.back}
	return s
}

// tap lets each [Tap] of the network see the bytes of both directions of a new connection.
func (c *conn) tap() {
	taps := c.host.net.cfg.Taps
	if len(taps) == 0 {
		return
	}
	s := c.stream
	there := Flow{
		From: c.host.name, To: s.server.host.name, Stream: s.id,
		FromPort: c.local.(*net.TCPAddr).Port, ToPort: s.port,
	}
	back := Flow{
		From: there.To, To: there.From, Stream: s.id,
		FromPort: there.ToPort, ToPort: there.FromPort,
	}
	s.there.sinks, s.back.sinks = sinks(taps, there), sinks(taps, back)
}

// connect sends the dial and waits for the response. A pooled dial skips that round trip if the link already has
// a pooled connection to the port, and the port has a listener with room in its backlog.
func (c *conn) connect(ctx context.Context, pooled bool) error {
	n := c.host.net
	deadline := time.Now().Add(n.cfg.DialTimeout)
	n.mu.Lock()
	defer n.mu.Unlock()
	c.stream.isPooled = pooled
	if pooled && ctx.Err() == nil && c.out.link.pooledLocked(c.stream.port) && c.stream.server.offerLocked() {
		c.opened = true
		return nil
	}
	if l := c.out.link; pooled {
		l.dialing++
		defer func() { l.dialing-- }()
	}
	c.out.sendLocked(Dialled, 0)
	for {
		switch {
		case c.gone != nil:
			return c.gone
		case c.opened:
			return nil
		case c.in.sawReset:
			c.leaveLocked(net.ErrClosed)
			return syscall.ECONNREFUSED
		case ctx.Err() != nil:
			c.giveUpLocked()
			return ctx.Err()
		case passed(deadline):
			c.giveUpLocked()
			return syscall.ETIMEDOUT
		}
		n.waitLocked(&c.in.readers, deadline, ctx.Done())
	}
}

// giveUpLocked ends a dial that has had no response. If the dial has not reached the other host yet, it is
// dropped. Otherwise the other end is reset.
func (c *conn) giveUpLocked() {
	if c.out.items.len > 0 && c.out.items.at(0).what == Dialled {
		c.out.forgetLocked()
		c.leaveLocked(net.ErrClosed)
		return
	}
	c.abortLocked(net.ErrClosed)
}
