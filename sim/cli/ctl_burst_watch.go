package cli

import (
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

// statusBackoff is the wait after a failed request for a burst's coordinator. It is much shorter than an election.
const statusBackoff = 100 * time.Millisecond

// watchBurst names each pause or hold in the way of a burst, until stop is called. The burst keeps waiting,
// because holding its searches and then healing the cluster is a way to keep their permits in use.
func watchBurst(ctx context.Context, log io.Writer, client *console.Client, node string) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var watching sync.WaitGroup
	watching.Go(func() {
		path := pathOfBurst(ctx, client, node)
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
			for _, obstacle := range path.obstacles(status) {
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

// burstPath says which nodes the searches of a burst can wait for.
type burstPath struct {
	coordinator string          // "" if it is unknown
	removed     map[string]bool // These nodes had left the cluster, so they get no shard requests.
}

// pathOfBurst must be called when the burst is sent, because a pause of the leader soon brings another one.
func pathOfBurst(ctx context.Context, client *console.Client, node string) burstPath {
	path := burstPath{removed: map[string]bool{}}
	if node != scenario.Leader {
		path.coordinator = node
	}
	status, err := client.Do(ctx, "status", control.Request{})
	for err != nil && path.coordinator == "" {
		select {
		case <-time.After(statusBackoff):
		case <-ctx.Done():
			return path
		}
		status, err = client.Do(ctx, "status", control.Request{})
	}
	if err != nil { // The burst's own request reports a cluster that is gone.
		return path
	}
	if n := status.DefaultNode(); n != nil && path.coordinator == "" {
		path.coordinator = n.Name
	}
	for _, n := range status.Nodes {
		path.removed[n.Name] = n.Removed
	}
	return path
}

// obstacles describes the pauses and holds that the searches can meet.
func (p burstPath) obstacles(s *control.Status) (obstacles []string) {
	for _, n := range s.Nodes {
		coordinates := n.Name == p.coordinator
		hasShards := slices.Contains(n.Roles, cluster.Data) && !p.removed[n.Name]
		if n.State == control.Paused && (coordinates || hasShards) {
			obstacles = append(obstacles, n.Name+" is paused")
		}
		if n.Report == nil {
			continue
		}
		for _, step := range n.Holds {
			holdsSearches := coordinates && !isUpdateStep(step)
			if step == probe.DataNodeAnswer {
				holdsSearches = hasShards
			}
			if holdsSearches {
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
