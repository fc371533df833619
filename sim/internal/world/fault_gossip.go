package world

import (
	"context"
	"net"
	"sync"

	"github.com/wlmsim/wlmsim/cluster/gossip"
	"github.com/wlmsim/wlmsim/internal/faultgate"
)

// This file stops a node from receiving gossip, as if its process got no CPU time. Incoming
// messages wait while the gate is closed. Messages that the node sends still leave.

// gated wraps a node's gossip network, so that a fault can hold back incoming messages by closing
// the node's gate. If the run can have no such fault, it returns n unchanged. The wrapper leaves
// out n.Kept, the persistent connections, because their messages would bypass the gate.
func (m *member) gated(n gossip.Network) gossip.Network {
	if !m.w.mayStarveGossip {
		return n
	}
	g := &m.gate
	return gossip.Network{
		Listener:   &gatedListener{Listener: n.Listener, gate: g, done: make(chan struct{})},
		Packets:    &gatedPackets{PacketConn: n.Packets, gate: g, done: make(chan struct{})},
		Disconnect: n.Disconnect,
		OnBreak:    n.OnBreak,
		Dial: func(ctx context.Context, address string) (net.Conn, error) {
			c, err := n.Dial(ctx, address)
			if err != nil {
				return nil, err
			}
			return gateConn(g, c), nil
		},
	}
}

// gatedPackets is a UDP socket whose reads block while its gate is closed, that is, while a fault
// holds back the node's incoming gossip.
type gatedPackets struct {
	net.PacketConn
	gate *faultgate.Gate
	once sync.Once
	done chan struct{}
}

func (p *gatedPackets) ReadFrom(b []byte) (int, net.Addr, error) {
	n, from, err := p.PacketConn.ReadFrom(b)
	p.gate.Pass(p.done)
	return n, from, err
}

func (p *gatedPackets) Close() error {
	p.once.Do(func() { close(p.done) })
	return p.PacketConn.Close()
}

// gatedListener is a listener whose Accept blocks while its gate is closed, that is, while a
// fault holds back the node's incoming gossip.
type gatedListener struct {
	net.Listener
	gate *faultgate.Gate
	once sync.Once
	done chan struct{}
}

func (l *gatedListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	l.gate.Pass(l.done)
	if err != nil {
		return nil, err
	}
	return gateConn(l.gate, c), nil
}

func (l *gatedListener) Close() error {
	l.once.Do(func() { close(l.done) })
	return l.Listener.Close()
}

// gatedConn is a connection whose reads block while its gate is closed, that is, while a fault
// holds back the node's incoming gossip. Even a read whose deadline has passed keeps blocking.
type gatedConn struct {
	net.Conn
	gate *faultgate.Gate
	once sync.Once
	done chan struct{}
}

func gateConn(g *faultgate.Gate, c net.Conn) net.Conn {
	return &gatedConn{Conn: c, gate: g, done: make(chan struct{})}
}

func (c *gatedConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.gate.Pass(c.done)
	return n, err
}

func (c *gatedConn) Close() error {
	c.once.Do(func() { close(c.done) })
	return c.Conn.Close()
}
