package world

import (
	"errors"
	"fmt"

	"github.com/wlmsim/wlmsim/cluster"
)

// createAttempts bounds the leader changes that the creation of one index, group or rule outlasts.
const createAttempts = 5

func (sc *scenarioCluster) populateWhenReady() error {
	if err := sc.awaitReady(); err != nil {
		return err
	}
	return sc.populate()
}

// populate creates the indices, groups and rules of the file. It bypasses the HTTP API, so it works
// even if workload management is disabled. A real cluster can have groups in that mode too, from a
// time when it was enabled.
func (sc *scenarioCluster) populate() error {
	inc := sc.members.List()[0].current.Load()
	now := inc.node.Now().UnixMilli()
	for _, x := range sc.file.Cluster.CreateIndices() {
		x.CreatedAt = now
		exists := func(s *cluster.State) bool { return s.Index(x.Name) != nil }
		if err := inc.create(&x, exists); err != nil {
			return fmt.Errorf("index %s: %w", x.Name, err)
		}
	}
	for i := range sc.file.Groups {
		g := sc.file.Groups[i].Create()
		g.UpdatedAt = now
		exists := func(s *cluster.State) bool { return s.GroupNamed(g.Name) != nil }
		if err := inc.create(sc.w.switches.DimensionKey.Create(g), exists); err != nil {
			return fmt.Errorf("group %s: %w", g.Name, err)
		}
		// If the outcome was unknown at first, no response has told the player of the group.
		if created := inc.node.State().GroupNamed(g.Name); created != nil {
			sc.w.player.SawGroup(g.Name, created)
		}
	}
	for i := range sc.file.Rules {
		r := sc.w.player.RuleOf(&sc.file.Rules[i])
		r.ID = r.ContentID()
		r.UpdatedAt = now
		exists := func(s *cluster.State) bool { return s.Rule(r.ID) != nil }
		if err := inc.create(&cluster.CreateRule{Rule: r}, exists); err != nil {
			return fmt.Errorf("rule %s: %w", r.Description, err)
		}
	}
	for _, inc := range running(sc.members.List()) {
		inc.node.RefreshRules()
	}
	return nil
}

// create proposes a command that creates something. On a slow or lossy network, the leader can be lost
// midway. create then waits for the outcome, and proposes the command again unless its object exists.
func (inc *incarnation) create(c cluster.Command, exists func(*cluster.State) bool) error {
	p := inc.m.w.player
	for attempt := 1; ; attempt++ {
		_, err := inc.front.Propose(p.Context(), c)
		if cluster.KindOf(err) != cluster.OutcomeUnknown || inc.m.w.pollUntilSettled(inc.undecided) != nil {
			return err
		}
		if exists(inc.node.State()) {
			return nil
		}
		if attempt == createAttempts {
			return err
		}
		if failed, ok := c.(*cluster.CreateGroup); ok {
			p.IDs.ForgetGroup(failed.Group.Name, failed.Group.ID) // The next attempt gets the same ID.
		}
	}
}

// undecided returns nil once each write that a lost leader has left behind is either discarded, or
// applied on every node.
func (inc *incarnation) undecided() error {
	sc := inc.m.cluster
	// A read makes the new leader commit an entry of its own, and with it all earlier ones in its log.
	if _, err := inc.node.Groups(sc.w.player.Context()); err != nil {
		return err
	}
	if latest := sc.commits.latest(); latest != nil && inc.node.Applied() < latest.state.Version() {
		return errors.New("the latest commit is not applied yet")
	}
	return sc.unsettled()
}
