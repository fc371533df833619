package world_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/report/progresstext"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/node"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// endingSoon interrupts a run after a simulated quarter of an hour, so that an endless one fails its test.
func endingSoon(t *testing.T) func(*world.Options) {
	return func(o *world.Options) {
		ctx, stop := context.WithCancel(t.Context())
		t.Cleanup(stop)
		o.Context = ctx
		o.Progress = func(r progresstext.Report) {
			if r.At > 15*time.Minute {
				stop()
			}
		}
	}
}

// Every fault of a generated test has a duration, and none begins while a node leaves or joins. This test has the
// other cases. Since each cluster keeps a majority, each run must pass.
func TestEachFaultMeetsEachChangeOfMembers(t *testing.T) {
	faults := []string{"delay: applier.published, node: all"}
	for _, fault := range []string{
		"crash: %s", "pause: %s", "link: [%s, rest], loss: 1", "fail: disk, node: %s", "delay: gossip, node: %s",
	} {
		faults = append(faults, fmt.Sprintf(fault, "m1"), fmt.Sprintf(fault, "m3"))
	}
	var files []string
	for _, detection := range []string{"fast", "opensearch"} {
		for _, change := range []string{"leave: m3", "leave: m3, id: away", "leave: m3, for: 2s", "join: m4"} {
			for _, fault := range faults {
				for _, at := range []string{"1900ms", "2001ms", "5s"} {
					files = append(files, fmt.Sprintf(
						"cluster: {nodes: 3, failure_detection: %s}\nsteps: [{at: 2s, %s}, {at: %s, %s}]", detection, change, at, fault))
				}
			}
		}
	}

	for _, text := range testenv.Sample(files) {
		t.Run("", func(t *testing.T) {
			t.Log(text)
			holds(t, run(t, text, endingSoon(t)))
		})
	}
}

func TestLeaveBesideAFaultPasses(t *testing.T) {
	const (
		fast       = "managers: 3, data: 2, coordinators: 1, failure_detection: fast"
		patient    = "failure_detection: opensearch"
		oneManager = "managers: 1, data: 2, coordinators: 1, " + patient
		noWarning  = "^$"
		stopped    = " had only part of its effect: the node stopped, and may still be in the cluster state: "
		noLeader   = "leave d2" + stopped + "no cluster manager was found"
		nameInUse  = "leave c1" + stopped + "another node is named c1, and the leader removes no name that is in use;"
	)
	for _, row := range testenv.Sample([]struct{ name, cluster, steps, warnings string }{
		{"paused leader", fast, "{at: 3s, pause: leader, for: 5s}, {at: 3100ms, leave: d2}", noWarning},
		{"an id that no step ends", fast, "{at: 3s, pause: leader, for: 5s}, {at: 3100ms, leave: d2, id: away}", noWarning},
		{"leader cut off", patient, "{at: 1s, link: [leader, rest], loss: 1, for: 1m}, {at: 5s, leave: d1}", noWarning},
		{"drawn partition", fast, "{at: 2s, leave: d1}, {at: 1s..3s, link: [leader, rest], loss: 1, for: 10s}", noWarning},
		{"node cut off", fast, "{at: 3s, link: [d2, rest], loss: 1, for: 60s}, {at: 10s, leave: d2}", noLeader},
		{"crash", "nodes: 3", "{at: 1s, leave: m2}, {at: 1100ms, crash: m2, for: 3s}", "^$|leave m2" + stopped},
		{"instant restart", "nodes: 3", "{at: 1s, leave: m2}, {at: 1001ms, crash: m2, for: 1ns}", "leave m2" + stopped},
		{"no quorum", oneManager, "{at: 1s, crash: m1, for: 1m}, {at: 5s, leave: d2}", noLeader},
		{"full disk", oneManager, "{at: 1s, fail: disk, node: m1, for: 10s}, {at: 2s, leave: d2}", "no space left on device"},
		{"endless pause", oneManager, "{at: 1s, leave: d1, id: away}, {at: 1s, pause: m1}", noWarning},
		{"two leaves and an endless pause", oneManager, "{at: 1s, leave: d1, for: 1s}, {at: 1s, leave: d2, id: away}, {at: 1s, pause: m1}", noWarning},
		{"replaced", oneManager, "{at: 1s, pause: c1, for: 80s}, {at: 40s, join: c1}, {at: 95s, leave: c1, for: 5s}", nameInUse},
		{"replaced meanwhile", oneManager, "{at: 1s, pause: c1, for: 80s}, {at: 2s, leave: c1, for: 5s}, {at: 40s, join: c1}", nameInUse},
	}) {
		t.Run(row.name, func(t *testing.T) {
			r := run(t, fmt.Sprintf("cluster: {%s}\nsteps: [%s]", row.cluster, row.steps), endingSoon(t))
			holds(t, r)
			require.Regexp(t, row.warnings, warningsOf(r))
		})
	}
}

// A paused leader's own attempt at its removal outlasts the 30 s to find a leader.
func TestPausedLeaderLeavesWhenItResumes(t *testing.T) {
	for _, row := range []struct{ name, cluster, pause string }{
		{"three managers", "nodes: 3", "pause: m1, for: 50s"},
		{"two managers", "nodes: 2", "pause: m1, for: 50s"},
		{"fast detection", "nodes: 3, failure_detection: fast", "pause: m1, for: 50s"},
		{"endless pause", "nodes: 3", "pause: m1"},
		{"all paused", "nodes: 3", "pause: all, for: 50s"},
	} {
		t.Run(row.name, func(t *testing.T) {
			const file = "seed: %d\ncluster: {%s}\nsteps: [{at: 6900ms, %s}, {at: 7s, leave: m1}]"
			r := run(t, fmt.Sprintf(file, testenv.Seed(t)%1000, row.cluster, row.pause), endingSoon(t))
			holds(t, r)
			require.Empty(t, warningsOf(r), "the removal is confirmed")
		})
	}
}

// In most runs, m2 stops without being removed, and m1 still leads when the partition ends. In the others, the removal
// succeeds, and m1 is a majority on its own.
func TestLeaveThatDestroysTheQuorumFails(t *testing.T) {
	const file = "seed: %d\ncluster: {managers: 2, data: 1}\n" +
		"steps: [{at: 2s, link: [m2, rest], loss: 1, for: 45s}, {at: 6s, leave: m2, allow_no_effect: true}]"
	for i := range uint64(3) {
		r := run(t, fmt.Sprintf(file, testenv.Seed(t)%1000+i))
		leave := r.StepRows[1].Results[0]
		want := map[string]check.Verdict{"done": check.Passed, "stopped; removal not confirmed": check.Failed}
		require.Equal(t, want[leave], settlesOf(r).Verdict, leave)
	}
}

// In each row, the leave's 30 s to find a leader run out just after the end of a fault.
func TestLeaveThatFailsAsItsFaultEndsPasses(t *testing.T) {
	const oneManager = "managers: 1, data: 2"
	for _, row := range []struct{ name, cluster, steps string }{
		{"paused follower", "nodes: 3", "{at: 2s, pause: m2, for: 34999ms}, {at: 7s, leave: m2}"},
		{"partition", oneManager + ", failure_detection: fast", "{at: 2s, link: [d2, rest], loss: 1, for: 34999ms}, {at: 7s, leave: d2}"},
		{"restarting manager", oneManager, "{at: 2s, crash: m1, for: 34900ms}, {at: 7s, leave: d2}"},
	} {
		t.Run(row.name, func(t *testing.T) {
			text := fmt.Sprintf("seed: %d\ncluster: {%s}\nsteps: [%s]", testenv.Seed(t)%1000, row.cluster, row.steps)
			holds(t, run(t, text, endingSoon(t)))
		})
	}
}

// A partition that no step has injected stands for a bug that keeps the node from finding the leader.
func TestOnlyARecentFaultOfItsOwnExcusesAFailedLeave(t *testing.T) {
	for _, row := range []struct {
		fault string
		want  check.Verdict
	}{
		{"pause: d1, for: 30s", check.Passed},
		{"pause: d1, for: 20s", check.Failed},
		{"pause: d2, for: 30s", check.Failed},
	} {
		r, err := drive(t, "cluster: {managers: 1, data: 2, failure_detection: fast}", func(c *world.Cluster) {
			cut, err := c.Network().Partition([]string{"m1", "d2"}, []string{"d1"})
			require.NoError(t, err)
			time.Sleep(20 * time.Second)
			_, err = c.Begin(row.fault)
			require.NoError(t, err)
			time.Sleep(5 * time.Second)
			_, err = c.Begin("leave: d1")
			require.NoError(t, err)
			time.Sleep(time.Minute)
			cut.Heal()
		})
		require.NoError(t, err)
		require.Equal(t, row.want, r.Verdict, row.fault)
		if row.want == check.Failed {
			require.Contains(t, messageOfCheck(r, string(scenario.Settles)), "has d1, d2, m1 in its state", row.fault)
		}
	}
}

// In each row, the crash interrupts a leave, and must keep the node down until 10s.
func TestOnlyTheCrashRestartsALeavingNode(t *testing.T) {
	const crash = "{at: 2001ms, crash: m3, for: 7999ms, disk: lost}"
	for _, row := range []struct{ name, leave, later string }{
		{"the leave ends first", "m3, for: 2s", crash},
		{"both end at once", "m3, for: 8s", crash},
		{"the crash ends first", "m3, for: 12s", crash},
		{"the leave has no end", "m3", crash},
		{"a step ends the leave", "m3, id: away", crash + ", {at: 5s, end: away}"},
		{"the leave ends during a later crash", "m3, for: 6s", "{at: 2001ms, crash: m3, for: 1s}, {at: 6s, crash: m3, for: 4s, disk: lost}"},
	} {
		t.Run(row.name, func(t *testing.T) {
			file := fmt.Sprintf("cluster: {nodes: 3}\nsteps: [{at: 2s, leave: %s, new_address: true}, %s]", row.leave, row.later)
			r, err := drive(t, file, func(c *world.Cluster) {
				m1, err := c.Node("m1")
				require.NoError(t, err)
				oldID := m1.State().Node("m3").ID

				time.Sleep(9 * time.Second)
				_, err = c.Node("m3")
				assert.ErrorContains(t, err, "down")

				time.Sleep(2 * time.Second)
				m3, err := c.Node("m3")
				require.NoError(t, err)
				require.NoError(t, m3.Ready(c.Context()))
				assert.NotEqual(t, oldID, m3.State().Node("m3").ID, "a new disk has a new ID")
				address, err := c.Address("m3")
				require.NoError(t, err)
				assert.Equal(t, "m3:9300", address)
			})
			require.NoError(t, err)
			holds(t, r)
		})
	}
}

func TestNodeThatCrashedWhileLeavingIsNotForgottenBesideANamesake(t *testing.T) {
	const file = `
cluster: {managers: 1, data: 2, coordinators: 1}
steps:
  - {at: 2s, leave: c1, for: %s}
  - {at: 2001ms, crash: c1, for: 6s}
  - {at: 5s, join: c1, expect: 200}
`
	for _, leaveFor := range []string{"2s", "10s"} {
		r := run(t, fmt.Sprintf(file, leaveFor))
		holds(t, r)
		require.Contains(t, fmt.Sprint(r.Notes), "the earlier one was down, and was not restarted", leaveFor)
	}

	// The name is free again when the first leave ends.
	holds(t, run(t, fmt.Sprintf(file, "10s")+`
  - {at: 9s, leave: c1}
  - {at: 30s, search: back, via: c1, expect: 200}
`))
}

// The leader is held just after the run has lifted all faults and holds, which stands for a leader that hangs.
func TestLeaveThatHangsFailsSettles(t *testing.T) {
	const file = "cluster: {managers: 1, data: 1, latency: 10ms, failure_detection: opensearch}"
	for _, end := range testenv.Sample([]string{"for: 2s", "id: away"}) {
		r, err := drive(t, file, func(c *world.Cluster) {
			leader, err := c.Node("m1")
			require.NoError(t, err)
			for _, step := range []string{"pause: d1", "leave: d1, " + end} {
				_, err := c.Begin(step)
				require.NoError(t, err)
			}
			time.AfterFunc(time.Minute+time.Millisecond, func() {
				assert.NoError(t, leader.Holds().Hold(probe.ClusterProposed, probe.Filter{}))
			})
		})
		require.NoError(t, err)
		require.Equal(t, check.Failed, r.Verdict, end)
		require.Contains(t, messageOfCheck(r, string(scenario.Settles)), "the leave of d1 did not end", end)
	}
}

// No correct node hangs in a leave once all faults are lifted, so a goroutine stands in for one. Like a leave, it is no
// request, and ends when it is cancelled. The partition is not lifted, and keeps the cluster from settling.
func TestLeaveThatHangsIsNoDeadlock(t *testing.T) {
	watchForDeadlocks := func(o *world.Options) {
		o.Plugin = func(context.Context, string) node.Plugin { return node.Plugin{} }
	}
	r, err := drive(t, "cluster: {managers: 1, data: 1}", func(c *world.Cluster) {
		_, err := c.Network().Partition([]string{"m1"}, []string{"d1"})
		require.NoError(t, err)
		c.Player().Clients.Go(func() { <-c.Context().Done() })
	}, watchForDeadlocks)
	require.NoError(t, err)
	require.Equal(t, check.Failed, r.Verdict)
	require.Contains(t, messageOfCheck(r, string(scenario.Settles)), "not settled after")
}

func TestFailedLeaveSaysThatItsNodeStopped(t *testing.T) {
	r := run(t, "{cluster: {managers: 1, data: 1}, steps: [{at: 1s, crash: m1, for: 40s}, {at: 5s, leave: d1}]}")
	require.Contains(t, warningsOf(r), "the node stopped, and may still be in the cluster state")
	require.Equal(t, []string{"stopped; removal not confirmed"}, r.StepRows[1].Results)
}

func TestLeaveBehindATestsHoldEnds(t *testing.T) {
	r, err := drive(t, "cluster: {managers: 1, data: 1}", func(c *world.Cluster) {
		require.NoError(t, c.Hold("m1", probe.ClusterProposed, probe.Filter{}))
		_, err := c.Begin("leave: d1, id: away")
		require.NoError(t, err)
	})
	require.NoError(t, err)
	holds(t, r)
}

func TestNewAddressAvoidsThePortForRemoteClusters(t *testing.T) {
	const file = "{cluster: {managers: 1, data: 1}, remotes: {far: {}}, steps: [{at: 0s, crash: d1, new_address: true, for: 1s}]}"
	r, err := drive(t, file, func(c *world.Cluster) {
		time.Sleep(10 * time.Second)
		status, body := ask(t, c, "d1", "GET", "/far:logs/_search", "")
		require.Equal(t, 200, status, body)
	})
	require.NoError(t, err)
	holds(t, r)
}

// A leaving node excuses only the lost connections that it is part of. So no leave may close any other connection.
func TestLeaveDuringSearchesIsNoViolation(t *testing.T) {
	testenv.Slow(t)
	for _, nodes := range [][]string{{"c1"}, {"c2"}, {"d1"}, {"leader"}, {"m1", "m2", "m3"}} {
		t.Run(fmt.Sprint(nodes), func(t *testing.T) {
			var steps string
			for _, name := range nodes {
				steps += "{at: 3s, leave: " + name + ", for: 3s}, "
			}
			holds(t, run(t, `generated: true
cluster: {managers: 3, data: 2, coordinators: 2, failure_detection: opensearch, indices: {logs: {shards: 2, replicas: 1}}}
groups: {g: {node_limit: 9}}
load: {l: {group: g, via: c1, rate: 10/s, for: 10s, takes: 300ms}}
steps: [`+steps+`]`))
		})
	}
}
