package relay

import (
	"net"
	"regexp"
	"slices"
	"sync/atomic"
	"time"
)

// connection joins the socket that a port has accepted to the one that it has opened to its node.
type connection struct {
	ends    [2]*end // the caller, and then the port's node
	dropped chan struct{}
}

// end is one end of a connection.
type end struct {
	socket   net.Conn
	isClosed atomic.Bool

	// The network's mutex guards these fields.
	isKnown bool   // false for a caller that has written nothing yet
	node    string // a node, or [Client]
}

func (e *end) isClient() bool { return e.isKnown && e.node == Client }

// chunk has the bytes of one read.
type chunk struct {
	bytes []byte
	due   time.Time // when the link's latency has passed
}

// Bounds of what one direction of a connection buffers. Beyond them, the sender's writes block.
const (
	maxChunks    = 1024
	maxChunkSize = 16 << 10
)

// Signature returns a word that names a node. The node must include it in the first write of each connection that it
// opens.
func Signature(node string) string { return "wlmsim_from_" + node + "_" }

var signature = regexp.MustCompile(Signature(`([a-z0-9]+)`))

// copy copies one direction of a connection, and then drops the connection. Like TCP, it keeps the bytes in order,
// and a blocked link delivers them when it opens. The end of the connection waits for the link too. Bytes are lost
// only if their sender has closed its socket, and a partition has outlasted the last retransmission.
func (n *Network) copy(c *connection, from, to *end) {
	chunks := make(chan chunk, maxChunks)
	n.goroutines.Go(func() { n.read(c, from, to, chunks) })

	isLost := false
	for next := range chunks {
		if latency := time.Until(next.due); latency > 0 {
			select {
			case <-time.After(latency):
			case <-c.dropped:
			}
		}
		healed := n.awaitLink(c, from, to)
		if from.isClosed.Load() && healed.Sub(next.due) > n.lastResend {
			isLost = true
		}
		if !isLost {
			_, _ = to.socket.Write(next.bytes) // If that socket has closed, the other direction ends the connection.
		}
	}
	n.update(func() { n.dropLocked(c) })
}

// read sends what it reads from one end to chunks. An empty chunk stands for the end of the connection.
func (n *Network) read(c *connection, from, to *end, chunks chan<- chunk) {
	defer close(chunks)
	buffer := make([]byte, maxChunkSize)
	for isFirst := from == c.ends[0]; !from.isClosed.Load(); isFirst = false {
		size, err := from.socket.Read(buffer)
		if isFirst && size > 0 {
			n.identifyCaller(c, buffer[:size])
		}
		from.isClosed.Store(err != nil)
		chunks <- chunk{slices.Clone(buffer[:size]), n.recordWrite(from, to)}
	}
}

// identifyCaller reads the caller's name from the first bytes of a connection. It drops the connection if that node
// has been killed, since such a node still runs until it has shut down.
func (n *Network) identifyCaller(c *connection, first []byte) {
	node := Client
	if match := signature.FindSubmatch(first); match != nil {
		node = string(match[1])
	}
	n.update(func() {
		c.ends[0].node, c.ends[0].isKnown = node, true
		isUp := slices.ContainsFunc(n.ports, func(p *Port) bool { return p.node == node && p.listener != nil })
		if node != Client && !isUp {
			n.dropLocked(c)
		}
	})
}

func (n *Network) dropLocked(c *connection) {
	if !n.connections[c] {
		return
	}
	delete(n.connections, c)
	close(c.dropped)
	for _, end := range c.ends {
		end.socket.Close()
	}
}
