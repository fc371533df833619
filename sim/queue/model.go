package queue

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/datanode"
	"github.com/wlmsim/wlmsim/sim/internal/load"
	"github.com/wlmsim/wlmsim/sim/internal/player"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

// model is one run.
type model struct {
	timeline
	file   *scenario.File // with defaults
	down   string         // name of a node, or ""
	state  *cluster.State
	ids    *player.IDs // as in a full run, so that buckets have the same owners
	nodes  map[string]*node
	idle   *wlm.Throttle // admits everything
	random *rand.Rand    // for the network between nodes
	spare  *call         // the last of a list to use again
	tagger *scenario.Tagger
	users  tallies
	groups tallies
	last   time.Duration            // when the last search ended
	sleep  func(time.Duration) bool // of the running [model.coroutine]

	observer    load.Observer // may be nil
	hasReplicas bool          // some index has; then the searches of all indices inform replica selection
}

// Run simulates the loads of a file. Its steps, expectations and seed are not used.
func Run(f *scenario.File, seed uint64) (*result.Result, error) { return RunWithout("", f, seed) }

// RunWithout is [Run] while a data node or coordinator is down: its clients are spread over the
// other nodes of their load, or all move to one node if they are pinned. Its shards are searched
// on their replicas, or are missing.
func RunWithout(down string, f *scenario.File, seed uint64) (*result.Result, error) {
	return RunContext(context.Background(), down, f, seed)
}

// RunContext is [RunWithout], but returns the error of ctx soon after it ends. With down "", all nodes are up.
func RunContext(ctx context.Context, down string, f *scenario.File, seed uint64) (*result.Result, error) {
	if err := f.RequireLocal("the fast model does not support remote clusters"); err != nil {
		return nil, err
	}
	m := &model{
		down: down,
		file: f.Filled(), ids: player.NewIDs(seed), nodes: map[string]*node{}, users: tallies{}, groups: tallies{},
		random: rand.New(rand.NewPCG(seed, 0)), tagger: f.Tagger(), observer: load.ObserverIn(ctx),
	}
	if err := m.build(seed); err != nil {
		return nil, err
	}
	var loads []*source
	for i := range m.file.Load {
		spec := &m.file.Load[i]
		l := &source{model: m, spec: spec, plan: load.NewPlan(m.file, spec, seed), senders: map[string]*sender{}, kinds: map[kindKey]*kind{}}
		l.plan.Avoid(down)
		loads = append(loads, l)
		l.begin()
	}
	for events := 0; m.next(); events++ {
		if events%1024 == 0 && ctx.Err() != nil {
			return nil, ctx.Err()
		}
	}
	r := &result.Result{
		Profile: m.file.Profile, Seed: seed, SimulatedSeconds: m.now.Seconds(),
		Loads: map[string]result.Searches{}, Users: map[string]result.Searches{}, Groups: map[string]result.Counters{},
	}
	var all []*load.Tally
	for _, l := range loads {
		r.Loads[l.spec.Name] = l.Searches()
		all = append(all, &l.Tally)
	}
	r.Searches = load.Sum(all).Searches()
	for name, t := range m.users {
		r.Users[name] = t.Searches()
	}
	for name, t := range m.groups {
		r.Groups[name] = result.Counters{Searches: t.Searches()}
	}
	r.Busy = m.busy()
	r.Add()
	return r, nil
}

// busy returns the share of the data nodes' search threads that worked until the last search ended.
func (m *model) busy() float64 {
	var worked time.Duration
	for _, n := range m.nodes {
		worked += n.worked
	}
	threads := m.file.Cluster.Data * m.file.Cluster.Workers
	if m.down != "" && scenario.RoleOf(m.down) == cluster.Data {
		threads = max(1, threads-m.file.Cluster.Workers)
	}
	return min(1, worked.Seconds()/max(m.last.Seconds(), 1e-9)/float64(threads))
}

// tallies has one for each name.
type tallies map[string]*load.Tally

func (t tallies) of(name string) *load.Tally {
	if t[name] == nil {
		t[name] = &load.Tally{}
	}
	return t[name]
}

// State implements [coordinator.States].
func (m *model) State() *cluster.State { return m.state }

// latency returns how long a message travels between two nodes.
func (m *model) latency(from, to *node) time.Duration {
	if from == to {
		return 0
	}
	l := m.file.Cluster.Latency
	return time.Duration(l.Min) + time.Duration(m.random.Int64N(int64(l.Max-l.Min)+1))
}

// build makes the nodes, and the state in which the cluster begins.
func (m *model) build(seed uint64) error {
	switches, err := m.file.NodeSwitches()
	if err != nil {
		return err
	}
	for _, x := range m.file.Cluster.Indices {
		m.hasReplicas = m.hasReplicas || x.Replicas > 0
	}
	m.state = cluster.Empty()
	for _, c := range m.commands(switches) {
		if m.state, err = cluster.Apply(m.state, c); err != nil {
			return err
		}
	}
	if m.idle, err = wlm.New(wlm.Config{Switches: switches}); err != nil {
		return err
	}
	for i, x := range m.state.Nodes() {
		n := &node{model: m, name: x.Name, number: i, workers: m.file.Cluster.Workers, threads: datanode.Threads{Count: m.file.Cluster.Processors}}
		for _, from := range m.state.Nodes() {
			n.draws = append(n.draws, datanode.NewDraws(load.ServiceSeed(seed), n.name, from.Name))
		}
		if n.throttle, err = wlm.New(wlm.Config{Switches: switches, Node: x.Name, Owners: owners{n}}); err != nil {
			return err
		}
		_ = n.throttle.ApplySettings(nil, m.state) // neither ever fails
		_ = n.throttle.ClusterChanged(cluster.Empty(), m.state)
		m.nodes[x.Name] = n
	}
	return nil
}

// commands returns what makes the cluster of the file.
func (m *model) commands(s wlm.Switches) (all []cluster.Command) {
	settings := map[string]*string{}
	for key, value := range m.file.Cluster.Settings {
		settings[key] = new(string(value))
	}
	all = append(all, &cluster.PutSettings{SettingsChange: cluster.SettingsChange{Persistent: settings}})
	for _, name := range m.file.NodeNames() {
		role := scenario.RoleOf(name)
		all = append(all, &cluster.PutNode{Node: cluster.Node{Name: name, ID: name, Roles: []cluster.Role{role}, Left: name == m.down}})
	}
	for _, x := range m.file.Cluster.CreateIndices() {
		x.CPU, x.Memory = 0, 0
		all = append(all, &x)
	}
	for i := range m.file.Groups {
		g := m.file.Groups[i].Create()
		g.ID = m.ids.NewGroup(g.Name)
		all = append(all, s.DimensionKey.Create(g))
	}
	for i := range m.file.Rules {
		r := m.file.Rules[i].Cluster(m.ids.Group(m.file.Rules[i].Group))
		r.ID = fmt.Sprintf("rule-%d", i+1)
		all = append(all, &cluster.CreateRule{Rule: r})
	}
	return all
}
