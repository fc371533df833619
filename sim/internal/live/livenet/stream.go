package livenet

import (
	"bytes"
	"context"
	"io"
	"net"
	"sync/atomic"
	"time"

	"github.com/wlmsim/wlmsim/internal/tcpresend"
)

// A writer blocks once maxSegments segments are in flight, as with a full TCP window. Each segment has up to
// segmentBytes bytes.
const (
	maxSegments  = 1024
	segmentBytes = 16 << 10
)

// segment is a piece of a stream in flight. A segment without bytes marks the end of the stream.
type segment struct {
	bytes   []byte
	arrival time.Time
}

// Dial opens a TCP connection. It takes one round trip, and waits during a partition.
func (h *Host) Dial(ctx context.Context, address string) (net.Conn, error) {
	h.AwaitResumed()
	for _, d := range []direction{outbound, inbound} {
		if err := h.awaitArrival(ctx, address, d, h.arrival(address, d)); err != nil {
			return nil, &net.OpError{Op: "dial", Net: "tcp", Err: err}
		}
	}
	socket, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	near, far := net.Pipe() // The caller gets the near end of a pipe, because net.Pipe implements deadlines.
	far = h.own(far)
	owned := h.own(socket)
	// Write to the raw socket, because owned blocks while the host is paused. Bytes that are in flight have
	// already left the node, so a pause must not stop them.
	go h.relay(far, writeCloser{socket, owned}, address, outbound)
	go h.relay(owned, far, address, inbound)
	return relayedConn{near, socket}, nil
}

type writeCloser struct {
	io.Writer
	io.Closer
}

// relay copies one direction of a connection until its source ends, with the link's latency and partitions.
// It then closes the destination, which also ends the relay of the other direction. If the source has ended
// during a partition that outlasts [tcpresend.AfterClose], the remaining bytes are lost.
func (h *Host) relay(from net.Conn, to io.WriteCloser, peer string, d direction) {
	inFlight := make(chan segment, maxSegments)
	var sourceEnded atomic.Bool
	go func() {
		h.readSegments(from, peer, d, inFlight)
		sourceEnded.Store(true)
	}()
	defer to.Close()

	lost := false
	for s := range inFlight {
		// Neither latency nor the wait for a slow reader counts as time in a partition.
		due := time.Now().Add(max(0, time.Until(s.arrival)))
		err := h.awaitArrival(h.ctx, peer, d, s.arrival)
		lost = lost || (sourceEnded.Load() && time.Since(due) > tcpresend.AfterClose)
		if err == nil && !lost && len(s.bytes) > 0 {
			_, _ = to.Write(s.bytes) // If the connection is broken, the relay of the other direction notices.
		}
	}
}

func (h *Host) readSegments(from net.Conn, peer string, d direction, inFlight chan<- segment) {
	defer close(inFlight)
	tap, buffer := h.tap(peer, d, false), make([]byte, segmentBytes)
	for {
		n, err := from.Read(buffer)
		tap(buffer[:n])
		inFlight <- segment{bytes.Clone(buffer[:n]), h.arrival(peer, d)}
		if err != nil {
			return
		}
	}
}

// relayedConn is the dialer's end of a connection, with the addresses of the socket behind it.
type relayedConn struct {
	net.Conn
	socket net.Conn
}

func (c relayedConn) LocalAddr() net.Addr  { return c.socket.LocalAddr() }
func (c relayedConn) RemoteAddr() net.Addr { return c.socket.RemoteAddr() }
