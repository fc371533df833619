package world

import (
	"context"
	"net"
	"runtime"
	"sync"

	"github.com/wlmsim/wlmsim/cluster/gossip"
	"github.com/wlmsim/wlmsim/internal/faultgate"
)

// This file stops a node from receiving gossip, as if its process got no CPU time. Incoming
// messages wait while the gate is closed. Messages that the node sends still leave.

// gated wraps a node's gossip network, so that a fault can hold back incoming messages by closing
// the node's gate. If the run can have no such fault, it returns n unchanged.
func (inc *incarnation) gated(n gossip.Network) gossip.Network {
	if !inc.m.w.mayStarveGossip {
		return n
	}
	g, dial := &inc.m.gate, n.Dial
	n.Listener = &gatedListener{Listener: n.Listener, gate: g, done: make(chan struct{})}
	n.Kept = &gatedKept{KeptConnections: n.Kept, gate: g, paused: &inc.paused, ended: inc.ended}
	n.Packets = &gatedPackets{PacketConn: n.Packets, gate: g, done: make(chan struct{})}
	n.Dial = func(ctx context.Context, address string) (net.Conn, error) {
		c, err := dial(ctx, address)
		if err != nil {
			return nil, err
		}
		return gateConn(g, c), nil
	}
	return n
}

// gatedKept holds back the packets that arrive on persistent connections while its gate is closed.
// It cannot block as the other wrappers do, because one goroutine delivers the packets of all nodes.
// So it keeps the packets, as a socket's buffer would.
type gatedKept struct {
	gossip.KeptConnections
	gate   *faultgate.Gate
	paused *faultgate.Gate // A pause that began after a packet's arrival holds it back too.
	ended  <-chan struct{} // The end of the node's process loses the backlog.

	mu sync.Mutex
	// backlog has the packets that are not delivered yet, oldest first. While it has any, one
	// goroutine runs [gatedKept.drain], and new packets queue up behind them.
	backlog [][]byte
}

func (k *gatedKept) Receive(deliver func(packet []byte)) {
	k.KeptConnections.Receive(func(packet []byte) {
		isClosed := k.gate.IsClosed()
		k.mu.Lock()
		isDraining := len(k.backlog) > 0
		if isClosed || isDraining {
			k.backlog = append(k.backlog, packet)
		}
		k.mu.Unlock()

		switch {
		case isDraining: // The packet's turn will come.
		case isClosed:
			go k.drain(packet, deliver)
		default:
			deliver(packet)
		}
	})
}

// drain delivers the backlog, which begins with the given packet, whenever the gate is open. It
// returns once the backlog is empty, or the node's process has ended.
func (k *gatedKept) drain(packet []byte, deliver func(packet []byte)) {
	for packet != nil {
		k.gate.Pass(k.ended)
		k.paused.Pass(k.ended)
		select {
		case <-k.ended:
			return
		default:
		}
		deliver(packet)
		runtime.Gosched() // This keeps the order; see [gossip.KeptConnections].
		packet = k.advance()
	}
}

// advance removes the oldest packet from the backlog, and returns the next one, or nil.
func (k *gatedKept) advance() []byte {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.backlog = k.backlog[1:]
	if len(k.backlog) == 0 {
		return nil
	}
	return k.backlog[0]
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
