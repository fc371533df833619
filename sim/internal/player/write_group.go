package player

import (
	"net/http"
	"net/url"
	"strings"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/throttlekey"
	"github.com/wlmsim/wlmsim/sim/internal/load"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// groupEncoder turns put_group steps into requests. A step means "create or update", but the API has a request for
// each. If the wrong one was sent, its error says so, and the step is sent again: that is a correction.
type groupEncoder struct{ script *Script }

// groupForm is the kind of request that carries out a put_group step. The API has none that suits every state.
type groupForm uint8

const (
	// noForm is the form of other steps' requests. As a correction, it means that there is none.
	noForm groupForm = iota
	// ownKeys is an update with exactly the step's keys. In any state, it is right or gets an error.
	ownKeys
	// creation creates the group. It too is right or gets an error.
	creation
	// firstLimit is an update with the throttling that a creation would have; see [groupEncoder.errorWithoutLimit].
	// It is right only for a group without a limit, and no error says otherwise.
	firstLimit
)

// errorWithoutLimit returns the error that a step's own keys get if the group has no limit, or nil. Such a
// step names only "by", for example, or lacks the "attribute" that its profile requires.
func (e groupEncoder) errorWithoutLimit(g *scenario.Group) error {
	key := e.script.switches.DimensionKey
	update := key.Update(g.Update())
	if err := update.Validate(); err != nil {
		return err
	}
	return key.Check(update.Throttling.Merge(nil))
}

// formIn returns the form that suits a state.
func (e groupEncoder) formIn(state *cluster.State, g *scenario.Group) groupForm {
	old := state.GroupNamed(g.Name)
	if old == nil {
		return creation
	}
	if node, shared := old.Throttling.Limits(); node+shared == 0 && e.errorWithoutLimit(g) != nil {
		return firstLimit
	}
	return ownKeys
}

// correctionOf returns the form that the error of a put_group step asks for, or noForm. OpenSearch tells
// these errors from others only by their reasons.
func (e groupEncoder) correctionOf(a *scenario.Action, sent groupForm, reply load.Reply) groupForm {
	if a.PutGroup == nil || reply.Status == http.StatusOK {
		return noForm
	}
	g := &a.PutGroup.Group
	_, answer := decode(reply)
	switch answer.Error.Reason {
	case "No WorkloadGroup exists with the provided name: " + g.Name:
		return creation
	case "WorkloadGroup with name " + g.Name + " already exists. Not creating a new one.":
		return ownKeys
	}
	if err := e.errorWithoutLimit(g); err != nil && sent == ownKeys && strings.Contains(answer.Error.Reason, err.Error()) {
		return firstLimit
	}
	return noForm
}

// droppedKey returns a key of throttling, such as "by", that a step names and its request lacks, or "".
// The API stores none without a limit.
func droppedKey(g *scenario.Group, form groupForm) string {
	sendsItsKeys := form == ownKeys && g.NodeLimit != scenario.NoLimit
	if sendsItsKeys || g.NodeLimit > 0 || g.SharedLimit > 0 {
		return ""
	}
	if g.By != "" && g.By != cluster.ByGroup {
		return "by"
	}
	for _, f := range throttlekey.Fields(g.NodeLimit, g.SharedLimit) {
		if f.Value > 0 {
			return f.Name
		}
	}
	return ""
}

// putGroup returns the request that creates or updates a group.
func (e groupEncoder) putGroup(g *scenario.Group, form groupForm) load.Message {
	m := load.Message{Method: http.MethodPut, Path: groupsPath}
	if form != creation {
		m.Path += "/" + url.PathEscape(g.Name)
	}
	m.Body = e.script.cachedText(bodyKey{g, form}, func() string { return e.groupBody(g, form) })
	return m
}

// groupBody returns the JSON body of that request.
func (e groupEncoder) groupBody(g *scenario.Group, form groupForm) string {
	key := e.script.switches.DimensionKey
	made := g.Create()
	body := object{"name": g.Name, "resiliency_mode": made.ResiliencyMode, "resource_limits": made.ResourceLimits}
	if form != creation {
		body = object{}
		if g.ResiliencyMode != "" {
			body["resiliency_mode"] = g.ResiliencyMode
		}
		if g.ResourceLimits != nil {
			body["resource_limits"] = g.ResourceLimits
		}
	}
	if made.Settings != nil {
		body["settings"] = made.Settings
	}

	switch change := key.Update(g.Update()).Throttling; {
	case form != creation && change.Clear:
		body["throttling"] = object{}
	case form == ownKeys:
		throttling := object{}
		if change.Attribute.Given {
			throttling["attribute"] = change.Attribute.Value
		}
		if change.By.Given {
			throttling["by"] = change.By.Value
		}
		for _, number := range throttlekey.All() {
			if limit := change.Limit(number.Name); limit.Given {
				throttling[number.Name] = limit.Value
			}
		}
		if len(throttling) > 0 {
			body["throttling"] = throttling
		}
	case made.Throttling != nil:
		body["throttling"] = key.Write(made.Throttling)
	}
	return load.JSON(body)
}
