package player

import (
	"context"
	"slices"
	"sync"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// target names the workload group or the rule that a step writes. At most one field is set.
type target struct{ group, rule string }

// targetOf returns the zero value for a step that writes neither a group nor a rule.
func targetOf(a *scenario.Action) target {
	switch {
	case a.PutGroup != nil:
		return target{group: a.PutGroup.Name}
	case a.DeleteGroup != nil:
		return target{group: a.DeleteGroup.Name}
	case a.PutRule != nil:
		return target{rule: a.PutRule.Name}
	case a.DeleteRule != nil:
		return target{rule: a.DeleteRule.Name}
	}
	return target{}
}

// write is one request of a step that changes a group or a rule.
type write struct {
	step *scenario.Action
	rule *cluster.Rule // For put_rule, this has the ID, users and roles that the rule will have.
	node string

	retried  bool
	returned chan struct{} // This is closed when the write is forgotten.
}

// pendingWrites holds the writes that have been sent and have not returned. Beside a lagging node that
// can take minutes, during which no cluster state need show them. It is safe for concurrent use.
//
// A nil value holds nothing, and serves explorations. There, each actor waits for its own response, and
// the writes of different actors have no order to keep.
type pendingWrites struct {
	mu       sync.Mutex
	byTarget map[target][]*write // Each list is in the order of sending. Its elements are never overwritten.
}

// to returns the pending writes to a target, oldest first. Call it before reading the cluster state:
// in the opposite order, a write that returns in between would be in neither.
func (p *pendingWrites) to(t target) []*write {
	if p == nil {
		return nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.byTarget[t]
}

func (p *pendingWrites) add(w *write) {
	if p == nil {
		return
	}
	w.returned = make(chan struct{})
	t := targetOf(w.step)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.byTarget[t] = append(p.byTarget[t], w)
}

// forget removes a write that has returned, and reports whether a later write to its target succeeded
// first. A success removes the earlier writes too. They may be stuck on a node that is cut off, and must
// not hide what the later one has done.
func (p *pendingWrites) forget(w *write, succeeded bool) (overtaken bool) {
	if p == nil {
		return false
	}
	defer close(w.returned)
	t := targetOf(w.step)
	p.mu.Lock()
	defer p.mu.Unlock()
	list := p.byTarget[t]
	switch i := slices.Index(list, w); {
	case i < 0:
		return true
	case i == 0, succeeded:
		p.byTarget[t] = list[i+1:]
	default:
		p.byTarget[t] = slices.Concat(list[:i], list[i+1:])
	}
	return false
}

// awaitEarlier waits until the earlier writes to w's target through w's node have returned, or ctx ends.
func (p *pendingWrites) awaitEarlier(ctx context.Context, w *write) {
	list := p.to(targetOf(w.step))
	for _, earlier := range list[:max(0, slices.Index(list, w))] {
		if earlier.node != w.node {
			continue
		}
		select {
		case <-earlier.returned:
		case <-ctx.Done():
			return
		}
	}
}

// groupShape has the facts about a group on which the request of a put_group step depends.
type groupShape struct{ exists, hasNodeLimit, hasSharedLimit bool }

// groupAfter returns the shape that a group will have after the pending writes to it. The state may
// already include some of them, which is harmless: for each fact, the last write decides.
func groupAfter(state *cluster.State, name string, pending []*write) (shape groupShape) {
	hasRules := false
	if g := state.GroupNamed(name); g != nil {
		node, shared := g.Throttling.Limits()
		shape = groupShape{exists: true, hasNodeLimit: node > 0, hasSharedLimit: shared > 0}
		hasRules = slices.ContainsFunc(state.Rules(), func(r *cluster.Rule) bool { return r.WorkloadGroup == g.ID })
	}
	for _, w := range pending {
		if put := w.step.PutGroup; put != nil {
			shape = shape.after(&put.Group)
		} else if !hasRules { // The deletion of a group with rules will fail.
			shape = groupShape{}
		}
	}
	return shape
}

// after returns the shape after a put_group step; see [scenario.Group.Update].
func (s groupShape) after(g *scenario.Group) groupShape {
	s.exists = true
	if g.NodeLimit != 0 {
		s.hasNodeLimit = g.NodeLimit > 0
	}
	if g.SharedLimit != 0 || g.NodeLimit == scenario.NoLimit {
		s.hasSharedLimit = g.SharedLimit > 0
	}
	return s
}

// ruleAfter returns a rule as it will be after the pending writes to it, or nil if it will not exist.
func (p *Player) ruleAfter(state *cluster.State, name string, pending []*write) *cluster.Rule {
	if len(pending) > 0 {
		return pending[len(pending)-1].rule
	}
	if r := state.Rule(p.IDs.rule(name)); r != nil || p.script.explored {
		return r
	}
	// The recorded ID is outdated if the rule was created twice, and the first response arrived last.
	for _, r := range state.Rules() {
		if r.Description == name {
			return r
		}
	}
	return nil
}
