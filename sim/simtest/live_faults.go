package simtest

import (
	"context"
	"errors"
	"time"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/internal/live/control"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

type (
	// LiveStatus is what wlmsim ctl status shows: the Leader, the Nodes and the Faults in force.
	LiveStatus = control.Status
	// LiveNode is the status of one node: its Name, URL and State. For a running node, it also has the node's
	// Groups, the Buckets in use, and two versions of the cluster state. Published is the latest version that the
	// node has published. Notified is the latest that its listeners have been told of.
	LiveNode = control.NodeStatus
)

// Status returns the current state of the cluster.
func (c *LiveCluster) Status() *LiveStatus { return c.control.Status(context.Background()) }

// Stop makes a node leave the cluster and shut down, like the scenario step "leave". In all fault methods of
// LiveCluster, node is a name, "leader", "owner of GROUP" or "all". The test fails if the fault cannot be
// injected. But Stop and Start only log a message if they cannot finish because of the node's state, as when Stop
// finds the node killed or Start finds it paused.
func (c *LiveCluster) Stop(node string) {
	c.t.Helper()
	c.command("stop", control.Request{Node: node})
}

// Kill ends a node at once, like the scenario step "crash".
func (c *LiveCluster) Kill(node string) {
	c.t.Helper()
	c.command("kill", control.Request{Node: node})
}

// Start restarts a node with its data and its URL. It waits up to 30 seconds for the node to catch up, unless it
// cannot reach a majority of the voting nodes, because of a partition or because they are down. A node that is not
// ready by then does not fail the test: check its State in [LiveCluster.Status].
func (c *LiveCluster) Start(node string) {
	c.t.Helper()
	c.command("start", control.Request{Node: node})
}

// Pause suspends a node, like the scenario step "pause". It returns an ID for [LiveCluster.Heal].
func (c *LiveCluster) Pause(node string) string {
	c.t.Helper()
	return c.command("pause", control.Request{Node: node})
}

// Partition blocks all traffic between the sides, each of which is a list of nodes. If only one side is given, it
// is separated from the rest of the cluster. Clients still reach every node. It returns an ID for
// [LiveCluster.Heal].
func (c *LiveCluster) Partition(sides ...[]string) string {
	c.t.Helper()
	return c.command("partition", control.Request{Sides: sides})
}

// Slow is like [LiveCluster.Partition], but delays the traffic in each direction.
func (c *LiveCluster) Slow(latency time.Duration, sides ...[]string) string {
	c.t.Helper()
	d := scenario.Duration(latency)
	return c.command("slow", control.Request{Sides: sides, Latency: scenario.Range{Min: d, Max: d}})
}

// Hold makes a node's goroutines wait at a step, which is a named point in the node's code. It returns an ID for
// [LiveCluster.Heal].
func (c *LiveCluster) Hold(node string, step probe.Step) string {
	c.t.Helper()
	return c.command("hold", control.Request{Node: node, Step: step})
}

// Heal ends the partitions, slow links, pauses and holds with the given IDs. Without IDs, it ends all of them. It
// restarts no node. It does nothing once the cluster is gone.
func (c *LiveCluster) Heal(ids ...string) {
	c.t.Helper()
	if c.closed.Load() {
		return
	}
	if len(ids) == 0 {
		c.command("heal", control.Request{})
	}
	for _, id := range ids {
		c.command("heal", control.Request{ID: id})
	}
}

// End is [LiveCluster.Heal] for one ID, so that a test can share its code with a [Cluster]. It ignores "",
// the ID of a fault that could not begin.
func (c *LiveCluster) End(id string) {
	c.t.Helper()
	if id != "" {
		c.Heal(id)
	}
}

func (c *LiveCluster) command(name string, r control.Request) (id string) {
	c.t.Helper()
	status, err := c.control.Do(context.Background(), name, r)
	if errors.As(err, new(control.IncompleteError)) {
		logf(c.t, "%s: %v", name, err)
		return ""
	} else if err != nil {
		stop(c.t, "%s: %v", name, err)
		return ""
	}
	return status.ID
}

// runningURL returns the URL of the leader, or else of a running node if there is one.
func (c *LiveCluster) runningURL() string {
	status := c.Status()
	url := c.URLs[0]
	for _, n := range status.Nodes {
		if n.Name == status.ResolveLeader() {
			return n.URL
		} else if n.State == control.Running {
			url = n.URL
		}
	}
	return url
}
