package wlm_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/wlm"
)

// privateName begins the name of every user and role in a [laggingCluster].
const privateName = "mallory-9c1e"

// laggingCluster has throttles whose listeners each lag behind the latest cluster state by their own amount, so
// that they disagree about the owners of shared buckets. It carries their messages, as [wlm.Owners], and compares
// each of their decisions with a naive model.
type laggingCluster struct {
	t        *rapid.T
	states   []*cluster.State
	nodes    map[string]*modelledNode
	searches []*modelledSearch // The last one is being admitted, or was admitted last.
	output   strings.Builder   // output has the nodes' logs and steps.
}

// modelledNode is a throttle, and what the model expects it to know.
type modelledNode struct {
	*wlm.Throttle
	seen      int                          // seen is the index of the last state that the listener has seen.
	granted   map[string]wlm.SharedRequest // granted has the permits that the node counts as an owner, by ID.
	overLimit map[string]uint64            // overLimit counts the searches that got no permit, by group.
}

// modelledSearch is a search, and what has happened to it.
type modelledSearch struct {
	node, bucket string
	permit       wlm.Permit
	cancel       context.CancelFunc
	holdsLocal   bool

	owner    string // owner is the node that was asked for a shared permit, or "".
	permitID string
	reply    string // reply is one of [wlm.SharedGranted], [wlm.SharedFull], [wlm.SharedNotOwner] and [wlm.SharedSilent].
	releases int    // releases counts the messages that have released the shared permit.
}

var (
	dataNodeNames = []string{"d1", "d2", "d3"}
	nodeNames     = []string{"d1", "d2", "d3", "m1"}
)

// The invariants Bounded, Small, Rejected, Attributed, Private and Shared hold although owners are silent, buckets
// move during a request, and each node's listener lags behind the state that its searches read.
func TestSharedInvariantsHoldWhileNodesDisagree(t *testing.T) {
	switches := profileSwitches(t, wlm.Profile310)
	// The first group opens the gate, which would let all searches pass until a listener has seen a limit.
	first := apply(t, stateWith(t, sharedGroup("", 0, 1)), dataNode("d1", false), dataNode("d2", false))

	rapid.Check(t, func(rt *rapid.T) {
		c := &laggingCluster{t: rt, states: []*cluster.State{first}, nodes: map[string]*modelledNode{}}
		log := slog.New(slog.NewTextHandler(&c.output, &slog.HandlerOptions{Level: slog.LevelDebug}))
		for _, name := range nodeNames {
			config := wlm.Config{Switches: switches, Node: name, Owners: c, Log: log, Probe: probe.New(name, probe.HookFunc(c.atStep))}
			c.nodes[name] = &modelledNode{newThrottle(t, config, first), 0, map[string]wlm.SharedRequest{}, map[string]uint64{}}
		}

		for range 3 {
			g := c.createGroup()
			for range 8 {
				c.search(g)
				if rapid.IntRange(0, 2).Draw(rt, "a search ends") == 2 {
					c.end(rapid.SampledFrom(c.searches).Draw(rt, "which"))
				}
				c.compare()
			}
		}

		for _, s := range c.searches {
			c.end(s)
		}
		c.compare()
		for _, name := range nodeNames {
			require.Zero(rt, c.nodes[name].Entries(), "%s remembers a permit although all searches have ended", name)
		}
		require.NotContains(rt, c.output.String(), privateName, "a log or a step names a user or role")
	})
}

func dataNode(name string, left bool) cluster.Command {
	return &cluster.PutNode{Node: cluster.Node{Name: name, Roles: []cluster.Role{cluster.Data}, Left: left}}
}

func (c *laggingCluster) latest() *cluster.State { return c.states[len(c.states)-1] }

// seenBy returns the last state that a node's listener has seen.
func (c *laggingCluster) seenBy(node string) *cluster.State { return c.states[c.nodes[node].seen] }

func (c *laggingCluster) current() *modelledSearch { return c.searches[len(c.searches)-1] }

func (c *laggingCluster) commit(command cluster.Command) {
	next, err := cluster.Apply(c.latest(), command)
	require.NoError(c.t, err)
	c.states = append(c.states, next)
}

func (c *laggingCluster) createGroup() cluster.Group {
	by := rapid.SampledFrom([]cluster.Attribute{cluster.ByUsername, cluster.ByRole, ""}).Draw(c.t, "by")
	g := sharedGroup(by, rapid.Int64Range(0, 1).Draw(c.t, "node_limit"), rapid.Int64Range(1, 2).Draw(c.t, "shared_limit"))
	g.ID = fmt.Sprint("g", len(c.states))
	g.Name = g.ID
	if rapid.IntRange(0, 3).Draw(c.t, "monitored") == 3 {
		g.ResiliencyMode = cluster.Monitor
	}
	c.commit(&cluster.CreateGroup{Group: g})
	return g
}

// passTime may let a data node join or leave. Each listener then sees some of the states that it has not seen yet.
func (c *laggingCluster) passTime() {
	if rapid.Bool().Draw(c.t, "the owners change") {
		name := rapid.SampledFrom(dataNodeNames).Draw(c.t, "node")
		c.commit(dataNode(name, slices.Contains(c.latest().Owners(), name)))
	}
	for _, name := range nodeNames {
		n := c.nodes[name]
		for goal := len(c.states) - 1 - rapid.IntRange(0, 3).Draw(c.t, "lag of "+name); n.seen < goal; n.seen++ {
			prev, next := c.states[n.seen], c.states[n.seen+1]
			require.NoError(c.t, n.ClusterChanged(prev, next))
			// An owner frees the permits of a coordinator that leaves.
			maps.DeleteFunc(n.granted, func(_ string, r wlm.SharedRequest) bool {
				return slices.Contains(prev.Owners(), r.Node) && !slices.Contains(next.Owners(), r.Node)
			})
		}
	}
}

// atStep also lets time pass in the middle of a grant.
func (c *laggingCluster) atStep(e probe.Event) {
	fmt.Fprintf(&c.output, "%+v\n", e)
	if e.Step == probe.SharedGrant {
		c.passTime()
	}
}

// search sends a search of a group to a random node, and checks that node's decision.
func (c *laggingCluster) search(g cluster.Group) {
	c.passTime()
	name := fmt.Sprint(privateName, rapid.IntRange(0, 1).Draw(c.t, "user and role"))
	ctx, cancel := context.WithCancel(wlm.WithPrincipal(context.Background(), wlm.Principal{User: name, Roles: []string{name}}))
	defer cancel()
	s := &modelledSearch{node: rapid.SampledFrom(nodeNames).Draw(c.t, "coordinator"), bucket: g.ID, cancel: cancel}
	if g.Throttling.Dimension() != cluster.ByGroup {
		s.bucket += name
	}
	nodeLimit, _ := g.Throttling.Limits()
	fillsLocalBucket := func(other *modelledSearch) bool {
		return other.holdsLocal && other.node == s.node && other.bucket == s.bucket
	}
	s.holdsLocal = nodeLimit == 1 && !slices.ContainsFunc(c.searches, fillsLocalBucket)
	hasOwners := c.seenBy(s.node).HasOwners()
	c.searches = append(c.searches, s)

	n := c.nodes[s.node]
	err := n.Admit(ctx, c.latest(), g.ID, "search", nil, &s.permit)

	require.Equal(c.t, hasOwners && !s.holdsLocal, s.owner != "", "whether the search has asked an owner")
	require.Equal(c.t, s.holdsLocal || s.reply == wlm.SharedGranted, s.permit.Held(), "whether the search holds a permit")
	isUnlimited := nodeLimit == 0 && !hasOwners
	switch {
	case s.permit.Held(), isUnlimited:
		require.NoError(c.t, err)
		return
	case ctx.Err() != nil:
		require.Equal(c.t, context.Canceled, err)
		return
	}

	// The search is over the limit. It is counted only if the listener has registered its group.
	isCounted := c.seenBy(s.node).Group(g.ID) != nil
	if isCounted {
		n.overLimit[g.ID]++
	}
	if g.ResiliencyMode == cluster.Monitor {
		require.NoError(c.t, err, "a monitored group throttles nothing")
		return
	}
	rejection, isRejection := errors.AsType[*wlm.Rejection](err)
	require.True(c.t, isRejection, "a search got no permit, and the error %v; the owner's reply: %q", err, s.reply)
	require.Equal(c.t, s.reply, rejection.OwnerReply)
	require.Equal(c.t, isCounted, rejection.Counted)
	isUnchecked := s.reply == wlm.SharedSilent || s.reply == wlm.SharedNotOwner
	require.Equal(c.t, isUnchecked, strings.Contains(err.Error(), "could not check"), "the client is told: %v", err)
}

// Acquire implements [wlm.Owners]. Time passes on both ways, the client may give up, and the request may be lost.
func (c *laggingCluster) Acquire(ctx context.Context, owner string, r wlm.SharedRequest) (wlm.SharedAnswer, error) {
	s := c.current()
	require.Equal(c.t, wlm.OwnerOf(r.Bucket, c.seenBy(s.node).Owners()), owner, "the owner that %s asks", s.node)
	require.Equal(c.t, []bool{true}, c.nodes[s.node].InUse([]string{r.Permit}), "a requested permit is in use")
	s.owner, s.permitID = owner, r.Permit
	c.passTime()
	defer c.passTime()

	if rapid.IntRange(0, 7).Draw(c.t, "the client gives up") == 7 {
		s.cancel() // The owner's response may arrive all the same.
	}
	if rapid.IntRange(0, 3).Draw(c.t, "the owner is silent") == 3 {
		s.reply = wlm.SharedSilent
		return wlm.SharedAnswer{}, errors.Join(context.DeadlineExceeded, ctx.Err())
	}
	answer := c.grant(owner, r)
	switch {
	case answer.Granted:
		s.reply = wlm.SharedGranted
	case answer.NotOwner:
		s.reply = wlm.SharedNotOwner
	default:
		s.reply = wlm.SharedFull
	}
	return answer, nil
}

// grant delivers a request to a node, and checks its response.
func (c *laggingCluster) grant(owner string, r wlm.SharedRequest) wlm.SharedAnswer {
	n := c.nodes[owner]
	owns := func() bool { return wlm.OwnerOf(r.Bucket, c.seenBy(owner).Owners()) == owner }
	held := 0
	for _, other := range n.granted {
		if other.Bucket == r.Bucket {
			held++
		}
	}
	ownedBefore := owns()
	n.granted[r.Permit] = r // Record it first, because the coordinator may leave during the call.

	answer := n.Grant(r, time.Now())

	isOwner := ownedBefore && owns()
	require.Equal(c.t, wlm.SharedAnswer{Granted: isOwner && held < r.Limit, NotOwner: !isOwner}, answer, "response of %s", owner)
	if !answer.Granted {
		delete(n.granted, r.Permit)
	}
	return answer
}

// Release implements [wlm.Owners].
func (c *laggingCluster) Release(owner string, r wlm.SharedRequest) {
	for _, s := range c.searches {
		if s.permitID == r.Permit {
			s.releases++
		}
	}
	c.nodes[owner].Return(r)
}

// end releases the permit of a search. The search may have none, or may have ended before.
func (c *laggingCluster) end(s *modelledSearch) {
	s.permit.Release()
	s.holdsLocal = false
	if s.reply == wlm.SharedGranted {
		require.Equal(c.t, 1, s.releases, "the releases of a granted permit")
		delete(c.nodes[s.owner].granted, s.permitID)
	}
}

// compare checks each node's permits and counters against the model.
func (c *laggingCluster) compare() {
	for _, s := range c.searches {
		if s.owner != "" {
			require.Equal(c.t, s.permit.Held(), c.nodes[s.node].InUse([]string{s.permitID})[0], "whether a permit is in use")
		}
	}
	for _, name := range nodeNames {
		n := c.nodes[name]
		require.ElementsMatch(c.t, slices.Collect(maps.Values(n.granted)), n.Granted(), "the permits that %s has granted", name)
		all, err := n.Stats(nil)
		require.NoError(c.t, err)
		for _, g := range all {
			require.Equal(c.t, n.overLimit[g.ID], g.Throttled+*g.WouldThrottle, "the counters of group %s on %s", g.ID, name)
		}
	}
}
