package cli

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/pflag"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/safetext"
	"github.com/wlmsim/wlmsim/sim/internal/live"
	"github.com/wlmsim/wlmsim/wlm"
)

// resumeStored decides which nodes to start when --data-dir already holds a cluster. By default, all
// stored nodes start. If --scenario has already put its nodes in o.Places, they must match the stored
// nodes. A stored cluster keeps its settings, so --setting gets a note.
func resumeStored(notes io.Writer, given *pflag.FlagSet, o *live.Options) error {
	stored, err := live.StoredPlaces(o.DataDir)
	if err != nil || len(stored) == 0 {
		return err
	}
	if given.Changed("setting") {
		safetext.Printf(notes, "note: --setting is ignored, because the cluster in %s keeps its stored settings; to change one, use PUT _cluster/settings",
			o.DataDir)
	}

	switch {
	case o.Places != nil:
		if describePlaces(stored) != describePlaces(o.Places) {
			return usageError{fmt.Errorf("--data-dir %s holds a cluster of %s, but the scenario has %s: use another directory, or omit --scenario",
				o.DataDir, describePlaces(stored), describePlaces(o.Places))}
		}
	case given.Changed("nodes"):
	// An explicit --nodes overrides the stored nodes. describeResumed warns later if that leaves out a
	// Raft voter.
	case given.Changed("coordinators"):
		coordinatesOnly := func(p live.Place) bool { return slices.Contains(p.Roles, cluster.CoordinatingOnly) }
		o.Places = slices.DeleteFunc(stored, coordinatesOnly)
		// An out-of-range --coordinators is left as it is, so that live.Up reports the error.
		if o.Coordinators >= 0 && o.Coordinators <= live.MaxNodes-len(o.Places) {
			for i := range o.Coordinators {
				o.Places = append(o.Places, live.Place{
					Name:  "c" + strconv.Itoa(i+1),
					Roles: []cluster.Role{cluster.CoordinatingOnly},
				})
			}
			o.Coordinators = 0
		}
	default:
		o.Places = stored
	}
	return nil
}

// describeResumed prints notes for a cluster that restarted from --data-dir without --scenario. It
// points out that thread pool sizes, users and load are not restored, and warns if --nodes left out a
// stored Raft voter.
func describeResumed(ctx context.Context, log io.Writer, c *live.Cluster, dir string) error {
	controller, err := c.Control()
	if err != nil {
		return err
	}
	stored, err := live.StoredPlaces(dir)
	if err != nil {
		return err
	}
	fmt.Fprintln(log,
		"note: the search pools have their default sizes; if the cluster came from a scenario, pass --scenario again for its processors, workers, queue, users and load")
	status := controller.Status(ctx)
	if slices.ContainsFunc(stored, func(p live.Place) bool {
		return slices.Contains(status.AbsentVoters, p.Name) && status.Node(p.Name) == nil
	}) {
		safetext.Printf(log, "warning: %s Omit --nodes to start every node in %s\n",
			status.DescribeAbsentVoters(), dir)
	}
	return nil
}

// deleteDemoGroups deletes the groups that a demonstration of the live page has left in --data-dir, because up ended
// before the demonstration was released. If a group cannot be deleted, the cluster still starts, with a warning.
func deleteDemoGroups(ctx context.Context, log io.Writer, c *live.Cluster) error {
	controller, err := c.Control()
	if err != nil {
		return err
	}
	status := controller.Status(ctx)
	if err := controller.SettleDemoGroups(status); err != nil {
		return err
	}
	for _, name := range status.DemoGroups() {
		if err := c.Members[0].Propose(ctx, &cluster.DeleteGroup{Name: name}); err != nil {
			safetext.Printf(log, "warning: group %q is left from a demonstration of the live page, and may not have been deleted: %v\n", name, err)
			continue
		}
		fmt.Fprintf(log, "note: deleted group %q, which was left from a demonstration of the live page\n", name)
	}
	return nil
}

// describePlaces formats the nodes' names and roles in sorted order, so that two sets of nodes can be
// compared as strings.
func describePlaces(places []live.Place) string {
	var texts []string
	for _, p := range places {
		texts = append(texts, fmt.Sprint(p.Name, " ", slices.Sorted(slices.Values(p.Roles))))
	}
	slices.Sort(texts)
	return strings.Join(texts, ", ")
}

// refuseStoredQueues returns an error if a restarted cluster has a group with a request queue, but its profile has none.
// Searches would otherwise get 429 where their users expect them to wait.
func refuseStoredQueues(ctx context.Context, c *live.Cluster, o *live.Options) error {
	if o.Node.Profile.Switches.CheckQueue() == nil {
		return nil
	}
	controller, err := c.Control()
	if err != nil {
		return err
	}
	for _, g := range controller.Status(ctx).Newest().Groups {
		if g.Queue > 0 {
			return errStoredQueue(g.Name, o.DataDir)
		}
	}
	return nil
}

func errStoredQueue(group, dir string) error {
	return usageError{fmt.Errorf("group %q in %s has a request queue, which these nodes cannot have: "+
		"start with --profile %s, under which you can also remove the queue", group, dir, wlm.Profile311)}
}
