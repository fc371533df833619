package controlapi

import (
	"cmp"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/throttlekey"
	"github.com/wlmsim/wlmsim/sim/internal/live/control"
	"github.com/wlmsim/wlmsim/sim/internal/player/load"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// Limit is the request body of the command "limit", which sets a group's limits.
type Limit struct {
	Group string `json:"group"` // the group's name; the group is created if necessary
	// If NodeLimit and SharedLimit are both 0, the group's throttling is removed, including an existing shared limit.
	NodeLimit   *int64            `json:"node_limit"`
	SharedLimit int64             `json:"shared_limit,omitzero"` // 0: unchanged, unless NodeLimit is 0 too
	By          cluster.Attribute `json:"by"`                    // "": unchanged
	Queue       *int              `json:"queue,omitzero"`        // the size of the request queue; 0: none; nil: unchanged
	// MustExist makes the command fail unless the group exists, or an earlier command is creating it.
	MustExist bool `json:"must_exist,omitzero"`

	// mustBeNew makes the command fail if the group exists.
	mustBeNew bool
}

// LimitResponse is the response to a [Limit]. In JSON, it is the group with one further field.
type LimitResponse struct {
	Group json.RawMessage `json:",embed"` // as a node has returned it
	Concluded
}

func (s *server) changeLimit(r *http.Request, l Limit) (any, error) {
	target, err := targetOf(r)
	if err != nil {
		return nil, err
	}
	group, before, err := s.setLimit(r, l)
	if err != nil {
		return nil, err
	}
	// A limit can be stored before every node has applied it, so the status is read again.
	return LimitResponse{group, Concluded{l.conclude(before, s.Controller.Status(r.Context()), target)}}, nil
}

// setLimit returns the group as a node has responded with it, and the cluster's status from just before. If the caller
// disconnects before the limit could be sent to a node, it is never sent.
func (s *server) setLimit(r *http.Request, l Limit) (group json.RawMessage, before *control.Status, err error) {
	if l.Group == "" || l.NodeLimit == nil {
		return nil, nil, control.Invalid(`limit needs "group" and "node_limit"`)
	}
	if err := s.Switches.CheckQueue(); err != nil && l.Queue != nil {
		if *l.Queue != 0 {
			return nil, nil, control.Invalid("%v", err)
		}
		l.Queue = nil // The nodes would reject the key, but have no queue to remove.
	}
	err = s.Controller.SendUpdate(r.Context(), func(node *control.NodeStatus, status *control.Status) (err error) {
		// Do not cancel the request if the caller disconnects. An update stays queued in the cluster after its
		// client has given up, so this command must stay pending too.
		before = status
		group, err = s.sendLimit(s.sender(detached(r), node), l, status)
		return err
	})
	return group, before, err
}

func (s *server) sendLimit(send func(load.Message) load.Reply, l Limit, status *control.Status) (json.RawMessage, error) {
	old, unknown := status.Group(l.Group) // old is the zero value if the group does not exist yet.
	// If an earlier "limit" command for this group is still queued, the nodes' status does not show its effect yet,
	// so start from the group that it will produce. This keeps the commands in order. A request based on the
	// outdated status could fail, and its retry would queue behind later commands.
	if pending, ok := s.pendingLimits.Load(l.Group); ok {
		old = *pending.(*control.Group)
	} else if unknown != nil && l.Group == cluster.DefaultGroupID {
		return nil, control.Invalid("the default group cannot have a limit: limit a new group, and assign searches to it with a rule")
	} else if unknown != nil && l.MustExist {
		return nil, unknown
	}

	next := l.appliedTo(old)
	s.pendingLimits.Store(l.Group, next)
	defer s.pendingLimits.CompareAndDelete(l.Group, next)
	reply := l.put(send, s.Switches.DimensionKey, old)
	if reply.Status != http.StatusOK {
		err := errorOfReply(reply)
		if refusal, ok := errors.AsType[*Error](err); ok && scenario.IsLackOfCPU(refusal.Cause.Reason) {
			refusal.Cause.Reason += " " + scenario.DefaultResourceAdvice
		}
		return nil, err
	}
	return reply.Body, nil
}

// appliedTo returns the group as it will be once l has taken effect. It sets only the fields that [Limit.message]
// reads.
func (l Limit) appliedTo(old control.Group) *control.Group {
	g := &control.Group{Name: l.Group, NodeLimit: int(*l.NodeLimit), By: cluster.ByGroup}
	if *l.NodeLimit != 0 || l.SharedLimit != 0 {
		g.By = cmp.Or(l.By, old.By, cluster.ByGroup)
	}
	return g
}

// put creates the group, or updates it if old says that it exists. Another client's queued request may create or
// delete the group first. In that case, put retries a creation as an update, or an update as a creation.
func (l Limit) put(send func(load.Message) load.Reply, form cluster.DimensionKey, old control.Group) load.Reply {
	if l.mustBeNew {
		return send(l.message(form, control.Group{}))
	}
	reply := send(l.message(form, old))
	creating := old.Name == ""
	if reply.Status == http.StatusNotFound {
		creating = true
		reply = send(l.message(form, control.Group{}))
	}
	if !creating || reply.Status != http.StatusBadRequest {
		return reply
	}
	// The creation got a 400, so either the request is invalid or the group exists. To find out, get the group from
	// the leader. The status would not do, because no node may have published the group yet.
	found := send(load.Message{Method: http.MethodGet, Path: groupsPath + "/" + url.PathEscape(l.Group)})
	var body struct {
		Groups []struct {
			Name       string
			Throttling cluster.Throttling
		} `json:"workload_groups"`
	}
	if err := json.Unmarshal(found.Body, &body); err != nil || len(body.Groups) == 0 || body.Groups[0].Name != l.Group {
		return reply // The caller reports that the creation failed.
	}
	throttling := &body.Groups[0].Throttling
	nodeLimit, _ := throttling.Limits()
	return send(l.message(form, control.Group{Name: l.Group, NodeLimit: nodeLimit, By: throttling.Dimension()}))
}

const groupsPath = "/_wlm/workload_group"

// message returns the request that updates the group old. If old has no name, the request creates the group, with
// the same defaults as a group in a scenario.
func (l Limit) message(form cluster.DimensionKey, old control.Group) load.Message {
	m := load.Message{Method: http.MethodPut, Path: groupsPath}
	body := map[string]any{"throttling": l.throttling(form, old)}
	if l.Queue != nil && *l.Queue == 0 {
		body["queue"] = nil
	} else if l.Queue != nil {
		body["queue"] = cluster.Queue{SizePerBucket: *l.Queue}
	}
	if old.Name == "" {
		defaults := new(scenario.Group).Create()
		body["name"] = l.Group
		body["resiliency_mode"] = defaults.ResiliencyMode
		body["resource_limits"] = defaults.ResourceLimits
	} else {
		m.Path += "/" + url.PathEscape(l.Group)
	}
	m.Body = load.JSON(body)
	return m
}

func (l Limit) throttling(form cluster.DimensionKey, old control.Group) map[string]any {
	throttling := map[string]any{}
	for _, f := range throttlekey.Fields(*l.NodeLimit, l.SharedLimit) {
		if f.Value != 0 {
			throttling[f.Name] = f.Value
		}
	}
	if len(throttling) == 0 {
		return throttling
	} else if *l.NodeLimit == 0 && old.NodeLimit > 0 {
		throttling["node_limit"] = nil
	}
	switch written := form.Write(&cluster.Throttling{Attribute: cmp.Or(l.By, old.By, cluster.ByGroup)}); {
	case written.Attribute != "":
		throttling["attribute"] = written.Attribute
	case written.By != "":
		throttling["by"] = written.By
	case old.Name != "" && old.By != cluster.ByGroup:
		throttling["by"] = nil
	}
	return throttling
}
