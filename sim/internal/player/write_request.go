package player

import (
	"net/http"
	"net/url"
	"reflect"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/internal/load"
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

// hasChanged reports whether a target differs between two states, if only by the time of its last update.
func (p *Player) hasChanged(t target, before, after *cluster.State) bool {
	if t.rule != "" {
		return !reflect.DeepEqual(p.ruleNamed(before, t.rule), p.ruleNamed(after, t.rule))
	}
	return !reflect.DeepEqual(before.GroupNamed(t.group), after.GroupNamed(t.group))
}

// ruleNamed returns the rule with a name, or nil.
func (p *Player) ruleNamed(state *cluster.State, name string) *cluster.Rule {
	if r := state.Rule(p.IDs.rule(name)); r != nil || p.script.explored {
		return r
	}
	for _, r := range state.Rules() { // The ID is recorded only when the creation returns.
		if r.Description == name {
			return r
		}
	}
	return nil
}

// A writeRequest is one request of a [write]. It does not change once it is sent.
type writeRequest struct {
	message load.Message
	form    groupForm
	base    *cluster.State // the committed state from which it was built
	at      time.Time

	// copiesState is set if the request has something that the API requires, but the step does not name: a
	// rule's ID, its other list of principals, or the default "attribute". No error says if that is outdated.
	copiesState bool
	// mayNeedCorrection is set if the request gets an error for some outcome of the undecided writes.
	mayNeedCorrection bool
	// obstacle explains a status of 4xx, should the request get one. It may be empty.
	obstacle string
}

// requestOf builds a request from a step and the committed state. It takes no value from the undecided
// writes before the step, since any of them may fail.
func (p *Player) requestOf(
	a *scenario.Action, state *cluster.State, correction groupForm, undecided []*write,
) *writeRequest {
	t := targetOf(a)
	r := &writeRequest{base: state, at: time.Now()}
	switch {
	case a.PutGroup != nil:
		r.form, r.mayNeedCorrection = p.chooseForm(&a.PutGroup.Group, state, correction, undecided)
		r.message = p.putGroup(&a.PutGroup.Group, r.form)
	case a.DeleteGroup != nil:
		r.message = load.Message{Method: http.MethodDelete, Path: groupsPath + "/" + url.PathEscape(t.group)}
	case a.PutRule != nil:
		r.message = p.putRule(&a.PutRule.Rule, p.ruleNamed(state, t.rule))
	default:
		r.message = p.deleteRule(t.rule, p.ruleNamed(state, t.rule))
	}
	r.message.ID = a.ID()
	r.copiesState = t.rule != "" || r.form == firstLimit
	return r
}

// chooseForm returns the form of a put_group step's next request, and whether an undecided write may make
// that form fail.
func (p *Player) chooseForm(
	g *scenario.Group, state *cluster.State, correction groupForm, undecided []*write,
) (form groupForm, mayFail bool) {
	fitting := p.formIn(state, g)
	needsLimit := p.errorWithoutLimit(g) != nil
	switch {
	case correction == creation:
		return creation, len(undecided) > 0
	case correction == firstLimit: // This form is never sent against the evidence of the state.
		return fitting, false
	case correction == noForm && len(undecided) == 0:
		return fitting, false
	}
	removesWhatItNeeds := func(e *write) bool {
		put := e.step.PutGroup
		if put == nil {
			return true
		}
		return needsLimit && (put.NodeLimit == scenario.NoLimit || put.SharedLimit == scenario.NoLimit)
	}
	return ownKeys, fitting != ownKeys || slices.ContainsFunc(undecided, removesWhatItNeeds)
}
