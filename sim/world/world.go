package world

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/gossip"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/coordinator/documents"
	"github.com/wlmsim/wlmsim/internal/splitmix"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/deadlock"
	"github.com/wlmsim/wlmsim/sim/internal/player"
	"github.com/wlmsim/wlmsim/sim/netsim"
	"github.com/wlmsim/wlmsim/sim/node"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// world is the simulated cluster of one run, and the backend of its player.
// Everything but its preparation happens in the run's bubble.
type world struct {
	setup
	*player.Player // from startClock on

	options   Options
	seed      splitmix.Stream     // every random choice derives from it
	roles     map[string][]string // of the users of the file
	documents *documents.Store    // only for a body
	dir       string              // for Bolt files
	body      func(*Cluster)      // of [Drive], or nil
	watch     *deadlock.Watch     // of a simulated run without a body, or nil

	remotes []*world         // of the local cluster; see remote.go
	local   *world           // of a remote cluster, else nil
	remote  *scenario.Remote // the same

	explorer Explorer  // or nil
	log      *node.Log // replaces the network if one node is explored alone; or nil

	delayed bool // nodes can be delayed at their steps, so a search can wait before it is admitted
	starves bool // gossip goes through gates

	net    *netsim.Network
	search *netsim.Search
	live   *liveRun // replaces net, or is nil

	mu           sync.Mutex
	members      []*member      // in the order of their first start
	incarnations map[string]int // number of starts, by name

	delays      player.InForce[delay]
	countFaults player.InForce[countFault]
	linkStack   linkStack
	record      recorder
	peaks       *peaks // nil if no expression needs it
}

// event records an event now.
func (w *world) event(e history.Event) { w.record.event(e) }

// build starts the cluster and creates the indices, groups and rules of the file.
func (w *world) build() error {
	if w.live != nil {
		return w.buildLive()
	}
	link := w.file.Cluster.Network
	search, err := netsim.NewSearch([]byte(player.Mark), nil)
	if err != nil {
		return err
	}
	w.search = search
	faults := netsim.Faults{Latency: netRange(*link.Latency), Loss: link.Loss, Duplicate: link.Duplicate, Reorder: link.Reorder}
	if w.explorer != nil {
		faults = netsim.Faults{Latency: &netsim.Range{Min: 1, Max: 1}}
	}
	near := netsim.Faults{}
	if faults.Latency.Max == 0 { // a host is no farther from itself than from others
		near.Latency = faults.Latency
	}
	w.net, err = netsim.New(netsim.Config{Seed: w.seed.Named("network").Seed(), Link: faults, Loopback: near, Taps: []netsim.Tap{search}})
	if err != nil {
		return err
	}
	if err := w.startRemotes(); err != nil {
		return err
	}
	return w.startCluster(w.file.NodeNames())
}

// startCluster starts the nodes of one cluster and populates it.
func (w *world) startCluster(names []string) error {
	if err := w.startMembers(names); err != nil {
		return err
	}
	if err := w.awaitFormed(); err != nil {
		return w.explainLatency(err)
	}
	w.awaitRemotes()
	err := w.populate()
	if kind := cluster.KindOf(err); kind == cluster.OutcomeUnknown || kind == cluster.NotDiscovered {
		return w.explainLatency(err)
	}
	return err
}

func (w *world) startMembers(names []string) error {
	for i, name := range names {
		w.members = append(w.members, w.newMember(name, name, i == 0))
	}
	// Replication to declared nodes starts in phase, so a slow cluster would lose its leader at once.
	if w.net != nil && !w.tooSlowForLease() {
		w.declareMembers()
	}
	for _, m := range w.members {
		if err := m.start(); err != nil {
			return err
		}
	}
	return nil
}

// nodeNames returns the names of all members without duplicates, in the order of their
// first start.
func (w *world) nodeNames() []string {
	var names []string
	for _, m := range w.list() {
		if !slices.Contains(names, m.name) {
			names = append(names, m.name)
		}
	}
	return names
}

// seedsOf returns the gossip addresses that a member joins: at its first start those of
// all earlier members, later those of all others, but at most maxSeeds. A declared member
// starts with only the first of them.
func (w *world) seedsOf(m *member) []string {
	var seeds []string
	for _, other := range w.list() {
		if other == m {
			if m.incarnations == 0 {
				break
			}
			continue
		}
		if seeds = append(seeds, other.gossipAddress()); len(seeds) == maxSeeds {
			break
		}
	}
	return seeds
}

// maxSeeds bounds the addresses that a member joins. With one address, some nodes never
// learned of others; with all of them, starting a hundred nodes takes minutes.
const maxSeeds = 10

func (w *world) settings() cluster.SettingsChange {
	change := cluster.SettingsChange{Persistent: map[string]*string{}}
	w.addRemoteSettings(change)
	for key, value := range w.file.Cluster.Settings {
		text := string(value)
		change.Persistent[key] = &text
	}
	return change
}

// list returns the members in order of their first start.
func (w *world) list() []*member {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.members)
}

func (w *world) addMember(m *member) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.members = append(w.members, m)
}

// member returns the member with a name, or nil. If two have the name, it returns the
// one that is up, or else the first.
func (w *world) member(name string) *member {
	if r := w.clusterOf(name); r != w {
		return r.member(name)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	var found *member
	for _, m := range w.members {
		if m.name == name && (found == nil || found.current.Load() == nil && m.current.Load() != nil) {
			found = m
		}
	}
	return found
}

// leader returns the member that leads now, or nil.
func (w *world) leader() *member {
	var leader *member
	var newest uint64
	for _, m := range w.list() {
		l := m.current.Load()
		if l == nil {
			continue
		}
		if term, leads := l.node.Leading(); leads && (leader == nil || term > newest) {
			leader, newest = m, term
		}
	}
	return leader
}

var errNoLeader = errors.New("there is currently no leader")

// resolve returns the members that a step names: a node, the leader, all local ones or a remote cluster. It returns
// an error if there is no leader, or if the node has not joined yet.
func (w *world) resolve(name string) ([]*member, error) {
	switch name {
	case scenario.All:
		return w.list(), nil
	case scenario.Leader:
		if m := w.leader(); m != nil {
			return []*member{m}, nil
		}
		return nil, errNoLeader
	}
	if r := w.remoteNamed(name); r != nil {
		return r.list(), nil
	}
	if m := w.member(name); m != nil {
		return []*member{m}, nil
	}
	return nil, fmt.Errorf("node %s has not joined yet", name)
}

// awaitReady waits until every node is ready.
func (w *world) awaitReady() error {
	ctx, cancel := context.WithTimeout(context.Background(), w.settleBound())
	defer cancel()
	for _, m := range w.list() {
		if err := m.current.Load().node.Ready(ctx); err != nil {
			return fmt.Errorf("node %s was not ready within %v of starting: %w", m.name, w.settleBound(), err)
		}
	}
	return nil
}

// populate creates the indices, groups and rules of the file, in every mode of workload
// management: they may date from a time when it was enabled.
func (w *world) populate() error {
	l := w.members[0].current.Load()
	now := l.node.Now().UnixMilli()
	create := func(what, name string, c cluster.Command) error {
		if _, err := l.front.Propose(w.Context(), c); err != nil {
			return fmt.Errorf("%s %s: %w", what, name, err)
		}
		return nil
	}
	for _, x := range w.file.Cluster.CreateIndices() {
		x.CreatedAt = now
		if err := create("index", x.Name, &x); err != nil {
			return err
		}
	}
	for i := range w.file.Groups {
		g := w.file.Groups[i].Create()
		g.UpdatedAt = now
		if err := create("group", g.Name, w.switches.DimensionKey.Create(g)); err != nil {
			return err
		}
	}
	for i := range w.file.Rules {
		r := w.RuleOf(&w.file.Rules[i])
		r.ID = r.ContentID()
		r.UpdatedAt = now
		if err := create("rule", r.Description, &cluster.CreateRule{Rule: r}); err != nil {
			return err
		}
	}
	for _, m := range w.list() {
		m.current.Load().node.Coordinator().RefreshRules()
	}
	return nil
}

// tearDown closes everything and waits for all goroutines.
func (w *world) tearDown() error {
	if w.watch != nil {
		defer w.watch.Within(drainBound(w.file, w.Player), "the nodes do not close").Stop()
	}
	w.Cancel()
	var closing sync.WaitGroup
	members := w.everyMember()
	errs := make([]error, len(members))
	for i, m := range members {
		closing.Go(func() { errs[i] = m.close() })
	}
	closing.Wait()
	w.Close()
	if w.net != nil {
		errs = append(errs, w.net.Close())
		time.Sleep(gossip.Timings{}.Linger())
	}
	return errors.Join(errs...)
}

// nextIncarnation counts the starts of nodes with a name, from 1. Two hosts can have
// nodes of the same name.
func (w *world) nextIncarnation(name string) int {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.incarnations[name]++
	return w.incarnations[name]
}

// hooks returns the hooks of an incarnation. The recorder comes first, so that the
// history shows an event before its delay.
func (w *world) hooks(l *incarnation) []probe.Hook {
	var hooks []probe.Hook
	if w.record.on() {
		hooks = append(hooks, probe.Observer(l.Reach))
	}
	if w.peaks != nil {
		hooks = append(hooks, probe.Observer(w.peaks.Reach))
	}
	if w.delayed {
		hooks = append(hooks, &delayHook{w: w, incarnation: l, seed: l.m.seed.Named("delays")})
	}
	if w.explorer != nil {
		hooks = append(hooks, w.explorer)
	}
	return hooks
}
