package scenario

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/wlmsim/wlmsim/cluster"
)

// QueueSize is the size of a group's request queue. It is 0 if the file does not set it, and [NoQueue] if the file says
// "none" or 0.
type QueueSize int

// NoQueue means explicitly no request queue, as in "queue: none".
const NoQueue QueueSize = -1

// UnmarshalText reads the size of a queue.
func (q *QueueSize) UnmarshalText(text []byte) error {
	if string(text) == "none" || string(text) == "0" {
		*q = NoQueue
		return nil
	}
	n, err := strconv.Atoi(string(text))
	if err != nil || n < 1 || n > cluster.MaxQueued {
		return fmt.Errorf("invalid queue size %q: want a number from 1 to %d, or none", text, cluster.MaxQueued)
	}
	*q = QueueSize(n)
	return nil
}

// MarshalText writes the size.
func (q QueueSize) MarshalText() ([]byte, error) { return []byte(q.String()), nil }

// String formats the size as in a scenario file.
func (q QueueSize) String() string {
	if q == NoQueue {
		return "none"
	}
	return strconv.Itoa(int(q))
}

// cluster returns the queue as the cluster state has it, or nil if the size is unset or "none".
func (q QueueSize) cluster() *cluster.Queue {
	if q <= 0 {
		return nil
	}
	return &cluster.Queue{SizePerBucket: int(q)}
}

// groupDefinition is a place in a file that creates or updates a group.
type groupDefinition struct {
	path, setPath string // such as steps[0], and the same place as --set names it: steps.1
	group         *Group
	// mayFail is set for a step that expects status 400 or has allow_no_effect.
	mayFail bool
}

// groupDefinitions returns the initial groups of all clusters, and then the put_group steps of a run or an exploration.
func (f *File) groupDefinitions() (all []groupDefinition) {
	addInitial := func(prefix string, groups []Group) {
		for i := range groups {
			all = append(all, groupDefinition{path: prefix + groups[i].Name, setPath: prefix + groups[i].Name, group: &groups[i]})
		}
	}
	addStep := func(list string, i int, a *Action) {
		if a.PutGroup != nil {
			path, setPath := fmt.Sprintf("%s[%d]", list, i), fmt.Sprintf("%s.%d", list, i+1)
			expects400 := slices.ContainsFunc(a.Expect, func(e Expression) bool { return strings.Contains(string(e), "400") })
			all = append(all, groupDefinition{path, setPath, &a.PutGroup.Group, a.AllowNoEffect || expects400})
		}
	}

	addInitial("groups.", f.Groups)
	for _, r := range f.Remotes {
		addInitial("remotes."+r.Alias+".groups.", r.Groups)
	}
	for i := range f.Steps {
		addStep("steps", i, &f.Steps[i].Action)
	}
	if f.Explore != nil {
		for i := range f.Explore.Before {
			addStep("explore.before", i, &f.Explore.Before[i])
		}
		for _, actor := range f.Explore.Actors {
			for i := range actor.Actions {
				addStep("explore.actors."+actor.Name, i, &actor.Actions[i])
			}
		}
	}
	return all
}

// HasQueue reports whether the file gives any group a request queue.
func (f *File) HasQueue() bool {
	return slices.ContainsFunc(f.groupDefinitions(), func(d groupDefinition) bool { return d.group.Queue > 0 })
}

// RefuseQueues returns [ValidationErrors] with an error for each request queue that the file sets, or nil if it sets
// none or why is nil. why says why there can be no queue, and what to do. In it, "groups.NAME" stands for the
// place of the queue, as --set names it. A step that expects its error is allowed, since the nodes reject it.
func (f *File) RefuseQueues(why error) error { return f.refuseQueues(why, true) }

// RefuseEveryQueue is like [File.RefuseQueues], for nodes that would accept the queue of any step.
func (f *File) RefuseEveryQueue(why error) error { return f.refuseQueues(why, false) }

func (f *File) refuseQueues(why error, nodesReject bool) error {
	var refused ValidationErrors
	for _, d := range f.groupDefinitions() {
		if why != nil && d.group.Queue > 0 && !(nodesReject && d.mayFail) {
			advice := strings.ReplaceAll(why.Error(), "groups.NAME", d.setPath)
			refused = append(refused, f.ErrorAt(d.path+".queue", "group %q has a queue, but %s", d.group.Name, advice))
		}
	}
	if refused == nil {
		return nil
	}
	return refused
}

// idleQueues warns of each request queue that a shared_limit in the same place turns off. OpenSearch
// accepts such a group in silence.
func (f *File) idleQueues() (warnings []Warning) {
	for _, d := range f.groupDefinitions() {
		if g := d.group; g.Queue > 0 && g.SharedLimit > 0 && !f.AllowsNoEffect() && !d.mayFail {
			warnings = append(warnings, f.warning(d.path+".queue",
				"no search of group %q waits in its queue, because a shared_limit turns the queue off: remove one of them", g.Name))
		}
	}
	return warnings
}
