package world

import (
	"context"
	"net"
	"sync"

	"github.com/wlmsim/wlmsim/cluster/gossip"
)

// gate can stop a node from receiving gossip, as if its process were not scheduled.
// Messages that the node sends still leave.
type gate struct {
	mu   sync.Mutex
	shut int           // number of faults that keep it shut
	open chan struct{} // closed when the gate opens; nil if it is open
	held bool          // a message has waited since the gate was shut
}

func (g *gate) close() {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.shut++; g.shut == 1 {
		g.open, g.held = make(chan struct{}), false
	}
}

// reopen ends one fault, and reports whether a message has had to wait.
func (g *gate) reopen() (held bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.shut--; g.shut == 0 {
		close(g.open)
		g.open = nil
	}
	return g.held
}

// pass waits until the gate is open or done is closed.
func (g *gate) pass(done <-chan struct{}) {
	g.mu.Lock()
	open := g.open
	g.held = g.held || open != nil
	g.mu.Unlock()
	if open == nil {
		return
	}
	select {
	case <-open:
	case <-done:
	}
}

// gated returns a gossip network whose incoming messages wait at the member's gate. If the run
// never starves gossip, it returns n. A gated network has no kept connections, which would bypass
// the gate.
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

// gatedPackets receives datagrams through a gate.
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

// gatedListener accepts streams through a gate.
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

// gatedConn reads a stream through a gate. If a deadline passes while the gate is shut,
// Read returns when it opens.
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
