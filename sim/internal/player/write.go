package player

import (
	"context"
	"fmt"
	"net/http"
	"net/url"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/internal/load"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// sendWrite starts a step that changes a group or a rule. Its request is built from the cluster state
// plus the pending writes. It does not wait for those, since that would remove the queue of updates that
// a scenario is meant to show.
func (p *Player) sendWrite(a *scenario.Action, n Node) (wait func() any) {
	t := targetOf(a)
	earlier := p.pending.to(t)
	state := n.State()
	w := &write{step: a, node: n.Name()}
	var message load.Message
	switch {
	case a.PutGroup != nil:
		message = p.putGroup(&a.PutGroup.Group, a.ID(), groupAfter(state, t.group, earlier))
	case a.DeleteGroup != nil:
		message = load.Message{Method: http.MethodDelete, Path: groupsPath + "/" + url.PathEscape(t.group)}
	case a.PutRule != nil:
		message, w.rule = p.putRule(&a.PutRule.Rule, p.ruleAfter(state, t.rule, earlier))
	default:
		message = p.deleteRule(t.rule, p.ruleAfter(state, t.rule, earlier))
	}
	obstacle := p.obstacleToRule(a, state, earlier)
	p.pending.add(w)
	receive := p.sendPlain(a, message, n, w)
	return func() any {
		answer := receive().(scenario.Answer)
		succeeded := answer.Status == http.StatusOK
		overtaken := p.pending.forget(w, succeeded)
		if succeeded && overtaken && w.retried {
			p.noteStep(a, "may have overwritten a later step: it had to be sent again, "+
				"because another write to the group failed or raced with it")
		}
		if obstacle != "" && answer.Status/100 == 4 {
			p.noteStep(a, fmt.Sprintf("got status %d: %s", answer.Status, obstacle))
		}
		return answer
	}
}

// obstacleToRule returns why a rule step that is sent now may be invalid, or "". The API cannot say so
// itself, because it knows only IDs, and nothing of other steps.
func (p *Player) obstacleToRule(a *scenario.Action, state *cluster.State, earlier []*write) string {
	const advice = `; to wait for that step, give it an id and name it in "after"`
	name := targetOf(a).rule
	if name == "" || p.script.explored {
		return ""
	}
	if a.PutRule != nil {
		group := a.PutRule.Group
		pending := p.pending.to(target{group: group})
		if state.Group(p.IDs.Group(group)) == nil && len(pending) > 0 && pending[len(pending)-1].step.PutGroup != nil {
			return "the creation of group " + group + " was still pending, and rules do not queue behind it" + advice
		}
	}
	switch {
	case len(earlier) > 0:
		return "an earlier step on rule " + name + " was still pending" + advice
	case a.DeleteRule != nil && p.IDs.rule(name) == "":
		return "rule " + name + " had not been created"
	}
	return ""
}

// maxPutRetries allows for an update that overtakes its group's creation. It is retried as a creation,
// which comes too late, and then as an update again.
const maxPutRetries = 2

// retryOfPutGroup handles a put_group request that lost a race with another client, or relied on a pending
// write that failed. If a creation failed because the group exists, it returns an update to send instead.
// If an update failed because the group is missing, it returns a creation. In all other cases, and if w
// is nil, it returns false.
func (p *Player) retryOfPutGroup(ctx context.Context, w *write, answer scenario.Answer, n Node) (load.Message, bool) {
	if w == nil || w.step.PutGroup == nil || answer.Status == http.StatusOK {
		return load.Message{}, false
	}
	g := &w.step.PutGroup.Group
	var shape groupShape
	switch answer.Error.Reason {
	case fmt.Sprintf("WorkloadGroup with name %s already exists. Not creating a new one.", g.Name):
		shape = groupAfter(n.State(), g.Name, nil)
		shape.exists = true // The state may lag behind the leader's response.
	case fmt.Sprintf("No WorkloadGroup exists with the provided name: %s", g.Name):
	default:
		return load.Message{}, false
	}
	// If a creation fails, so do all updates that are queued behind it. Their retries must not race.
	p.pending.awaitEarlier(ctx, w)
	w.retried = true
	return p.putGroup(g, w.step.ID(), shape), true
}
