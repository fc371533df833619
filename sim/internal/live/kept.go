package live

import (
	"bufio"
	"context"
	"encoding/binary"
	"io"
	"net"
	"runtime"
	"time"

	"github.com/hashicorp/yamux"

	"github.com/wlmsim/wlmsim/cluster/gossip"
)

// A kept connection carries whole packets to another node. Each outgoing yamux session has one beside it, as a
// second TCP connection to the same port. Each packet is preceded by its length, in four bytes. Sending packets
// over yamux streams instead would take two system calls and several goroutine switches per packet.
const (
	// keptHello is the first thing sent on a kept connection, and the receiver echoes it. It has the length of
	// a yamux header but an invalid version, so the receiver can tell the two kinds of connection apart.
	keptHello     = "wlmsim kept\n"
	helloTimeout  = 10 * time.Second
	maxKeptPacket = 1 << 20
	// yieldsPerPacket is how often the sender yields the CPU after a packet. Other goroutines can meanwhile add
	// their messages to the next packet, which saves system calls under load. On an idle node, a yield returns
	// at once.
	yieldsPerPacket = 4
)

var _ gossip.KeptConnections = (*sessions)(nil)

// keepConnection opens the kept connection (see [keptHello]) to an address, and returns when it breaks. The
// connection is closed together with the yamux session, so the session's keep-alive detects a hung peer for
// both.
func (s *sessions) keepConnection(address string, session *yamux.Session) {
	ctx, cancel := context.WithTimeout(s.ctx, helloTimeout)
	defer cancel()
	conn, err := s.dial(ctx, address)
	if err != nil {
		return
	}
	s.running.Go(func() {
		<-session.CloseChan()
		_ = conn.Close()
	})
	if _, err := io.WriteString(conn, keptHello); err != nil || !readHello(conn) {
		_ = conn.Close()
		return
	}
	s.kept.Store(address, conn)
	_, _ = io.Copy(io.Discard, conn) // This blocks until the connection breaks.
	s.kept.CompareAndDelete(address, conn)
	_ = session.Close() // The next Dial then opens a new session and a new kept connection.
	s.reportBreak(address)
}

// Disconnect implements [gossip.Network.Disconnect]. Closing a TLS connection can block, so it only ends the read
// of [sessions.keepConnection], which then closes the connection and its session.
func (s *sessions) Disconnect(address string) {
	if kept, open := s.kept.Load(address); open {
		_ = kept.(net.Conn).SetReadDeadline(time.Now()) // This fails only if the connection is closed already.
	}
}

// OnBreak implements [gossip.Network.OnBreak].
func (s *sessions) OnBreak(report func(address string)) { s.onBreak.Store(&report) }

func (s *sessions) reportBreak(address string) {
	if report := s.onBreak.Load(); report != nil && s.ctx.Err() == nil {
		(*report)(address)
	}
}

func readHello(r io.Reader) bool {
	var hello [len(keptHello)]byte
	_, err := io.ReadFull(r, hello[:])
	return err == nil && string(hello[:]) == keptHello
}

// Send implements [gossip.KeptConnections].
func (s *sessions) Send(address string, packet []byte, timeout time.Duration) bool {
	kept, open := s.kept.Load(address)
	if !open || len(packet) > maxKeptPacket {
		return false
	}
	conn := kept.(net.Conn)
	frame := net.Buffers{binary.BigEndian.AppendUint32(nil, uint32(len(packet))), packet}
	_ = conn.SetWriteDeadline(time.Now().Add(timeout)) // If this fails, the write below fails too.
	if _, err := frame.WriteTo(conn); err != nil {
		_ = conn.Close() // the receiver discards an incomplete packet
		return false
	}
	for range yieldsPerPacket {
		runtime.Gosched()
	}
	return true
}

// Receive implements [gossip.KeptConnections].
func (s *sessions) Receive(deliver func(packet []byte)) {
	s.deliver = deliver
	close(s.receiving)
}

// serveKept delivers the packets of an incoming connection until it ends or is invalid.
func (s *sessions) serveKept(conn io.ReadWriter) {
	select {
	case <-s.receiving:
	case <-s.ctx.Done():
		return
	}
	if _, err := io.WriteString(conn, keptHello); err != nil {
		return
	}
	// Report a broken connection at the start too, because a peer dials when its previous connection has broken.
	// The previous connection may have led to an earlier process at this address. This process has then seen no
	// break, although responses meant for it may have been lost on that connection. The address is "" because
	// [keptHello] does not say which peer has dialed.
	s.reportBreak("")
	defer s.reportBreak("")

	r := bufio.NewReaderSize(conn, 1<<16)
	var header [4]byte
	for {
		if _, err := io.ReadFull(r, header[:]); err != nil {
			return
		}
		size := binary.BigEndian.Uint32(header[:])
		if size > maxKeptPacket {
			return
		}
		packet := make([]byte, size)
		if _, err := io.ReadFull(r, packet); err != nil {
			return
		}

		s.deliver(packet)
		if r.Buffered() > 0 {
			// Yield between packets that arrived together, so that they are handled in order; see
			// [gossip.KeptConnections.Receive].
			runtime.Gosched()
		}
	}
}
