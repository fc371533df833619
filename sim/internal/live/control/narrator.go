package control

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/internal/throttlekey"
	"github.com/wlmsim/wlmsim/sim/internal/outcome"
	"github.com/wlmsim/wlmsim/sim/result"
)

// ShowLoads adds what the clients of a scenario's loads see to the status, the history and the log.
func (c *Controller) ShowLoads(totals func() []Totals) { c.loads.Store(&totals) }

// ShowSlots makes the status and the log say when the loads have reached their limit on requests in flight. The
// argument slots is the semaphore for that limit: the loads that send without waiting for responses put one item
// into it for each request in flight.
func (c *Controller) ShowSlots(slots chan struct{}) { c.slots.Store(&slots) }

func (c *Controller) describeStall() string {
	slots := c.slots.Load()
	if slots == nil || len(*slots) < cap(*slots) {
		return ""
	}
	return fmt.Sprintf("the loads have %d requests in flight, which is wlmsim's own limit: "+
		"further ones wait, even for healthy nodes, and are sent late; "+
		"heal any fault that holds them, or give the loads a cancel_after or a lower rate", cap(*slots))
}

// Limit returns the group's name and limits.
func (g Group) Limit() result.GroupLimit {
	limit := result.GroupLimit{Group: g.Name, By: g.By}
	throttlekey.Copy(
		throttlekey.Fields(&limit.NodeLimit, &limit.SharedLimit),
		throttlekey.Fields(g.NodeLimit, g.SharedLimit),
		throttlekey.Same)
	if g.QueueOff == "" {
		limit.Queue = g.Queue
	}
	return limit
}

// notes returns [Status.Notes]: the reasons why a limit may not apply to the searches that it is meant for.
func (s *Status) notes() (notes []string) {
	newest := s.Newest()
	if slices.ContainsFunc(newest.Groups, func(g Group) bool { return g.NodeLimit+g.SharedLimit > 0 }) {
		notes = NotEnforced(newest, newest.Groups...)
	}
	for _, g := range newest.Groups {
		if g.NodeLimit+g.SharedLimit > 0 && g.Rules == 0 {
			notes = append(notes, fmt.Sprintf(
				"group %q has a limit but no rule: a search belongs to the group only if it has the header workloadGroupId: %s",
				g.Name, g.ID))
		}
		if idle := g.IdleQueue(); idle != "" {
			notes = append(notes, idle)
		}
		misnamed := func(other Group) bool { return other.ID == g.ID && other.NameInHeader }
		sawName := func(n NodeStatus) bool { return n.Report != nil && slices.ContainsFunc(n.Groups, misnamed) }
		if slices.ContainsFunc(s.Nodes, sawName) {
			notes = append(notes, fmt.Sprintf(
				"a search had the name %q in its workloadGroupId header, so it joined no group: send the ID %s instead",
				g.Name, g.ID))
		}
	}
	return notes
}

// quietAfter is how long a load must go without an outcome, such as being throttled, before the log says that the
// outcome has stopped. Otherwise a load that is throttled now and then would fill the log.
const quietAfter = 10 * time.Second

// narrator logs what has changed between one status and the next. It belongs to one goroutine.
type narrator struct {
	*Controller
	version    uint64                       // the version of the state from which limits was read
	limits     map[string]result.GroupLimit // by group ID
	injected   *InjectedFailure             // the failure that the log last announced, or nil
	outdated   outdatedLog                  // the changes that some nodes have missed
	membership Membership                   // the leader's latest view
	// loggedNotes has the [Status.Notes] that must not be logged again. A note can come and go, but is logged at
	// most once.
	loggedNotes  map[string]bool
	counts       map[[2]string]lastCount // by load and outcome
	busySince    map[string]time.Time    // since when each load has had searches in flight
	lastOutcomes map[string]string       // the outcomes that the log last reported, by load
	lastStalled  time.Time               // when a status last had Stalled set
}

type lastCount struct {
	n  int
	at time.Time // when n last increased
}

func (n *narrator) logChanges(s *Status) {
	newest := s.Newest()
	if newest.Published > n.version {
		if n.limits != nil { // The first status is only the baseline, so its modes are not logged.
			n.logModes(newest, n.version)
		}
		n.version = newest.Published
		n.logLimits(newest)
	}
	// Skip logInjected and logOutdated if the newest cluster state in this status is older than one that was seen
	// earlier. Only outdated nodes are up then, and their state must not be logged as a change.
	if newest.Published == n.version {
		n.logInjected(newest)
		n.logOutdated(s)
	}
	if membership := s.membership(); membership != nil {
		for _, change := range membership.changesSince(n.membership) {
			n.logAndMark(change)
		}
		n.membership = membership
	}
	for _, note := range s.Notes {
		if !n.loggedNotes[note] {
			n.loggedNotes[note] = true
			n.logf("%s", note)
		}
	}
	if s.Stalled != "" {
		if time.Since(n.lastStalled) >= quietAfter {
			n.logf("%s", s.Stalled)
		}
		n.lastStalled = time.Now()
	}
	for _, l := range s.Loads {
		n.logOutcomes(l)
	}
	n.forgetEndedLoads(s.Loads)
}

func (n *narrator) forgetEndedLoads(running []Totals) {
	maps.DeleteFunc(n.counts, func(key [2]string, _ lastCount) bool { return !hasLoad(running, key[0]) })
	maps.DeleteFunc(n.busySince, func(name string, _ time.Time) bool { return !hasLoad(running, name) })
	maps.DeleteFunc(n.lastOutcomes, func(name, _ string) bool { return !hasLoad(running, name) })
}

// logAndMark logs a change, and marks it in the history for the page's charts.
func (n *narrator) logAndMark(change string) {
	n.history.mark(change)
	n.logf("%s", change)
}

// logLimits logs each new or changed limit and each deleted group, and marks them in the history. The first call
// only records the limits, and logs nothing.
func (n *narrator) logLimits(newest *Report) {
	before := n.limits
	n.limits = map[string]result.GroupLimit{}
	for _, g := range newest.Groups {
		n.limits[g.ID] = g.Limit()
		if before != nil && before[g.ID] != g.Limit() {
			v := viewOf(newest, g)
			n.logAndMark(GroupStatus{Name: g.Name, Setting: v.setting, NotEnforced: v.notEnforced}.String())
		}
		delete(before, g.ID)
	}
	for _, id := range slices.Sorted(maps.Keys(before)) {
		n.logAndMark(GroupStatus{Name: before[id].Group, Deleted: true}.String())
	}
}

// logOutcomes logs a line when the set of a load's recent outcomes changes, as when its searches begin to be
// throttled, or no longer are. It also logs when the load has searches in flight but none has ended for quietAfter.
func (n *narrator) logOutcomes(l Totals) {
	var recent []string
	c, m := l.Searches.Counts(), &outcome.Metrics
	endings := []struct {
		outcome.Metric
		predicate string
	}{
		{m.Served, "were served"},
		{m.Partial, "got partial results"},
		{m.TimedOut, "timed out"},
		{m.Throttled, "were throttled"},
		{m.Rejected, "were rejected"},
		{m.Errors, "got errors"},
		{m.GaveUp, "were canceled"},
	}
	for _, ended := range endings {
		key := [2]string{l.Name, ended.Name}
		if count := ended.Of(c); count > n.counts[key].n {
			n.counts[key] = lastCount{count, time.Now()}
		}
		if time.Since(n.counts[key].at) < quietAfter {
			recent = append(recent, ended.predicate)
		}
	}

	// A load that has just started has no outcomes yet. Remember since when it has been busy, so that its first
	// searches also get quietAfter to end before the log says that none got a response.
	if l.InFlight == 0 || n.busySince[l.Name].IsZero() {
		n.busySince[l.Name] = time.Now()
	}
	mix, last := describeOutcomes(recent), n.lastOutcomes[l.Name]
	if mix == "" && l.InFlight > 0 {
		if last == "" && time.Since(n.busySince[l.Name]) < quietAfter {
			return
		}
		mix = "no search got a response"
	}

	if mix != last {
		n.lastOutcomes[l.Name] = mix
		n.logf("load %q: in the last %v, %s. Totals since the load began: %v",
			l.Name, quietAfter, cmp.Or(mix, "there were no searches"), l.Searches)
	}
}

// describeOutcomes returns a clause such as "some searches were served and some were throttled", given predicates
// such as "were served" and "were throttled". It returns "" if there are none.
func describeOutcomes(predicates []string) string {
	switch len(predicates) {
	case 0:
		return ""
	case 1:
		return "searches " + predicates[0]
	}
	clauses := []string{"some searches " + predicates[0]}
	for _, predicate := range predicates[1:] {
		clauses = append(clauses, "some "+predicate)
	}
	return english.Enumerate(clauses)
}
