package control

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// reap cleans up after the instances that have ended by themselves.
func (c *Controller) reap() {
	for _, m := range running(c.members) {
		select {
		case reason := <-m.life.Load().Failed:
			c.logf("node %s died: %v", m.Name, reason)
			c.markDown(m, Died, reason.Error()).Kill()
		default:
		}
	}
}

// markDown records that a member is down. Its holds and its pause end with it.
func (c *Controller) markDown(m *member, state State, reason string) *life {
	c.reportBegin(m, scenario.Action{Crash: &scenario.Crash{Node: m.Name}})
	down := &life{Instance: m.life.Load().Instance, state: state, reason: reason}
	m.life.Store(down)
	c.history.beginSpan(m, m.Name+" "+string(state))
	c.dropFaultsOf(m)
	return down
}

// down returns the names of the members that are down, separated by commas.
func (c *Controller) down() string {
	down := slices.DeleteFunc(slices.Clone(c.members), func(m *member) bool { return m.life.Load().state == Running })
	return strings.Join(namesOf(down), ", ")
}

// killNodes executes the command kill, which corresponds to a scenario's crash step.
func (c *Controller) killNodes(r Request) (string, error) {
	members, err := c.resolve(r.Node)
	if err != nil {
		return "", err
	}
	if len(members) == 1 && len(running(members)) == 0 {
		err = warning(fmt.Sprintf("node %s was already down", members[0].Name))
	}
	for _, m := range running(members) {
		c.logf("node %s was killed", m.Name)
		c.markDown(m, Killed, "").Kill()
	}
	c.restartAfter(members, time.Duration(r.For))
	return "", err
}

// stopNodes executes the command stop, which corresponds to a scenario's leave step. If no manager would remain,
// there is no cluster to leave, and the nodes only shut down.
func (c *Controller) stopNodes(r Request) (string, error) {
	members, err := c.resolve(r.Node)
	if err != nil {
		return "", err
	}
	managerRemains := slices.ContainsFunc(running(c.members), func(m *member) bool {
		return slices.Contains(m.Roles, cluster.Manager) && !slices.Contains(members, m)
	})
	for _, m := range members {
		switch l := m.life.Load(); {
		case l.state == Running:
			err = errors.Join(err, c.stop(m, managerRemains))
		case r.Node == scenario.All:
		case l.state == Stopped && l.reason == "":
			err = warning(fmt.Sprintf("node %s was already down", m.Name))
		default:
			return "", incomplete("node %s is down and cannot leave the cluster: start it first", m.Name)
		}
	}
	c.restartAfter(members, time.Duration(r.For))
	return "", err
}

func (c *Controller) stop(m *member, leave bool) (err error) {
	c.forgetFaults(func(f *Fault) bool { return f.on == m && f.isPause() })
	reason := ""
	if leave && c.leave(m) != nil {
		reason = "the cluster did not confirm that it left"
		err = incomplete("node %s has shut down, but no leader confirmed that it left, so it may still be a member",
			m.Name)
	}
	c.logf("node %s was stopped", m.Name)
	if closeErr := c.markDown(m, Stopped, reason).Close(); closeErr != nil {
		return closeErr
	}
	return err
}

// leave makes a member leave the cluster. While it waits, it keeps ending faults and restarting nodes when their
// time comes. The member may be unable to leave until its partition ends, or another voter restarts.
func (c *Controller) leave(m *member) error {
	c.reportBegin(m, scenario.Action{Leave: &scenario.Leave{Node: m.Name}})
	left := make(chan error, 1)
	go func() { left <- c.callAll([]*member{m}, func(*member) Call { return Call{Leave: true} }) }()
	for {
		next := c.expire()
		select {
		case err := <-left:
			return err
		case <-time.After(time.Until(next)):
		}
	}
}

// restartAfter makes the given members, which must be down, restart when d has passed. This replaces any pending
// restart. If d is 0, it only cancels their pending restarts.
func (c *Controller) restartAfter(members []*member, d time.Duration) {
	for _, m := range members {
		down := *m.life.Load()
		if d > 0 {
			down.restartAt = time.Now().Add(d)
			c.logf("node %s restarts in %v", m.Name, d)
		} else if !down.restartAt.IsZero() {
			down.restartAt = time.Time{}
			c.logf("the restart of node %s was cancelled", m.Name)
		}
		m.life.Store(&down)
	}
}

// startNodes returns the name of the node to wait for, or "all". The caller cannot wait for "leader" or
// "owner of GROUP", since that role may move to another node meanwhile.
func (c *Controller) startNodes(r Request) (awaited string, err error) {
	members, err := c.resolve(r.Node)
	if err != nil {
		return "", err
	}
	awaited = scenario.All
	if r.Node != scenario.All {
		awaited = members[0].Name
	}

	if len(members) == 1 && members[0].paused.Load() != nil {
		return "", incomplete("node %s is paused, not down, so it needs a heal", members[0].Name)
	}
	if len(members) == 1 && len(running(members)) == 1 && c.Status(c.ctx).Node(members[0].Name).State == Running {
		text := fmt.Sprintf("node %s is already running", members[0].Name)
		if down := c.down(); down != "" {
			text += "; down: " + down
			// For "leader" or "owner of GROUP", fail instead of warning. The user probably means the node that had
			// that role, and is still down.
			if namesRole := r.Node != awaited; namesRole {
				return "", IncompleteError(text)
			}
		}
		return awaited, warning(text)
	}
	return awaited, c.restartAll(members)
}

// Seeds returns the addresses at which a node can join the running members.
func (c *Controller) Seeds() (seeds []string) {
	for _, m := range running(c.members) {
		seeds = append(seeds, m.life.Load().Seed)
	}
	return seeds
}

// restartAll starts the members that are down. A member that has lost its data directory can start only by joining
// a running member. So if a start fails while no member is running, it is tried again after the others.
func (c *Controller) restartAll(members []*member) (err error) {
	var again []*member
	for _, m := range members {
		if m.life.Load().state == Running {
			continue
		}
		if failure := c.restart(m); failure != nil && len(running(c.members)) == 0 {
			again = append(again, m)
		} else {
			err = errors.Join(err, failure)
		}
	}
	for _, m := range again {
		err = errors.Join(err, c.restart(m))
	}
	return err
}

func (c *Controller) restart(m *member) error {
	instance, err := m.Restart(c.linksOf(m))
	if err != nil {
		down := m.life.Load()
		m.life.Store(&life{Instance: down.Instance, state: down.state, reason: "its restart failed: " + err.Error()})
		return fmt.Errorf("start node %s: %w", m.Name, err)
	}
	c.reportEnd(m)
	c.history.endSpan(m)
	c.logf("node %s is starting", m.Name)
	m.life.Store(&life{
		Instance:  instance,
		state:     Running,
		startedAt: time.Now(),
		onReady:   sync.OnceFunc(func() { c.logf("node %s is back", m.Name) }),
	})
	// Send the link faults to the nodes again, because the restarted node has new addresses if its ports were taken
	// while it was down.
	return c.sendLinks()
}

// readyTimeout is how long the command start waits for a node to become ready. It allows for an election and raft's
// longest backoff.
const readyTimeout = 30 * time.Second

// awaitReady waits until the node whose name is word is ready, or until all nodes are if word is "all". It fails if
// [Status.notReadyReason] gives a reason to stop waiting for one of them.
func (c *Controller) awaitReady(ctx context.Context, word string) error {
	for deadline := time.Now().Add(readyTimeout); c.sleep(ctx, pollInterval/4); {
		s, waiting := c.Status(ctx), false
		for _, n := range s.Nodes {
			if n.State == Running || word != n.Name && word != scenario.All {
				continue
			}
			waiting = true
			if reason := s.notReadyReason(&n, time.Now().After(deadline)); reason != "" {
				return incomplete("node %s was started, but is not ready: %s", n.Name, reason)
			}
		}
		if !waiting {
			return nil
		}
	}
	return cmp.Or(ctx.Err(), c.ctx.Err())
}

// notReadyReason returns the reason to stop waiting for a node that is not ready, or "" if the node may still
// become ready.
func (s *Status) notReadyReason(n *NodeStatus, timedOut bool) string {
	switch {
	case n.State == Paused:
		return "it is paused"
	case n.State != Starting && n.State != Unresponsive:
		return strings.TrimSuffix(fmt.Sprintf("it is down again (%s): %s", n.State, n.Reason), ": ")
	case n.CutOff:
		return "it is partitioned from " + strings.Join(n.PartitionedFrom, ", ")
	case s.Leader == "" && (timedOut || s.tooManyVotersDown()):
		return s.noLeader()
	case timedOut && n.Report != nil && n.waitsFor != "":
		return fmt.Sprintf("it is still %s after %v, and waits for %s", n.State, readyTimeout, n.waitsFor)
	case timedOut:
		return fmt.Sprintf("it is still %s after %v", n.State, readyTimeout)
	}
	return ""
}
