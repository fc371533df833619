package world

import (
	"context"
	"net"
	"sync"

	"github.com/wlmsim/wlmsim/cluster/gossip"
)

// A gate can stop a node from receiving gossip, as if its process got no CPU time. Incoming
// messages wait while the gate is closed. Messages that the node sends still leave.
type gate struct {
	mu             sync.Mutex
	closedBy       int           // closedBy is the number of injected faults that currently keep the gate closed.
	opened         chan struct{} // Messages wait on this channel. It is nil while the gate is open, and reopen closes it to let them pass.
	delayedMessage bool          // At least one message has had to wait since the gate was last closed.
}

// close makes incoming messages wait. Calls can nest: the gate stays closed until reopen has been
// called as often as close.
func (g *gate) close() {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.closedBy++; g.closedBy == 1 {
		g.opened, g.delayedMessage = make(chan struct{}), false
	}
}

// reopen undoes one call of close, and opens the gate if no other call remains. It reports whether
// any message has had to wait since the gate was closed.
func (g *gate) reopen() (delayedMessage bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.closedBy--; g.closedBy == 0 {
		close(g.opened)
		g.opened = nil
	}
	return g.delayedMessage
}

// pass waits until the gate is open or done is closed.
func (g *gate) pass(done <-chan struct{}) {
	g.mu.Lock()
	opened := g.opened
	g.delayedMessage = g.delayedMessage || opened != nil
	g.mu.Unlock()
	if opened == nil {
		return
	}
	select {
	case <-opened:
	case <-done:
	}
}

// gated wraps a node's gossip network, so that a fault can hold back incoming messages by closing
// the node's [gate]. If the run can have no such fault, it returns n unchanged. The wrapper leaves
// out n.Kept, the persistent connections, because their messages would bypass the gate.
func (m *member) gated(n gossip.Network) gossip.Network {
	if !m.w.mayStarveGossip {
		return n
	}
	g := &m.gate
	return gossip.Network{
		Listener: &gatedListener{Listener: n.Listener, gate: g, done: make(chan struct{})},
		Packets:  &gatedPackets{PacketConn: n.Packets, gate: g, done: make(chan struct{})},
		Dial: func(ctx context.Context, address string) (net.Conn, error) {
			c, err := n.Dial(ctx, address)
			if err != nil {
				return nil, err
			}
			return g.conn(c), nil
		},
	}
}

// gatedPackets is a UDP socket whose reads block while its [gate] is closed, that is, while a fault
// holds back the node's incoming gossip.
type gatedPackets struct {
	net.PacketConn
	gate *gate
	once sync.Once
	done chan struct{}
}

func (p *gatedPackets) ReadFrom(b []byte) (int, net.Addr, error) {
	n, from, err := p.PacketConn.ReadFrom(b)
	p.gate.pass(p.done)
	return n, from, err
}

func (p *gatedPackets) Close() error {
	p.once.Do(func() { close(p.done) })
	return p.PacketConn.Close()
}

// gatedListener is a listener whose Accept blocks while its [gate] is closed, that is, while a
// fault holds back the node's incoming gossip.
type gatedListener struct {
	net.Listener
	gate *gate
	once sync.Once
	done chan struct{}
}

func (l *gatedListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	l.gate.pass(l.done)
	if err != nil {
		return nil, err
	}
	return l.gate.conn(c), nil
}

func (l *gatedListener) Close() error {
	l.once.Do(func() { close(l.done) })
	return l.Listener.Close()
}

// gatedConn is a connection whose reads block while its [gate] is closed, that is, while a fault
// holds back the node's incoming gossip. Even a read whose deadline has passed keeps blocking.
type gatedConn struct {
	net.Conn
	gate *gate
	once sync.Once
	done chan struct{}
}

func (g *gate) conn(c net.Conn) net.Conn {
	return &gatedConn{Conn: c, gate: g, done: make(chan struct{})}
}

func (c *gatedConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.gate.pass(c.done)
	return n, err
}

func (c *gatedConn) Close() error {
	c.once.Do(func() { close(c.done) })
	return c.Conn.Close()
}
