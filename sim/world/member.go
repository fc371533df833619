package world

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/gossip"
	"github.com/wlmsim/wlmsim/cluster/replica"
	"github.com/wlmsim/wlmsim/coordinator/rest"
	"github.com/wlmsim/wlmsim/datanode"
	"github.com/wlmsim/wlmsim/internal/splitmix"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/netsim"
	"github.com/wlmsim/wlmsim/sim/node"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// Ports of a node. Each new address adds 100 to them.
const (
	GossipPort = 7946
	RaftPort   = 8300

	httpPort = 9200
	portStep = 100
)

// member is what remains of a node when it crashes: its host, disk and name.
type member struct {
	w     *world
	name  string
	roles []cluster.Role
	host  *netsim.Host // nil in a live run
	store *replica.Store
	gate  gate
	disk  *diskFault
	seed  splitmix.Stream
	clock wallClock
	away  atomic.Bool  // it is not expected in the cluster: it left or was not admitted
	moves atomic.Int32 // number of address changes

	// Used only by the driver and by the goroutine that restarts the member.
	incarnations int    // starts so far
	disks        int    // number of disks so far; each has its own node ID
	id           string // the node ID on its disk
	founder      bool   // it creates the cluster at its first start

	declared []replica.Server // the nodes that a simulated cluster starts with, if it is one of them

	current atomic.Pointer[incarnation] // nil while it is down

	mu   sync.Mutex
	past []*incarnation // ended ones, whose counters are still needed
}

// incarnation is one run of a member's node.
type incarnation struct {
	m      *member
	number int // from 1, counted over all members with the name
	node   *node.Node
	front  *front
	gone   chan struct{} // closed at a crash or before closing the node
	once   sync.Once
	errs   chan error  // why the node's state stopped, for joined
	broken atomic.Bool // the node's state has stopped

	panicked    atomic.Bool
	limiter     *watchedLimiter    // of its plugin, or nil
	idleBuckets []check.IdleBucket // what the probe of that limiter found
}

// logger returns the node's logger, which also records the panics that the node recovers from.
func (l *incarnation) logger() *slog.Logger {
	return check.PanicLog(l.m.w.options.Log, func(what string) {
		l.panicked.Store(true)
		l.m.w.event(history.Event{Kind: history.Panicked, Node: l.m.name, Incarnation: l.number, Detail: what})
	})
}

func (l *incarnation) end() { l.once.Do(func() { close(l.gone) }) }

func (l *incarnation) isGone() bool {
	select {
	case <-l.gone:
		return true
	default:
		return false
	}
}

// newMember returns a member that has not started. host is the node's name, unless
// another member has that host.
func (w *world) newMember(name, host string, founder bool) *member {
	role := scenario.RoleOf(name)
	m := &member{w: w, name: name, roles: []cluster.Role{role}, founder: founder, seed: w.seed.Named("node", host), disks: 1}
	m.id = m.newID()
	if w.log != nil {
		m.roles = []cluster.Role{cluster.Manager, cluster.Data}
		return m
	}
	if w.live == nil {
		m.host = w.net.Host(host)
	}
	m.disk = &diskFault{seed: m.seed.Named("disk")}
	m.store = w.newStore(host)
	m.store.SetFault(m.disk.write)
	return m
}

func (w *world) newStore(name string) *replica.Store {
	if w.file.Cluster.Storage == "bolt" && w.explorer == nil || w.live != nil {
		return replica.Bolt(filepath.Join(w.dir, name))
	}
	return replica.Memory()
}

func (m *member) newID() string {
	return node.NewID(m.seed.Named("id").At(uint64(m.disks)).Seed())
}

func (m *member) port(base int) int { return base + int(m.moves.Load())*portStep }

func (m *member) gossipAddress() string {
	if m.w.live != nil {
		return m.w.live.network.endpointOf(m).Gossip
	}
	return m.host.Address(m.port(GossipPort))
}

func (m *member) raftAddress() string { return m.host.Address(m.port(RaftPort)) }

// start starts a new incarnation of the member.
func (m *member) start() error {
	l := &incarnation{m: m, number: m.w.nextIncarnation(m.name), gone: make(chan struct{}), errs: make(chan error, 1)}
	c, err := m.config(l)
	if err != nil {
		return err
	}
	if l.node, err = node.Start(c); err != nil {
		return err
	}
	m.incarnations++
	m.current.Store(l)
	m.w.event(history.Event{Kind: history.NodeStarted, Node: m.name, Incarnation: l.number, Detail: m.id})
	return nil
}

// recordFault records that a fault of the incarnation begins or ends.
func (l *incarnation) recordFault(event string, kind history.FaultKind, text string) {
	l.m.w.event(history.Event{Kind: event, Node: l.m.name, Incarnation: l.number, Detail: text, Fault: kind.On(l.m.name)})
}

func (m *member) config(l *incarnation) (node.Config, error) {
	w, seed := m.w, m.seed.At(uint64(l.number))
	c := node.Config{
		Name: m.name, ID: m.id, Roles: m.roles, Switches: w.switches, Store: m.store,
		Settings: w.settings(), Found: m.founder && m.incarnations == 0, Seed: seed.Named("ids").Seed(),
		DataNode: datanode.Config{Processors: w.file.Cluster.Processors, Workers: w.file.Cluster.Workers, Queue: w.file.Cluster.Queue, Seed: ServiceSeed(w.runSeed)},
		Now:      m.clock.now,
		Hooks:    w.hooks(l), Holds: w.delayed, CountFault: w.countFault(m.name),
		REST: rest.Config{Roles: w.roles, Documents: w.documents}, Front: l.wrap, Log: l.logger(),
		OnStop: func(err error) {
			l.broken.Store(true)
			l.recordFault(history.FaultBegin, history.NodeStalled, "the state of "+m.name+" stops: "+err.Error())
			select {
			case l.errs <- err:
			default: // one reason is enough
			}
		},
	}
	if w.options.Plugin != nil {
		c.Plugin = l.plugIn
	}
	if w.record.on() {
		c.Witness = w.record.checks.Witness(m.name, l.number)
		c.WitnessLocal = w.log != nil && slices.Contains(w.file.Breaks[w.file.Profile], scenario.PrincipalStays)
	}
	if local := cmp.Or(w.local, w); local.record.posted != nil {
		c.OnMessage = local.record.message
	}
	if w.log != nil {
		c.Alone = w.log
		return c, nil
	}
	c.Seeds = w.seedsOf(m)
	if m.declared != nil && m.incarnations == 0 {
		c.Declared, c.Seeds = m.declared, c.Seeds[:min(1, len(c.Seeds))] // the founder
	}
	c.Timings = thresholdsOf(&w.file.Cluster)
	if w.explorer != nil && m.roles[0] == cluster.Manager {
		c.Timings.Heartbeat = electionTimings(slices.Index(w.list(), m), w.file.Cluster.Managers).Heartbeat
	}
	c.OnReplicaEvent = func(event string) {
		if !l.isGone() { // a killed process reports nothing
			w.event(history.Event{Kind: history.ReplicaEvent, Node: m.name, Incarnation: l.number, Detail: event})
		}
	}
	return c, m.listen(&c, l)
}

// thresholdsOf returns when the replicas of a cluster take snapshots, and what they keep and send.
func thresholdsOf(c *scenario.Cluster) replica.Timings {
	return replica.Timings{
		SnapshotThreshold: uint64(c.SnapshotThreshold), SnapshotInterval: time.Duration(c.SnapshotInterval),
		TrailingLogs: uint64(cmp.Or(c.TrailingEntries, c.SnapshotThreshold/4, min(1, c.SnapshotThreshold))),
		SegmentBytes: c.SegmentBytes, BatchEntries: c.BatchEntries,
	}
}

// listen opens the node's listeners. After an error none is left open.
func (m *member) listen(c *node.Config, l *incarnation) error {
	if m.w.live != nil {
		return m.w.live.network.listen(c, l)
	}
	raft, err := m.host.Listen(m.port(RaftPort))
	if err != nil {
		return fmt.Errorf("raft of %s: %w", m.name, err)
	}
	streams, err := m.host.Listen(m.port(GossipPort))
	if err != nil {
		return errors.Join(fmt.Errorf("gossip of %s: %w", m.name, err), raft.Close())
	}
	packets, err := m.host.ListenPacket(m.port(GossipPort))
	if err != nil {
		return errors.Join(fmt.Errorf("gossip of %s: %w", m.name, err), raft.Close(), streams.Close())
	}
	c.Raft = node.RaftNetwork{Address: m.raftAddress(), Listener: raft, Dial: m.host.Dial}
	c.Gossip = node.GossipNetwork{Address: m.gossipAddress(), Network: gossip.Network{Listener: streams, Packets: packets, Dial: m.host.DialPooled}}
	c.Gossip.RoundTrip = m.host.MaxRoundTrip
	c.Gossip.Network.Kept = m.host.KeptConnections(m.port(GossipPort))
	if m.w.starves {
		c.Gossip.Network = m.gate.network(c.Gossip.Network)
	}
	if c.Remote, err = m.remoteNetwork(); err != nil {
		return errors.Join(fmt.Errorf("gateway of %s: %w", m.name, err), raft.Close(), streams.Close(), packets.Close())
	}
	if !m.w.options.HTTP {
		return nil
	}
	if c.HTTP.Listener, err = m.host.Listen(m.port(httpPort)); err != nil {
		return errors.Join(fmt.Errorf("HTTP of %s: %w", m.name, err), raft.Close(), streams.Close(), packets.Close())
	}
	c.HTTP.Address = m.host.Address(m.port(httpPort))
	return nil
}

// network returns a network whose incoming messages wait at the gate.
func (g *gate) network(n gossip.Network) gossip.Network {
	return gossip.Network{
		Listener: &gatedListener{Listener: n.Listener, gate: g, done: make(chan struct{})},
		Packets:  &gatedPackets{PacketConn: n.Packets, gate: g, done: make(chan struct{})},
		Dial: func(ctx context.Context, address string) (net.Conn, error) {
			c, err := n.Dial(ctx, address)
			if err != nil {
				return nil, err
			}
			return g.conn(c), nil
		},
	}
}

// close stops the current incarnation, if there is one, and waits for it.
func (m *member) close() error {
	l := m.current.Swap(nil)
	if l == nil {
		return nil
	}
	l.end()
	err := l.node.Close()
	m.addPast(l)
	return err
}

// crash kills the current incarnation like a process: before it returns, connections
// are cut and the store no longer changes. The channel is closed when all goroutines of
// the node have ended. It is nil if the member was down.
func (m *member) crash() <-chan struct{} {
	l := m.current.Swap(nil)
	if l == nil {
		return nil
	}
	l.end()
	if m.w.live != nil {
		m.w.live.network.endpointOf(m).host.Close()
	} else {
		m.host.Crash()
	}
	m.store.Freeze()
	m.w.event(history.Event{Kind: history.NodeCrashed, Node: m.name, Incarnation: l.number})
	closed := make(chan struct{})
	m.w.Background.Go(func() {
		defer close(closed)
		_ = l.node.Close() // its errors do not matter: a killed process would not have closed anything
		m.addPast(l)
	})
	return closed
}

// restartIfStopped restarts the node if it stopped applying changes after an error, as
// an operator would when the cause is gone.
func (m *member) restartIfStopped() {
	l := m.current.Load()
	if l == nil || !l.broken.Load() {
		return
	}
	if closed := m.crash(); closed != nil {
		<-closed
		m.w.restart(m, false, false)
	}
}

// all returns all incarnations of the member, oldest first.
func (m *member) all() []*incarnation {
	m.mu.Lock()
	defer m.mu.Unlock()
	incarnations := slices.Clone(m.past)
	if l := m.current.Load(); l != nil {
		incarnations = append(incarnations, l)
	}
	return incarnations
}

func (m *member) addPast(l *incarnation) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.past = append(m.past, l)
}

// replaceDisk empties the store, so that the member's next incarnation is a new node
// with the same name. The member must be down.
func (m *member) replaceDisk() error {
	if err := m.store.Lose(); err != nil {
		return fmt.Errorf("replace the disk of %s: %w", m.name, err)
	}
	m.disks++
	m.id = m.newID()
	return nil
}

func (m *member) String() string {
	return m.name + " (incarnation " + strconv.Itoa(m.incarnations) + ")"
}
