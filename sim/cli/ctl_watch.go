package cli

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/cli/internal/controlapi"
	"github.com/wlmsim/wlmsim/sim/internal/live/control"
)

const (
	// ctlPatience is how long a command runs before ctl looks for faults that may be delaying it, and the interval
	// between further looks. A burst with the default flags ends sooner.
	ctlPatience = 2 * time.Second
	// longestSilence is the time after which ctl says that it is still waiting, even if it has found no fault to
	// blame. It leaves time for a status request that is slow because a node does not respond.
	longestSilence = 3 * ctlPatience
)

// An obstacleFinder lists the obstacles in a cluster's status: the conditions that a command may be waiting for,
// such as a paused node. The text of a fault also suggests the command that ends it.
type obstacleFinder func(*control.Status, control.Target) []string

// watchCommand polls the cluster's status until stop is called, and prints what a slow command may be waiting for.
// Each obstacle is printed once. prepare returns the function that finds the obstacles. It is called at once, in
// the background, and may send requests.
func watchCommand(
	ctx context.Context, log io.Writer, client *controlapi.Client, prepare func(context.Context) obstacleFinder,
) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	found := make(chan []string)
	var watching sync.WaitGroup
	watching.Go(func() { pollObstacles(ctx, client, prepare(ctx), found) })

	watching.Go(func() {
		named := map[string]bool{}
		unexplained := "the control API does not respond: wlmsim up may be suspended, or still be starting; see its log"
		silence := time.After(longestSilence)
		for {
			var obstacles []string
			select {
			case obstacles = <-found:
				unexplained = fmt.Sprintf("the command is still running; ctl waits at most %v", client.HTTP.Timeout)
			case <-silence:
				if len(named) == 0 {
					obstacles = []string{unexplained}
				}
			case <-ctx.Done():
				return
			}

			for _, obstacle := range obstacles {
				if !named[obstacle] {
					named[obstacle] = true
					fmt.Fprintln(log, "still waiting:", harmless(obstacle))
				}
			}
		}
	})

	return func() {
		cancel()
		watching.Wait()
	}
}

// pollObstacles requests the cluster's status every [ctlPatience] until ctx ends, and sends the obstacles in each
// status to found. It sends an empty list too, which shows that the control API still responds.
func pollObstacles(ctx context.Context, client *controlapi.Client, find obstacleFinder, found chan<- []string) {
	for {
		select {
		case <-time.After(ctlPatience):
		case <-ctx.Done():
			return
		}
		status, err := client.Do(ctx, "status", control.Request{})
		if err != nil { // If the cluster is gone, the command's own request reports that.
			continue
		}
		select {
		case found <- find(status, client.Target):
		case <-ctx.Done():
			return
		}
	}
}

// watchVerb is [watchCommand] for any command but burst.
func watchVerb(ctx context.Context, log io.Writer, client *controlapi.Client, verb string) (stop func()) {
	find := func(*control.Status, control.Target) []string { return nil }
	if verb == "limit" || verb == "start" || verb == "stop" {
		find = updateObstacles
	}
	return watchCommand(ctx, log, client, func(context.Context) obstacleFinder { return find })
}

// updateObstacles describes what can delay an update of the cluster state. The leader waits for every
// member that it has not removed.
func updateObstacles(s *control.Status, target control.Target) (obstacles []string) {
	obstacles = s.DescribeDisks()
	if s.Leader == "" && s.Quorum != "" {
		obstacles = append(obstacles, s.Quorum)
	}
	isGone := func(name string) bool {
		n := s.Node(name)
		return n != nil && (n.Removed || n.Report == nil)
	}
	for _, n := range s.Nodes {
		if n.Removed {
			continue
		}
		if n.State == control.Paused {
			obstacles = append(obstacles, pausedText(n.Name, target, s.NoticeOfPause(n.Name), publicationText(s)))
		}
		if peers := slices.DeleteFunc(slices.Clone(n.PartitionedFrom), isGone); n.Name == s.Leader && len(peers) > 0 {
			obstacles = append(obstacles, partitionedText(n.Name, peers, target, s.NoticeOfPartition(n.Name), publicationText(s)))
		}
		if n.Report == nil {
			continue
		}
		for _, step := range n.Holds {
			if isUpdateStep(step) {
				obstacles = append(obstacles, heldText(n.Name, step, target))
			}
		}
	}
	return obstacles
}

// publicationText says how long an update waits for a silent member. It returns "" unless a leader can publish one.
func publicationText(s *control.Status) string {
	leader := s.Node(s.Leader)
	if leader == nil || leader.Report == nil || leader.IsIsolated() || leader.PublishTimeoutMs == 0 {
		return ""
	}
	timeout := time.Duration(leader.PublishTimeoutMs) * time.Millisecond
	return fmt.Sprintf("the leader %s waits up to %g s for silent nodes in each update", leader.Name, timeout.Seconds())
}

// isUpdateStep reports whether a named step (a point at which a node can be held) is part of an update of the
// cluster state, as opposed to the execution of a search.
func isUpdateStep(step probe.Step) bool {
	return strings.HasPrefix(string(step), "applier.") ||
		slices.Contains([]probe.Step{probe.ClusterProposed, probe.MapWriteBegin, probe.MapWriteEnd}, step)
}

// pausedText describes a pause as an obstacle. The clauses, which may be empty, say how long it is one.
func pausedText(node string, target control.Target, clauses ...string) string {
	return joinClauses(node+" is paused", joinClauses(clauses...), target.Command("heal")+" resumes it")
}

func heldText(node string, step probe.Step, target control.Target) string {
	return fmt.Sprintf("%s is held at %s by an injected fault; %s resumes it", node, step, target.Command("heal"))
}

// partitionedText is like [pausedText], for a partition.
func partitionedText(node string, peers []string, target control.Target, clauses ...string) string {
	partition := node + " is partitioned from " + strings.Join(peers, ", ")
	return joinClauses(partition, joinClauses(clauses...), target.Command("heal")+" ends that")
}

// joinClauses joins the clauses that are not empty with semicolons.
func joinClauses(clauses ...string) string {
	return strings.Join(slices.DeleteFunc(clauses, func(clause string) bool { return clause == "" }), "; ")
}
