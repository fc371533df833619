package livenet

import (
	"context"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wlmsim/wlmsim/internal/faultgate"
)

// Host applies faults to the sockets of a node, from one start until the node stops or crashes.
type Host struct {
	// Tap, if set, is called for each direction of a dialed connection and for each datagram.
	// The function that it returns receives the bytes. Set it before the first use.
	Tap func(peer string, incoming, datagram bool) func([]byte)
	// Sent, if set, is called for each dial, datagram and piece of a stream, even if a partition stops it.
	Sent func(peer string, incoming bool)

	ctx    context.Context // ends with Close
	cancel context.CancelFunc
	table  atomic.Pointer[linkTable]
	open   sync.Map // its keys are the sockets that Close closes
	paused faultgate.Gate
}

type linkTable struct {
	links    Links
	replaced chan struct{}
}

// NewHost returns a host whose links start with the given partitions and latencies.
func NewHost(links Links) *Host {
	h := &Host{}
	h.ctx, h.cancel = context.WithCancel(context.Background())
	h.table.Store(&linkTable{links, make(chan struct{})})
	return h
}

// SetLinks replaces the partitions and latencies of the host's links. The change also affects open
// connections.
func (h *Host) SetLinks(links Links) {
	close(h.table.Swap(&linkTable{links, make(chan struct{})}).replaced)
}

// Close closes all connections, as the end of a process does. Nothing is sent afterwards. Close does not
// close the listeners, which is their owner's job. Any connection that they accept afterwards is closed at
// once.
func (h *Host) Close() {
	h.cancel()
	for socket := range h.open.Range {
		_ = socket.(io.Closer).Close() // it may be closed already
	}
}

// Pause keeps the host from sending and receiving until resume is called, as in a stopped process. Bytes that it
// has already sent still reach their peers. The connections stay open, and the system buffers what arrives. Pauses
// can overlap.
func (h *Host) Pause() (resume func()) {
	h.paused.Close()
	return sync.OnceFunc(func() { h.paused.Reopen() })
}

// AwaitResumed waits while the host is paused and not closed.
func (h *Host) AwaitResumed() { h.paused.Pass(h.ctx.Done()) }

func (h *Host) path(peer string, d direction) Path { return h.table.Load().links[peer][d] }

// MaxRoundTrip returns the most latency that the links add to a round trip to a peer.
func (h *Host) MaxRoundTrip(peer string) time.Duration {
	return h.path(peer, outbound).MaxLatency + h.path(peer, inbound).MaxLatency
}

// send reports a message to h.Sent, and returns a random latency for it. It does not transmit anything.
func (h *Host) send(peer string, d direction) time.Duration {
	if h.Sent != nil {
		h.Sent(peer, d == inbound)
	}
	return h.path(peer, d).latency()
}

// arrival returns when a message that is sent now arrives, unless a partition delays it.
func (h *Host) arrival(peer string, d direction) time.Time { return time.Now().Add(h.send(peer, d)) }

// awaitArrival waits until the time at, and then for as long as the path is partitioned.
func (h *Host) awaitArrival(ctx context.Context, peer string, d direction, at time.Time) error {
	for h.ctx.Err() == nil {
		table := h.table.Load()
		var due <-chan time.Time
		if wait := time.Until(at); wait > 0 {
			due = time.After(wait)
		} else if !table.links[peer][d].Blocked {
			return nil
		}
		select {
		case <-due:
		case <-table.replaced:
		case <-h.ctx.Done():
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return net.ErrClosed
}

func (h *Host) tap(peer string, d direction, datagram bool) func([]byte) {
	if h.Tap == nil {
		return func([]byte) {}
	}
	return h.Tap(peer, d == inbound, datagram)
}

// ownedConn is a connection that [Host.Close] closes, and that blocks while its host is paused.
type ownedConn struct {
	net.Conn
	host *Host
}

func (h *Host) own(conn net.Conn) net.Conn {
	owned := &ownedConn{conn, h}
	h.open.Store(owned, nil)
	if h.ctx.Err() != nil {
		_ = owned.Close() // The caller gets an error when it first uses the connection.
	}
	return owned
}

func (c *ownedConn) Read(b []byte) (int, error) {
	defer c.host.AwaitResumed()
	return c.Conn.Read(b)
}

func (c *ownedConn) Write(b []byte) (int, error) {
	c.host.AwaitResumed()
	return c.Conn.Write(b)
}

func (c *ownedConn) Close() error {
	c.host.open.Delete(c)
	return c.Conn.Close()
}

// Listener wraps l, so that [Host.Close] closes its connections and [Host.Pause] blocks them.
func (h *Host) Listener(l net.Listener) net.Listener { return ownedListener{l, h} }

type ownedListener struct {
	net.Listener
	host *Host
}

func (l ownedListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	l.host.AwaitResumed()
	if err != nil {
		return nil, err
	}
	return l.host.own(conn), nil
}
