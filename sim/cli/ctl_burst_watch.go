package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/cli/internal/console"
	"github.com/wlmsim/wlmsim/sim/internal/control"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// burstPatience is how long a burst runs before ctl looks for obstacles. A default burst takes less.
const burstPatience = 2 * time.Second

// watchBurst names each pause or hold in the way of a burst, until stop is called. The burst keeps waiting,
// because holding its searches and then healing the cluster is a way to keep their permits in use.
func watchBurst(ctx context.Context, log io.Writer, client *console.Client, node string) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var watching sync.WaitGroup
	watching.Go(func() {
		named := map[string]bool{}
		for {
			select {
			case <-time.After(burstPatience):
			case <-ctx.Done():
				return
			}
			status, err := client.Do(ctx, "status", control.Request{})
			if err != nil { // The burst's own request reports a cluster that is gone.
				continue
			}
			for _, obstacle := range burstObstacles(status, node) {
				if !named[obstacle] {
					named[obstacle] = true
					fmt.Fprintf(log, "still waiting: %s; wlmsim ctl heal resumes it\n", harmless(obstacle))
				}
			}
		}
	})
	return func() {
		cancel()
		watching.Wait()
	}
}

// burstObstacles describes the pauses and holds that the searches sent to a node can meet.
func burstObstacles(s *control.Status, node string) (obstacles []string) {
	// The server has chosen the leader of that moment, which may be any node by now.
	anyNode := cmp.Or(node, scenario.Leader) == scenario.Leader
	for _, n := range s.Nodes {
		coordinates := anyNode || n.Name == node
		hasShards := slices.Contains(n.Roles, cluster.Data)
		if n.State == control.Paused && (coordinates || hasShards) {
			obstacles = append(obstacles, n.Name+" is paused")
		}
		if n.Report == nil {
			continue
		}
		for _, step := range n.Holds {
			if step == probe.DataNodeAnswer || (coordinates && !isUpdateStep(step)) {
				obstacles = append(obstacles, n.Name+" is held at "+string(step))
			}
		}
	}
	return obstacles
}

// isUpdateStep reports whether only updates of the cluster state pass a step, and no searches.
func isUpdateStep(step probe.Step) bool {
	return strings.HasPrefix(string(step), "applier.") ||
		slices.Contains([]probe.Step{probe.ClusterProposed, probe.MapWriteBegin, probe.MapWriteEnd}, step)
}
