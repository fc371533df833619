package gossip

import (
	"context"
	"fmt"
	"net/netip"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"
)

// Gossip is one node's view of the members, and its connection to them.
type Gossip struct {
	cfg       Config
	self      incarnation
	name      string // self as text: this node's name in memberlist
	list      *memberlist.Memberlist
	transport *transport
	decoded   memberCache

	ctx     context.Context // ends with Close
	cancel  context.CancelFunc
	changed chan struct{} // of capacity 1: the view has changed
	running sync.WaitGroup
	leaving sync.WaitGroup // for Leave, which Close does not interrupt

	announcing    chan struct{}   // full during announceSelf
	announced     context.Context // ends once memberlist announces another cluster ID than that of Config.Self
	markAnnounced context.CancelFunc

	// mu guards the fields below. A method whose name ends in Locked needs it.
	mu          sync.Mutex
	closed      bool
	ended       error                      // why this node is no longer part of the cluster: ErrClosed or ErrNameTaken
	own         Member                     // this node
	peers       map[string]*peer           // every incarnation of another node, by its text form
	atAddress   map[netip.AddrPort][]*peer // the same by address, oldest entry first
	members     map[string]*peer           // the current incarnation of every other member, by name
	seeds       []string                   // addresses given to Join and never reached
	lastID      uint64                     // of the newest call
	endedID     uint64                     // the calls up to this one have ended
	handled     int                        // requests being handled
	lastOrdered chan struct{}              // closed when the last of the requests that Config.Ordered selects has been handled
}

// Start starts a node that has not joined others yet. It owns cfg.Network from then on, also when it returns an error.
func Start(cfg Config) (*Gossip, error) {
	cfg = cfg.withDefaults()
	if err := cfg.check(); err != nil {
		closeNetwork(cfg.Network)
		return nil, err
	}
	address, _ := parseAddress(cfg.Self.Address) // cfg.check has parsed it
	g := &Gossip{
		cfg: cfg, self: incarnation{cfg.Self.Name, address, time.Now().UnixNano()}, own: cfg.Self.clone(),
		changed: make(chan struct{}, 1), peers: make(map[string]*peer), members: make(map[string]*peer),
		atAddress: make(map[netip.AddrPort][]*peer),
	}
	g.name = g.self.String()
	g.own.Alive, g.own.Address = true, address.String()
	g.ctx, g.cancel = context.WithCancel(context.Background())
	g.announcing = make(chan struct{}, 1)
	g.announced, g.markAnnounced = context.WithCancel(context.Background())

	g.transport = newTransport(g.ctx, cfg, address, g.dialRefused, g.mayAccept)
	var err error
	if g.list, err = memberlist.Create(g.libraryConfig()); err != nil {
		g.cancel()
		closeNetwork(cfg.Network)
		return nil, fmt.Errorf("gossip: open %s: %w", cfg.Self.Name, err)
	}
	g.transport.receive() // not earlier: answering a message needs g.list
	g.running.Go(g.reportChanges)
	g.running.Go(g.checkCalls)
	g.running.Go(g.rejoin)
	return g, nil
}

func closeNetwork(n Network) {
	if n.Listener != nil {
		_ = n.Listener.Close()
	}
	if n.Packets != nil {
		_ = n.Packets.Close()
	}
}

// libraryConfig is memberlist's LAN config with our timings, names and delegates. Compression is off because it takes
// more time than everything else together.
func (g *Gossip) libraryConfig() *memberlist.Config {
	c := memberlist.DefaultLANConfig()
	c.Name = g.name
	c.Transport = g.transport
	c.ProbeInterval, c.ProbeTimeout = g.cfg.Timings.ProbeInterval, g.cfg.Timings.ProbeTimeout
	c.SuspicionMult, c.AwarenessMaxMultiplier = g.cfg.Timings.SuspicionMult, maxAwareness
	c.GossipInterval, c.PushPullInterval = g.cfg.Timings.GossipInterval, pushPullInterval
	c.TCPTimeout = g.cfg.Timings.Stream
	c.HandoffQueueDepth = handoffDepth
	c.EnableCompression = false
	c.SecretKey = g.cfg.Key
	c.Logger = libraryLog(g.cfg.Log)
	c.Delegate, c.Events, c.Alive, c.Ping = delegate{g}, delegate{g}, delegate{g}, delegate{g}
	c.Merge = delegate{g}
	return c
}

// startLocked runs f in a goroutine that Close waits for. After Close it does not run f.
func (g *Gossip) startLocked(f func()) {
	if !g.closed {
		g.running.Go(f)
	}
}

func (g *Gossip) changedLocked() {
	select {
	case g.changed <- struct{}{}:
	default:
	}
}

func (g *Gossip) reportChanges() {
	for {
		select {
		case <-g.changed:
			if g.cfg.OnChange != nil {
				g.cfg.OnChange()
			}
		case <-g.ctx.Done():
			return
		}
	}
}

// UpdateSelf changes the ID, the roles and the Raft and HTTP addresses that this node announces. The name and the
// address of m are ignored. It does not wait until the other members have received them. Errors: ErrClosed, also after
// Leave, or ErrNameTaken.
func (g *Gossip) UpdateSelf(m Member) error {
	if _, err := encodeMeta(m); err != nil {
		return err
	}
	g.mu.Lock()
	err := g.ended // memberlist panics here when it has left a while ago
	if err == nil {
		g.own.ID, g.own.Roles, g.own.Raft, g.own.HTTP = m.ID, m.clone().Roles, m.Raft, m.HTTP
		g.changedLocked()
	}
	g.mu.Unlock()
	if err == nil {
		g.announceSelf()
	}
	return err
}

// announceSelf has memberlist read and gossip this node's metadata. Concurrent calls of UpdateNode are a data race, so
// they take turns. A mutex would stop the clock of a simulation while the timeout is pending.
func (g *Gossip) announceSelf() {
	g.announcing <- struct{}{}
	defer func() { <-g.announcing }()
	_ = g.list.UpdateNode(time.Nanosecond) // the only error is the timeout, which makes the call asynchronous
}

// Leave announces that this node leaves for good, and waits until gossip has sent that or ctx ends. The other members
// forget the node. Only Close may follow.
func (g *Gossip) Leave(ctx context.Context) error {
	left := make(chan struct{})
	g.mu.Lock()
	err := g.ended
	if err == nil {
		g.ended = ErrClosed
		for _, p := range g.peersLocked((*peer).alive) {
			_ = g.postLocked(p, message{kind: kindLeave}) // an error is harmless: announceLeave follows
		}
		g.leaving.Go(func() {
			defer close(left)
			g.announceLeave()
		})
	}
	g.mu.Unlock()
	if err != nil {
		return err
	}
	select {
	case <-left:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// announceLeave has memberlist gossip that this node leaves. Its only error is the timeout, which does not mean that the
// members were not told: memberlist's queue can give two announcements the same ID and drop one without reporting it.
// A member that misses both the announcement and kindLeave detects the node as dead.
func (g *Gossip) announceLeave() { _ = g.list.Leave(leaveRounds * g.cfg.Timings.GossipInterval) }

// Close stops the node and waits for all its goroutines, including handlers. Without a Leave the other members detect
// it as dead. Calling Close again does nothing.
func (g *Gossip) Close() error {
	g.mu.Lock()
	if g.closed {
		g.mu.Unlock()
		return nil
	}
	g.closed = true
	if g.ended == nil {
		g.ended = ErrClosed
	}
	var outcomes []*Call
	all := g.peersLocked(func(*peer) bool { return true })
	for _, p := range all {
		outcomes = append(outcomes, p.failCalls(func(*Call) error { return ErrClosed })...)
	}
	g.mu.Unlock()
	reportOutcomes(outcomes)
	g.leaving.Wait()
	g.mu.Lock()
	for _, p := range all { // sorted: a simulated run must be repeatable
		p.cancelHandlers()
	}
	g.mu.Unlock()
	g.cancel()
	g.transport.closeStreams()
	g.running.Wait()
	return g.list.Shutdown()
}
