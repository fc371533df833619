package live_test

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/internal/live"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// leaderLosing is a member that loses its leader during the first attempts at each command.
type leaderLosing struct {
	live.Member
	losses    int
	committed bool  // whether those attempts take effect
	then      error // if set, the response to the later attempts
	attempts  map[cluster.Command]int
}

func (m leaderLosing) Propose(ctx context.Context, c cluster.Command) error {
	if m.attempts[c]++; m.attempts[c] > m.losses {
		if m.then != nil {
			return m.then
		}
		return m.Member.Propose(ctx, c)
	}
	if m.committed {
		_ = m.Member.Propose(ctx, c) // the response is lost
	}
	return cluster.Errorf(cluster.OutcomeUnknown, "outcome unknown: leadership lost")
}

func TestPopulateOutlastsALostLeader(t *testing.T) {
	f, err := scenario.Parse("file.yaml", []byte("groups: {g: {node_limit: 1}}\nrules: {r: {group: g, indices: [logs]}}"))
	require.NoError(t, err)
	aliasExists := cluster.Errorf(cluster.IllegalArgument, "an alias of that name already exists")
	for _, row := range []struct {
		name    string
		member  leaderLosing
		wantErr string
	}{
		{"before the commit", leaderLosing{losses: 2}, ""},
		{"after the commit", leaderLosing{losses: 2, committed: true}, ""},
		{"and then invalid", leaderLosing{losses: 1, then: aliasExists}, "index logs: " + aliasExists.Reason},
		{"every time", leaderLosing{losses: 1000}, "index logs: outcome unknown"},
	} {
		t.Run(row.name, func(t *testing.T) {
			c, err := live.Up(within(t), live.Options{Nodes: 1, HTTP: "127.0.0.1:0", Node: options(t)})
			require.NoError(t, err)
			defer c.Close()
			node := c.Members[0].(interface{ State() *cluster.State })
			row.member.Member, row.member.attempts = c.Members[0], map[cluster.Command]int{}
			c.Members[0] = row.member
			groups, err := c.Populate(within(t), f.Filled())
			if row.wantErr != "" {
				require.ErrorContains(t, err, row.wantErr)
				return
			}
			require.NoError(t, err)
			require.NotNil(t, node.State().Index("logs"))
			require.Equal(t, node.State().GroupNamed("g").ID, groups["g"])
			require.Len(t, node.State().Rules(), 1)
		})
	}
}

// A cluster may have been stopped after Populate has created a rule, and before it has recorded its end.
func TestPopulateAcceptsAnExistingRuleAfterARestart(t *testing.T) {
	f, err := scenario.Parse("file.yaml", []byte("groups: {g: {node_limit: 1}}\nrules: {r: {group: g, indices: [logs]}}"))
	require.NoError(t, err)
	c, err := live.Up(within(t), live.Options{Nodes: 1, HTTP: "127.0.0.1:0", Node: options(t)})
	require.NoError(t, err)
	defer c.Close()
	first, err := c.Populate(within(t), f.Filled())
	require.NoError(t, err)

	c.Restarted = true
	again, err := c.Populate(within(t), f.Filled())
	require.NoError(t, err)
	require.Equal(t, first, again)
	require.Len(t, c.Members[0].(interface{ State() *cluster.State }).State().Rules(), 1)
}

// stopping is a member that fails to create one group.
type stopping struct {
	live.Member
	group string
}

func (m stopping) Propose(ctx context.Context, c cluster.Command) error {
	if create, ok := c.(*cluster.CreateGroup); ok && create.Group.Name == m.group {
		return context.Canceled
	}
	return m.Member.Propose(ctx, c)
}

// These limits add up to 1, and rounding makes that more under one order of IDs in six.
func TestPopulateSharesOutAWholeResourceDespiteAnInterruption(t *testing.T) {
	testenv.Slow(t)
	f, err := scenario.Parse("file.yaml", []byte(`
groups:
  batch: {resource_limits: {cpu: 0.1}}
  api: {resource_limits: {cpu: 0.4}}
  reports: {resource_limits: {cpu: 0.3}}
  adhoc: {resource_limits: {cpu: 0.2}}`))
	require.NoError(t, err)
	f = f.Filled()
	f.Cluster.Indices = nil
	c, err := live.Up(within(t), live.Options{Nodes: 1, HTTP: "127.0.0.1:0", Node: options(t)})
	require.NoError(t, err)
	defer c.Close()
	member := c.Members[0]

	for range 8 { // The names of the last round need their IDs reordered.
		c.Members[0], c.Restarted = stopping{member, f.Groups[2].Name}, false
		_, err := c.Populate(within(t), f)
		require.ErrorIs(t, err, context.Canceled)

		c.Members[0], c.Restarted = member, true
		groups, err := c.Populate(within(t), f)
		require.NoError(t, err)
		require.Len(t, groups, 4)

		for i := range f.Groups {
			require.NoError(t, member.Propose(within(t), &cluster.DeleteGroup{Name: f.Groups[i].Name}))
			f.Groups[i].Name += "x" // Other names get other IDs.
		}
	}
}
