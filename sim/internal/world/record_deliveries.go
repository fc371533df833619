package world

import (
	"net"
	"sync"

	"github.com/wlmsim/wlmsim/cluster/gossip"
)

// reportDeliveries wraps a node's gossip network, so that report is called with the bytes of each incoming
// stream, and of each packet on a persistent connection. The checks can then tell a message that was lost from
// one that the node has ignored.
func reportDeliveries(n gossip.Network, report func([]byte)) gossip.Network {
	if n.Listener != nil {
		n.Listener = reportingListener{n.Listener, report}
	}
	if n.Kept != nil {
		n.Kept = reportingKept{n.Kept, report}
	}
	return n
}

type reportingKept struct {
	gossip.KeptConnections
	report func([]byte)
}

func (k reportingKept) Receive(deliver func(packet []byte)) {
	k.KeptConnections.Receive(func(packet []byte) {
		k.report(packet)
		deliver(packet)
	})
}

type reportingListener struct {
	net.Listener
	report func([]byte)
}

func (l reportingListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return &reportingConn{Conn: c, report: l.report}, nil
}

// reportingConn reports its bytes when it is closed, unless a read has failed. A stream carries one batch of
// messages, and all of them are lost if its end does not arrive.
type reportingConn struct {
	net.Conn
	report func([]byte)

	mu       sync.Mutex
	received []byte
}

func (c *reportingConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.received = append(c.received, b[:n]...)
	if err != nil {
		c.received = nil
	}
	return n, err
}

func (c *reportingConn) Close() error {
	c.mu.Lock()
	received := c.received
	c.received = nil
	c.mu.Unlock()
	c.report(received)
	return c.Conn.Close()
}
