package gossip

import (
	"errors"
	"time"

	"github.com/hashicorp/memberlist"
)

// KeptConnections carries packets reliably over connections that stay open. memberlist encrypts and dispatches them like
// datagrams, which costs a fraction of a stream: for each stream it starts a goroutine and builds two readers and two
// msgpack handles.
type KeptConnections interface {
	// Send takes ownership of a packet, which arrives once unless the connection breaks or stalls for longer than the
	// timeout. Packets may overtake each other. Send returns false if the packet will not arrive, for example because
	// no connection to the address is open; the batch is then sent in a stream.
	Send(address string, packet []byte, timeout time.Duration) bool
	// Receive sets the function that takes ownership of incoming packets. It is called once and must not block.
	// memberlist dispatches last in, first out: yield between packets that arrive together to keep their order.
	Receive(deliver func(packet []byte))
}

// viaKept, as the name in a memberlist.Address, selects the kept connection. No incarnation has this name, so probes and
// gossip stay datagrams.
const viaKept = "kept connection"

// handoffDepth bounds the packets that memberlist has decrypted but not dispatched; it drops any more. Dispatching never
// waits, so the queue is short. The bound is far above the number of pending calls.
const handoffDepth = 1 << 20

var errNotKept = errors.New("gossip: no persistent connection")

// sendBatch sends an encoded batch over the kept connection if there is one, and otherwise in a stream. Only the dial of a
// stream finds out that a member is dead or unreachable.
func (g *Gossip) sendBatch(p *peer, batch []byte) error {
	if g.cfg.Network.Kept != nil && len(batch) <= batchBytes && g.list.SendToAddress(p.kept, batch) == nil {
		return nil
	}
	return g.list.SendReliable(p.node, batch)
}

func (t *transport) writeKept(packet []byte, address string) error {
	if t.ctx.Err() != nil || !t.network.Kept.Send(address, packet, t.timings.Stream) {
		return errNotKept
	}
	return nil
}

// deliverKept passes a packet to memberlist.
func (t *transport) deliverKept(packet []byte) {
	p := &memberlist.Packet{Buf: packet, From: keptSender{}}
	select {
	case t.packets <- p: // the usual case, and much cheaper than the select below
		return
	default:
	}
	select {
	case t.packets <- p:
	case <-t.ctx.Done():
	}
}

// keptSender is the sender in memberlist's log. A batch names its sender itself.
type keptSender struct{}

func (keptSender) Network() string { return "tcp" }
func (keptSender) String() string  { return viaKept }
