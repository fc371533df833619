package relay

import (
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/internal/tcpresend"
)

// Network has the relays of one cluster, and the faults that are in force between its nodes.
type Network struct {
	goroutines sync.WaitGroup
	lastResend time.Duration // This is [tcpresend.AfterClose], which tests shorten.

	mu          sync.Mutex
	changed     *sync.Cond // This is signaled whenever a field below, or a port's target, changes.
	ports       []*Port
	connections map[*connection]bool
	faults      []*fault // oldest first
	// clientTraffic has the times at which bytes passed from or to a client, at most one in each trafficResolution.
	clientTraffic []time.Time
}

// Client stands for all clients in [Links].
const Client = ""

// Links is a set of links. A link is the path from one node to another, in that direction only.
type Links map[[2]string]bool

// fault is a pause, a partition or a latency.
type fault struct {
	paused            string // a node, or "" for a fault of links
	links             Links
	isPartition       bool
	shortest, longest time.Duration
}

// covers reports whether the fault's links include one direction of a connection.
//
// OpenSearch opens several connections to each peer, and writes nothing on most of them until it needs them. The
// caller of such a connection is unknown, so any link from its other end counts. Otherwise the end of a killed
// node's idle connection would tell its peers through a partition.
func (f *fault) covers(from, to *end) bool {
	if to.isKnown {
		return f.links[[2]string{from.node, to.node}]
	}
	for link := range f.links {
		if link[0] == from.node {
			return true
		}
	}
	return false
}

// NewNetwork returns a network without relays.
func NewNetwork() *Network {
	n := &Network{lastResend: tcpresend.AfterClose, connections: map[*connection]bool{}}
	n.changed = sync.NewCond(&n.mu)
	return n
}

// Partition blocks the links until heal is called.
func (n *Network) Partition(links Links) (heal func()) {
	return n.inject(&fault{links: links, isPartition: true})
}

// Delay gives each write on the links a random latency from shortest to longest, until end is called. If a link has
// several latencies, the newest applies.
func (n *Network) Delay(links Links, shortest, longest time.Duration) (end func()) {
	return n.inject(&fault{links: links, shortest: shortest, longest: longest})
}

// Pause holds back all that a node sends and receives, including the traffic of its clients, until resume is called.
// Unlike a partition, a pause loses nothing, since the kernel of a paused process still receives.
func (n *Network) Pause(node string) (resume func()) { return n.inject(&fault{paused: node}) }

func (n *Network) inject(f *fault) (end func()) {
	n.update(func() { n.faults = append(n.faults, f) })
	return func() {
		n.update(func() { n.faults = slices.DeleteFunc(n.faults, func(other *fault) bool { return other == f }) })
	}
}

// update changes the network's state, and wakes those who wait for a change.
func (n *Network) update(change func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	change()
	n.changed.Broadcast()
}

// Kill makes a node look killed: its sockets close, its pauses end, and its ports refuse connections until they are
// opened again. Its peers learn of the closed sockets only when the links let them.
func (n *Network) Kill(node string) {
	n.update(func() {
		for _, p := range n.ports {
			if p.node == node {
				p.closeLocked()
			}
		}

		isPause := func(f *fault) bool { return f.paused == node }
		wasPaused := slices.ContainsFunc(n.faults, isPause)
		n.faults = slices.DeleteFunc(n.faults, isPause)
		for c := range n.connections {
			for _, end := range c.ends {
				if end.node != node {
					continue
				}
				end.socket.Close()
				if wasPaused { // What the node has written during its pause must not arrive.
					n.dropLocked(c)
				}
			}
		}
	})
}

// Close closes all ports and connections, and waits for their goroutines.
func (n *Network) Close() {
	n.update(func() {
		for _, p := range n.ports {
			p.closeLocked()
		}
		for c := range n.connections {
			n.dropLocked(c)
		}
	})
	n.goroutines.Wait()
}

const trafficResolution = 10 * time.Millisecond

// HadClientTraffic reports whether bytes passed from or to a client in a period.
func (n *Network) HadClientTraffic(from, to time.Time) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	i, _ := slices.BinarySearchFunc(n.clientTraffic, from.Add(-trafficResolution), time.Time.Compare)
	return i < len(n.clientTraffic) && !n.clientTraffic[i].After(to)
}

// recordWrite notes that one end has written, and returns when its bytes are due at the other end.
func (n *Network) recordWrite(from, to *end) (due time.Time) {
	n.mu.Lock()
	defer n.mu.Unlock()
	now, last := time.Now(), len(n.clientTraffic)-1
	isRecorded := last >= 0 && now.Sub(n.clientTraffic[last]) < trafficResolution
	if (from.isClient() || to.isClient()) && !isRecorded {
		n.clientTraffic = append(n.clientTraffic, now)
	}

	for _, f := range slices.Backward(n.faults) {
		if !f.isPartition && f.covers(from, to) {
			return now.Add(f.shortest + rand.N(f.longest-f.shortest+1))
		}
	}
	return now
}

// awaitLink waits until nothing blocks one direction of a connection, or until the connection is dropped. It returns
// when the last partition that it has waited for has healed, or the zero time.
func (n *Network) awaitLink(c *connection, from, to *end) (healed time.Time) {
	isPause := func(f *fault) bool { return f.paused != "" && (f.paused == from.node || f.paused == to.node) }
	isPartition := func(f *fault) bool { return f.isPartition && f.covers(from, to) }

	n.mu.Lock()
	defer n.mu.Unlock()
	for n.connections[c] {
		isPartitioned := slices.ContainsFunc(n.faults, isPartition)
		if !isPartitioned && !slices.ContainsFunc(n.faults, isPause) {
			break
		}
		n.changed.Wait()
		if isPartitioned {
			healed = time.Now()
		}
	}
	return healed
}
