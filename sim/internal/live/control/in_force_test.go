package control_test

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/goruntime/synctest"
	"github.com/wlmsim/wlmsim/sim/internal/live/control"
)

const limitOfG = `concurrency limit of group "g": `

// scripted is a watched cluster of three voters whose reports the test writes. At first m1 leads it.
type scripted struct {
	fixture
	mu      sync.Mutex
	reports map[string]control.Report
	lines   []string
}

var allNodes = []string{"m1", "m2", "m3"}

func withScripted(t *testing.T, test func(*testing.T, *scripted), setUp ...func(*control.Controller)) {
	synctest.Test(t, func(t *testing.T) {
		c := &scripted{reports: map[string]control.Report{}}
		var nodes []control.Node
		for _, name := range allNodes {
			c.reports[name] = control.Report{
				Ready: true, Leader: "m1", Published: 1, Mode: cluster.Enabled,
				Voters: map[string]bool{"m1": true, "m2": true, "m3": true},
			}
			call := func(context.Context, control.Call) (*control.Report, error) {
				c.mu.Lock()
				defer c.mu.Unlock()
				return new(c.reports[name]), nil
			}
			nodes = append(nodes, control.Node{Name: name, First: &control.Instance{
				Addresses: []string{name}, Call: call, Kill: func() {}, Close: func() error { return nil },
				Pause: func() (func(), error) { return func() {}, nil },
			}})
		}
		c.fixture = fixture{Controller: control.New(nodes, true), t: t}
		defer c.Close()
		for _, apply := range setUp {
			apply(c.Controller)
		}
		go c.Watch(t.Context(), func(line string) {
			c.mu.Lock()
			defer c.mu.Unlock()
			c.lines = append(c.lines, line)
		})()
		time.Sleep(100 * time.Millisecond) // between two polls
		test(t, c)
	})
}

// publish gives some nodes a new state version, which is a changed copy of the first one's.
func (c *scripted) publish(change func(*control.Report), nodes ...string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	r := c.reports[nodes[0]]
	r.Published++
	change(&r)
	for _, name := range nodes {
		c.reports[name] = r
	}
}

// logAfter waits, and returns the lines that were logged since its last call.
func (c *scripted) logAfter(d time.Duration) (lines []string) {
	time.Sleep(d)
	c.mu.Lock()
	defer c.mu.Unlock()
	lines, c.lines = c.lines, nil
	return lines
}

func (c *scripted) status() *control.Status { return c.Status(c.t.Context()) }

func inject(f *control.InjectedFailure) func(*control.Report) {
	return func(r *control.Report) { r.InjectedFailure = f }
}

const howToEnd = " To end it now, send DELETE /_wlmsim/throttle to any node."

func TestInjectedFailureIsShownUntilEveryNodeHasEndedIt(t *testing.T) {
	withScripted(t, func(t *testing.T, c *scripted) {
		require.Empty(t, c.status().Injected)
		const note = `An injected failure of kind "throttle" is in force: all searches get a 429 that the nodes do not count.` + howToEnd
		for _, id := range []string{"first", "second"} {
			c.publish(inject(&control.InjectedFailure{ID: id, Kind: "throttle", Share: 1}), allNodes...)
			require.Equal(t, note, c.do("heal", control.Request{}).Injected)
			require.Equal(t, []string{note}, c.logAfter(time.Second))

			c.publish(inject(nil), "m1", "m2")
			require.Equal(t, "An injected failure that has ended is still in the outdated cluster state of m3.", c.status().Injected)
			require.Equal(t, []string{`the injected failure of kind "throttle" has ended`}, c.logAfter(time.Second))
			c.publish(inject(nil), allNodes...)
			require.Empty(t, c.status().Injected)
		}
		require.Len(t, c.History().Changes, 4)
	})
}

func TestInjectedFailureRunsOutWhileItsNodesArePaused(t *testing.T) {
	withScripted(t, func(t *testing.T, c *scripted) {
		until := time.Now().Add(5 * time.Second).UnixMilli()
		f := &control.InjectedFailure{ID: "a", Kind: "slow", Next: 3, User: "alice", Share: 0.07, UntilMs: until}
		c.publish(inject(f), allNodes...)
		require.Equal(t, `An injected failure of kind "slow" is in force: 7% of the searches of user "alice" are slowed down. `+
			"It ends after it has affected 3 more searches, or in 5s."+howToEnd, c.status().Injected)

		c.do("pause", control.Request{Node: "all"})
		require.Contains(t, c.logAfter(6*time.Second), `the injected failure of kind "slow" has ended`)
		require.Empty(t, c.status().Injected)
	})
}

func TestInjectedFailureThatANodeKeepsIsLogged(t *testing.T) {
	withScripted(t, func(t *testing.T, c *scripted) {
		c.publish(inject(&control.InjectedFailure{ID: "a", Kind: "pool", Share: 1}), allNodes...)
		c.publish(inject(nil), "m1")
		require.Equal(t, []string{"An injected failure that has ended is still in the outdated cluster state of m2 and m3."},
			c.logAfter(time.Minute))
		c.publish(inject(nil), allNodes...)
		require.Equal(t, []string{"no node that is up still has the injected failure that has ended"}, c.logAfter(time.Second))
	})
}

func TestInjectedFailureDoesNotEndWithItsNodes(t *testing.T) {
	withScripted(t, func(t *testing.T, c *scripted) {
		c.publish(inject(&control.InjectedFailure{ID: "a", Kind: "pool", Share: 1}), allNodes...)
		require.Len(t, c.logAfter(time.Second), 1)
		c.do("kill", control.Request{Node: "all"})
		require.NotContains(t, c.logAfter(time.Second), `the injected failure of kind "pool" has ended`)
	})
}

func setGroups(groups ...control.Group) func(*control.Report) {
	return func(r *control.Report) { r.Groups = groups }
}

func limited(id string, limit int) control.Group {
	return control.Group{ID: id, Name: "g", By: cluster.ByGroup, NodeLimit: limit, Rules: 1}
}

func (c *scripted) groupLines() (lines []string) {
	for _, g := range c.status().Groups {
		lines = append(lines, g.String())
	}
	return lines
}

func TestGroupsSayWhatEachNodeHasInForce(t *testing.T) {
	two := limited("a", 2)
	byUser, monitored, throttlingMonitor := two, two, two
	byUser.By = "username"
	monitored.Monitor, monitored.NotEnforced = true, "it has resiliency_mode monitor"
	throttlingMonitor.Monitor = true // under a profile in which that mode throttles too
	disable := func(r *control.Report) { r.Mode = cluster.Disabled }
	const off = "not enforced, since wlm.workload_group.mode is disabled"

	for _, row := range []struct {
		name   string
		before control.Group
		change func(*control.Report)
		on     []string
		want   []string
	}{
		{"equal limits", two, setGroups(limited("a", 5)), allNodes, []string{limitOfG + "5 per node"}},
		{"an unrelated change", two, func(*control.Report) {}, []string{"m2"}, []string{limitOfG + "2 per node"}},
		{"outdated limit", byUser, setGroups(limited("a", 5)), []string{"m1", "m3"},
			[]string{limitOfG + "5 per node; m2 still has 2 per node, by username"}},
		{"removed limit", two, setGroups(limited("a", 0)), []string{"m3"},
			[]string{limitOfG + "no limit; m1 and m2 still have 2 per node"}},
		{"deleted", two, setGroups(), []string{"m1", "m2"}, []string{`group "g" was deleted; m3 still has it, with 2 per node`}},
		{"deleted everywhere", two, setGroups(), allNodes, nil},
		{"created again", two, setGroups(limited("b", 3)), []string{"m1", "m2"},
			[]string{limitOfG + "3 per node; the group is not yet in the cluster state of m3", `group "g" was deleted; m3 still has it, with 2 per node`}},
		{"disabled", two, disable, allNodes, []string{limitOfG + "2 per node; " + off}},
		{"disabled without a limit", limited("a", 0), disable, allNodes, []string{limitOfG + "no limit"}},
		{"disabled on some nodes", two, disable, []string{"m1", "m2"},
			[]string{limitOfG + "2 per node; " + off + "; m3 still enforces 2 per node"}},
		{"monitor", two, setGroups(monitored), allNodes, []string{limitOfG + "2 per node, resiliency_mode monitor; not enforced"}},
		{"monitor that throttles", two, setGroups(throttlingMonitor), allNodes,
			[]string{limitOfG + "2 per node, resiliency_mode monitor"}},
		{"outdated monitor", monitored, setGroups(two), []string{"m1", "m2"},
			[]string{limitOfG + "2 per node; m3 still has 2 per node, resiliency_mode monitor (not enforced)"}},
	} {
		t.Run(row.name, func(t *testing.T) {
			withScripted(t, func(t *testing.T, c *scripted) {
				c.publish(setGroups(row.before), allNodes...)
				c.publish(row.change, row.on...)
				require.Equal(t, row.want, c.groupLines())
			})
		})
	}
}

func TestDeletedGroupThatANodeStillHasIsNotCalledUnknown(t *testing.T) {
	withScripted(t, func(t *testing.T, c *scripted) {
		c.publish(setGroups(limited("id1", 2)), "m1", "m2", "m3")
		name := c.status().Groups[0].Name
		c.publish(setGroups(), "m1", "m2")
		_, err := c.status().Group(name)
		require.ErrorContains(t, err, "was deleted")

		c.publish(setGroups(), "m3")
		_, err = c.status().Group(name)
		require.ErrorContains(t, err, "no running node has a group")
	})
}

func TestLogNamesOnlyNodesThatStayOutdated(t *testing.T) {
	withScripted(t, func(t *testing.T, c *scripted) {
		c.publish(setGroups(limited("a", 2)), "m1")
		require.Equal(t, []string{limitOfG + "2 per node"}, c.logAfter(time.Second))
		c.publish(setGroups(limited("a", 2)), allNodes...)
		require.Empty(t, c.logAfter(time.Minute))

		c.publish(setGroups(limited("a", 5)), "m1", "m3")
		require.Equal(t, []string{limitOfG + "5 per node", limitOfG + "5 per node; m2 still has 2 per node"}, c.logAfter(time.Minute))
		c.publish(setGroups(limited("a", 5)), allNodes...)
		require.Equal(t, []string{`all running nodes now have the same settings for group "g"`}, c.logAfter(time.Minute))

		c.publish(setGroups(), "m1", "m2")
		require.Equal(t, []string{`group "g" was deleted`, `group "g" was deleted; m3 still has it, with 5 per node`}, c.logAfter(time.Minute))

		// The outdated node does not become right by being the only one.
		c.do("kill", control.Request{Node: "m1"})
		c.do("kill", control.Request{Node: "m2"})
		require.NotContains(t, fmt.Sprint(c.logAfter(time.Minute)), `group "g"`)
	})
}

// follow sets the leader that some nodes report.
func (c *scripted) follow(leader string, nodes ...string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, name := range nodes {
		r := c.reports[name]
		r.Leader = leader
		c.reports[name] = r
	}
}

func TestPausedLeaderWithoutAQuorumIsNoLeader(t *testing.T) {
	const noQuorum = "m1 and m2 are paused, so the cluster has no leader. An election needs 2 of the voters (m1, m2, m3)."
	for name, leaderOfM3 := range map[string]string{"m3 has given it up": "", "m3 still waits for it": "m1"} {
		t.Run(name, func(t *testing.T) {
			withScripted(t, func(t *testing.T, c *scripted) {
				require.Equal(t, "m1", c.do("pause", control.Request{Node: "leader"}).Leader, "its followers still have it")
				c.do("pause", control.Request{Node: "m2"})
				c.follow(leaderOfM3, "m3")
				s := c.status()
				require.Empty(t, s.Leader)
				require.Equal(t, noQuorum, s.Quorum)
				require.False(t, s.Node("m3").CutOff)
				require.Contains(t, c.logAfter(time.Second), noQuorum)

				require.Equal(t, "m1", s.DefaultNode().Name)
				require.Equal(t, control.Killed, c.do("kill", control.Request{Node: "leader"}).Node("m1").State)
			})
		})
	}
}

func TestPausedLeaderIsNoLeaderDuringTheElectionOfItsSuccessor(t *testing.T) {
	withScripted(t, func(t *testing.T, c *scripted) {
		c.do("pause", control.Request{Node: "m1"})
		c.follow("", "m2", "m3")
		s := c.status()
		require.Equal(t, "m1 is paused. The other two still have a quorum. An election is under way.", s.Quorum)
		require.Equal(t, []string{"", "m1"}, []string{s.Leader, s.ResolveLeader()})

		c.publish(func(r *control.Report) { r.Leader, r.Term = "m2", 2 }, "m2", "m3")
		s = c.status()
		require.Equal(t, []string{"m2", "m2"}, []string{s.Leader, s.ResolveLeader()})
	})
}
