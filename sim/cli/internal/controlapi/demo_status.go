package controlapi

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/sim/internal/live/control"
)

// maxNamedGroups is how many of the user's groups an error names.
const maxNamedGroups = 5

var (
	errInjected  = errors.New("the demonstration needs a cluster without an injected failure: send DELETE /_wlmsim/throttle first")
	errUnsettled = errors.New("there is no leader, or the nodes have different state versions: heal the cluster first")
)

// obstacle returns why a demonstration cannot start, or nil. It ignores the hold and the groups of the previous one.
func (d *demo) obstacle(s *control.Status, asFirstLimit bool) error {
	isUsers := func(f *control.Fault) bool { return f.ID != d.changes.holdID }
	// The nodes also report holds that were requested from them directly, but not whose those are.
	isHeld := func(n control.NodeStatus) bool { return d.changes.holdID == "" && n.Report != nil && len(n.Holds) > 0 }
	limited := limitedGroups(s)
	switch {
	case !s.AllowFaults:
		return control.ErrFaultsDisabled
	case asFirstLimit && limited != nil:
		return fmt.Errorf("only a cluster's first limit is late, and this cluster has a limit for %s. "+
			"To see a late limit, first set each limit to 0, or start a cluster without limits: wlmsim up --allow-faults, with no --data-dir or --scenario",
			english.List(limited, maxNamedGroups))
	case slices.ContainsFunc(s.Faults, isUsers) || slices.ContainsFunc(s.Nodes, isHeld):
		// The demonstration's update would run into the fault, and could leave the user's held node in a lag.
		return errors.New("the demonstration needs a cluster without faults: heal yours first")
	case s.Injected != "":
		// The burst would get the injected errors, and could use them up.
		return errInjected
	}
	for _, name := range []string{demoGroup, earlierGroup} {
		if g, unknown := s.Group(name); unknown == nil && !g.Demo {
			return fmt.Errorf("the demonstration needs the name %q for a group of its own: delete that group first", name)
		}
	}
	return nil
}

// limitedGroups returns a phrase such as `group "g"` for each of the user's groups that has a limit.
func limitedGroups(s *control.Status) (groups []string) {
	for _, g := range s.Newest().Groups {
		if g.NodeLimit+g.SharedLimit > 0 && !g.Demo {
			groups = append(groups, "group "+strconv.Quote(g.Name))
		}
	}
	return groups
}

// isSettled reports whether there is a leader, and every node that is up has applied the newest state in full.
func isSettled(s *control.Status) bool {
	newest := s.Newest().Published
	lags := func(n control.NodeStatus) bool { return n.Report != nil && n.Notified < newest }
	return s.Leader != "" && !slices.ContainsFunc(s.Nodes, lags)
}

// nodeToHold returns the first running node other than the leader, or else the leader. An update never times out
// while the leader is held.
func nodeToHold(s *control.Status) string {
	for _, n := range s.Nodes {
		if n.State == control.Running && n.Name != s.Leader {
			return n.Name
		}
	}
	return s.Leader
}

// demoGroupOn returns the group that a demonstration searches, as a node has published it. It returns nil if that
// node is down or lacks the group.
func demoGroupOn(s *control.Status, node string) *control.Group {
	if n := s.Node(node); n != nil && n.Report != nil {
		for _, g := range n.Groups {
			if g.Name == demoGroup && g.Demo {
				return &g
			}
		}
	}
	return nil
}

// awaitStatus polls until the status fulfils a condition, for at most [demoPatience]. It returns the last status, and
// whether that status fulfils the condition.
func awaitStatus(ctx context.Context, c *control.Controller, condition func(*control.Status) bool) (*control.Status, bool) {
	deadline := time.Now().Add(demoPatience)
	for {
		status := c.Status(ctx)
		fulfilled := condition(status)
		if fulfilled || ctx.Err() != nil || time.Now().After(deadline) {
			return status, fulfilled
		}
		time.Sleep(demoPoll)
	}
}
