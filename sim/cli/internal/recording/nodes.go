package recording

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/internal/live"
	"github.com/wlmsim/wlmsim/sim/node"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

const (
	maxManagers = 9 // the most cluster managers that a scenario can have
	// replayLatency is the one-way latency of a replay's network, which models the loopback interface. It errs on
	// the short side: if a live search ended before the next search began, it must do so in the replay too.
	replayLatency = time.Duration(scenario.LoopbackLatency)
)

// nodesOf describes the nodes that o starts.
func nodesOf(o live.Options) (scenario.Cluster, error) {
	c := scenario.Cluster{
		FailureDetection: string(cmp.Or(o.Node.FailureDetection, node.DetectOpenSearch)),
		Processors:       o.Node.Processors,
		Workers:          o.Node.Workers,
		Queue:            o.Node.Queue,
		Latency:          &scenario.Range{Min: scenario.Duration(replayLatency), Max: scenario.Duration(replayLatency)},
	}

	// Places, if set, lists each node with its roles, and overrides the numbers of nodes.
	if o.Places == nil {
		c.Nodes, c.Coordinators = o.Nodes, o.Coordinators
	}
	for _, p := range o.Places {
		manager, data := slices.Contains(p.Roles, cluster.Manager), slices.Contains(p.Roles, cluster.Data)
		switch {
		case manager && data:
			c.Nodes++
		case manager:
			c.Managers++
		case data:
			c.Data++
		default:
			c.Coordinators++
		}
	}

	switch {
	case c.Nodes > maxManagers:
		return c, fmt.Errorf("a scenario has at most %d cluster managers, not %d: lower --nodes", maxManagers, c.Nodes)
	case c.Nodes > 0 && c.Managers+c.Data > 0:
		return c, errors.New("a scenario cannot mix nodes that have both roles with dedicated ones: use another --data-dir")
	}
	return c, nil
}
