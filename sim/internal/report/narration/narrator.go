package narration

import (
	"fmt"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/report/nodestate"
	"github.com/wlmsim/wlmsim/sim/internal/searchname"
)

// Narrator describes the events of a run or a schedule. It has read them all, so an event's description can depend
// on earlier and later events. Its methods take the index of an event.
type Narrator struct {
	events *history.List
	facts  []facts // one for each event
	// These maps have the facts that most events lack, by the index of the event.
	permits map[int]*nodestate.Permit
	lags    map[int]*Lag
}

type facts struct {
	admission   *Admission
	posthumous  bool
	hasNamesake bool
	hasCounters bool // The event's group has counters on its node afterwards.
}

// Lag is a registration lag. It begins when a node publishes a cluster state, and ends when all its listeners
// have run, or when it goes down.
type Lag struct {
	End       int      // the index of the event that ends the lag, or the number of events if none does
	NewGroups []string // the groups whose counters the throttle's listener has created during the lag
	// CountersCreated is the index of the event that creates the last of those counters. The lag can go on after it.
	CountersCreated int
}

// New reads the events, which must be complete from the start of the nodes. The caller must not change them
// afterwards.
func New(events *history.List) *Narrator {
	n := &Narrator{events: events, facts: make([]facts, events.Len()), permits: map[int]*nodestate.Permit{}, lags: map[int]*Lag{}}
	nodes := nodestate.New(nil)
	admissions := map[string]*Admission{}     // by search name; a repetition replaces the earlier admission
	openLags := map[*nodestate.Process]*Lag{} // the lags that have not ended
	for i := range events.Len() {
		e, f := events.Event(i), &n.facts[i]
		effect := nodes.Observe(e)
		f.posthumous = effect.Posthumous
		if f.posthumous {
			continue
		}
		if effect.Permit != nil {
			n.permits[i] = effect.Permit
		}
		process := nodes.Process(e.Node)
		f.hasNamesake = e.Kind == history.NodeStarted && nodes.Namesake(e.Node) != nil
		f.hasCounters = process.Counters(e.Group).Exist
		if e.Search == "" {
			n.followLag(i, process, openLags)
		} else {
			f.admission = followAdmission(e, admissions)
		}
	}
	return n
}

// followAdmission returns the admission that an event of a search belongs to, or nil.
func followAdmission(e *history.Event, admissions map[string]*Admission) *Admission {
	switch probe.Step(e.Kind) {
	case history.RequestSent:
		delete(admissions, e.Search)
	case probe.CoordinatorRead:
		admissions[e.Search] = newAdmission(e)
		if parent := admissions[searchname.Parent(e.Search)]; parent != nil {
			parent.Admitted = true
		}
	}
	a := admissions[e.Search]
	if a != nil {
		a.observe(e)
	}
	return a
}

func (n *Narrator) followLag(i int, process *nodestate.Process, open map[*nodestate.Process]*Lag) {
	e, lag := n.events.Event(i), open[process]
	switch kind := probe.Step(e.Kind); {
	case kind == probe.ApplierPublished:
		n.lags[i] = &Lag{End: n.events.Len()}
		open[process] = n.lags[i]
	case lag == nil:
	case kind == probe.MapWriteEnd && n.facts[i].hasCounters:
		lag.NewGroups, lag.CountersCreated = append(lag.NewGroups, e.Group), i
	case kind == probe.ApplierNotified || kind == history.NodeCrashed || kind == history.NodeStopped:
		lag.End = i
		delete(open, process)
	}
}

// Posthumous reports whether an event comes from a node that had already crashed or stopped; see
// [nodestate.Effect]. No report shows such an event.
func (n *Narrator) Posthumous(i int) bool { return n.facts[i].posthumous }

// Admission returns the admission of the event's search, or nil if its coordinator has not begun one.
func (n *Narrator) Admission(i int) *Admission { return n.facts[i].admission }

// Permit returns the permit that an event acquires, grants, releases or frees, or nil.
func (n *Narrator) Permit(i int) *nodestate.Permit { return n.permits[i] }

// Lag returns the registration lag that begins with an event, or nil.
func (n *Narrator) Lag(i int) *Lag { return n.lags[i] }

// LosesThrottling reports whether an event belongs to a search that was over its limit, but was admitted.
func (n *Narrator) LosesThrottling(i int) bool {
	a := n.facts[i].admission
	return a != nil && a.OverLimit && a.Admitted
}

// Words describes an event as a phrase without a subject, such as `creates the counters of group "g"`. The caller
// puts the name of the search or node before it. It is "" for a detail that a reader can skip.
func (n *Narrator) Words(i int) string {
	e, f := n.events.Event(i), &n.facts[i]
	switch step := probe.Step(e.Kind); {
	case f.hasNamesake:
		return "starts, although another node with that name is running"
	case step == probe.MapWriteEnd && f.hasCounters:
		return fmt.Sprintf("creates the counters of group %q", e.Group)
	case step == probe.MapWriteEnd:
		return fmt.Sprintf("deletes the counters of group %q", e.Group)
	case step == probe.Rejected && n.LosesThrottling(i):
		return "is over the limit, but is admitted"
	case step == probe.Counted && e.Detail == "" && n.LosesThrottling(i):
		return "loses its 429, because the node fails to count that 429"
	case step == probe.Counted && e.Detail != e.Group && !f.hasCounters:
		return fmt.Sprintf("%s, because group %q has no counters", e.Words(), e.Group)
	}
	return e.Words()
}
