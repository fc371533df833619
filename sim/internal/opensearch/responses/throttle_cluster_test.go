package responses_test

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/gossip"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/cluster/replica"
	"github.com/wlmsim/wlmsim/coordinator/documents"
	"github.com/wlmsim/wlmsim/coordinator/rest"
	"github.com/wlmsim/wlmsim/datanode"
	"github.com/wlmsim/wlmsim/sim/internal/live"
	"github.com/wlmsim/wlmsim/sim/internal/live/control"
	"github.com/wlmsim/wlmsim/sim/netsim"
	"github.com/wlmsim/wlmsim/sim/node"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

// clusterShapes are the clusters of the recordings. A scenario cannot describe the first, whose
// manager holds the data, so the replay starts its nodes itself.
var clusterShapes = map[string]struct {
	nodes          []string
	workers, queue int
}{
	"one":   {[]string{"m1"}, 40, 1000},
	"three": {[]string{"m1", "d1", "c1"}, 40, 1000},
	"tight": {[]string{"m1", "d1"}, 1, 1},
}

const httpPort, raftPort, gossipPort = 9200, 8300, 7946

func nodeID(i int) string { return node.NewID(uint64(i)) }

// replayCluster is the nodes of one case on a simulated network.
type replayCluster struct {
	t       *testing.T
	profile string
	strict  bool
	network *netsim.Network
	names   []string
	nodes   map[string]*node.Node
	heals   []func() // of the faults f1, f2 and so on
}

func (c *replayCluster) start(shapeName string) {
	shape, known := clusterShapes[shapeName]
	require.True(c.t, known, "unknown cluster %q", shapeName)
	switches, err := wlm.SwitchesOf(c.profile)
	require.NoError(c.t, err)
	if c.strict {
		switches.DimensionKey = cluster.KeyBy // as --strict does
	}
	loopback := netsim.Faults{Latency: &netsim.Range{Min: 50 * time.Microsecond, Max: 200 * time.Microsecond}}
	c.network, err = netsim.New(netsim.Config{Link: loopback})
	require.NoError(c.t, err)
	c.names, c.nodes = shape.nodes, map[string]*node.Node{}
	store := documents.NewStore(documents.Capacity)
	var seeds []string
	for i, name := range c.names {
		config := node.Config{
			Name: name, ID: nodeID(i), Roles: []cluster.Role{scenario.RoleOf(name)}, Switches: switches,
			Store: replica.Memory(), Found: i == 0, Settings: live.Settings(), Seeds: seeds, Seed: uint64(i), Holds: true,
			DataNode: datanode.Config{Processors: 8, Workers: shape.workers, Queue: shape.queue},
			REST:     rest.Config{Documents: store, Strict: c.strict},
		}
		if len(c.names) == 1 {
			config.Roles = append(config.Roles, cluster.Data)
		}
		c.listen(&config)
		started, err := node.Start(config)
		require.NoError(c.t, err)
		c.nodes[name], seeds = started, append(seeds, config.Gossip.Address)
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	for _, name := range c.names {
		require.NoError(c.t, c.nodes[name].Ready(ctx))
	}
}

func (c *replayCluster) listen(config *node.Config) {
	host := c.network.Host(config.Name)
	http, err := host.Listen(httpPort)
	require.NoError(c.t, err)
	raft, err := host.Listen(raftPort)
	require.NoError(c.t, err)
	streams, err := host.Listen(gossipPort)
	require.NoError(c.t, err)
	packets, err := host.ListenPacket(gossipPort)
	require.NoError(c.t, err)
	config.HTTP = node.HTTPNetwork{Address: host.Address(httpPort), Listener: http}
	config.Raft = node.RaftNetwork{Address: host.Address(raftPort), Listener: raft, Dial: host.Dial}
	config.Gossip = node.GossipNetwork{
		Address: host.Address(gossipPort), RoundTrip: host.MaxRoundTrip,
		Network: gossip.Network{Listener: streams, Packets: packets, Dial: host.DialPooled, Kept: host.KeptConnections(gossipPort)},
	}
}

func (c *replayCluster) close() {
	c.heal("")
	for _, name := range slices.Backward(c.names) {
		if n := c.nodes[name]; n != nil {
			assert.NoError(c.t, n.Close())
		}
	}
	if c.network != nil {
		assert.NoError(c.t, c.network.Close())
	}
	time.Sleep(gossip.Timings{}.Linger())
}

// resolve returns the nodes that the words of wlmsim ctl name.
func (c *replayCluster) resolve(words ...string) (names []string) {
	for _, word := range words {
		switch word {
		case scenario.All:
			names = append(names, c.names...)
		case scenario.Leader:
			names = append(names, "m1")
		default:
			require.Contains(c.t, c.names, word)
			names = append(names, word)
		}
	}
	return names
}

func (c *replayCluster) hold(r control.Request) {
	var filter probe.Filter
	for _, g := range c.nodes["m1"].State().Groups() {
		if g.Name == r.Group {
			filter.Group = g.ID
		}
	}
	names := c.resolve(r.Node)
	for _, name := range names {
		require.NoError(c.t, c.nodes[name].Holds().Hold(r.Step, filter))
	}
	c.addFault(r.For, func() {
		for _, name := range names {
			c.nodes[name].Holds().ReleaseOne(r.Step, filter)
		}
	})
}

func (c *replayCluster) slow(r control.Request) {
	links := c.links(r)
	latency := &netsim.Range{Min: time.Duration(r.Latency.Min), Max: time.Duration(r.Latency.Max)}
	for _, l := range links {
		require.NoError(c.t, c.network.SetLink(l[0], l[1], netsim.Faults{Latency: latency}))
	}
	c.addFault(r.For, func() {
		for _, l := range links {
			assert.NoError(c.t, c.network.ClearLink(l[0], l[1]))
		}
	})
}

// links returns the pairs of nodes that are on different sides.
func (c *replayCluster) links(r control.Request) (links [][2]string) {
	sideOf := map[string]int{} // from 1
	restSide := 0
	if len(r.Sides) == 1 {
		restSide = 2
	}
	for i, words := range r.Sides {
		if slices.Equal(words, []string{scenario.Rest}) {
			restSide = i + 1
			continue
		}
		for _, name := range c.resolve(words...) {
			sideOf[name] = i + 1
		}
	}
	for _, from := range c.names {
		for _, to := range c.names {
			a, b := cmp.Or(sideOf[from], restSide), cmp.Or(sideOf[to], restSide)
			if a > 0 && b > 0 && (a < b || a > b && !r.OneWay) {
				links = append(links, [2]string{from, to})
			}
		}
	}
	return links
}

func (c *replayCluster) addFault(lasts scenario.Duration, heal func()) {
	heal = sync.OnceFunc(heal)
	if lasts > 0 {
		time.AfterFunc(time.Duration(lasts), heal)
	}
	c.heals = append(c.heals, heal)
}

// heal ends one fault, or all if id is empty.
func (c *replayCluster) heal(id string) {
	for i, heal := range c.heals {
		if id == "" || id == fmt.Sprint("f", i+1) {
			heal()
		}
	}
}
