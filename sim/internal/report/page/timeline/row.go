package timeline

import (
	"slices"
	"strconv"
	"strings"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/wlm"
)

// Row is what one search, client or node did at one moment. Runs and schedules have these fields in common.
type Row struct {
	Number uint64 `json:"number"`          // number of its first event in a run, or of its step in a schedule
	Name   string `json:"name,omitempty"`  // who did it
	Text   string `json:"text"`            // what they did
	Wrong  bool   `json:"wrong,omitempty"` // The row shows a bug.
	Lag    bool   `json:"lag,omitempty"`   // The row is in a registration lag.
	activity
	Response string `json:"response,omitempty"` // the status that a client gets in this row, or "–" for none
	Panel    Panel  `json:"panel,omitzero"`
}

// activity is the state of a search, client or thread after a row. The page draws it in that actor's lane.
type activity struct {
	Busy  bool `json:"busy,omitempty"`  // A request is in progress, or a cluster state is being applied.
	Holds bool `json:"holds,omitempty"` // The search holds a permit.
}

func (a *activity) observe(e *history.Event) {
	switch probe.Step(e.Kind) {
	case history.RequestSent, history.WriteBegin, probe.ApplierReceived:
		a.Busy = true
	case probe.Acquired:
		a.Holds = true
	case probe.SharedAnswered:
		a.Holds = e.Detail == wlm.SharedGranted
	case probe.Released:
		a.Holds = false
	case history.RequestAnswered, history.WriteEnd, probe.ApplierNotified:
		*a = activity{}
	}
}

// responseOf returns the [Row.Response] of an event, or "" if it ends no request.
func responseOf(e *history.Event) string {
	switch {
	case e.Kind != history.RequestAnswered && e.Kind != history.WriteEnd:
		return ""
	case e.Status == 0:
		return "–"
	}
	return strconv.Itoa(e.Status)
}

// sentence joins the clauses of a row, which all have the row's name as their subject. It normally joins them with
// commas and "and". If a clause before the last has punctuation of its own, it uses "; it " instead, because "and"
// would seem to continue only the last part of that clause.
func sentence(clauses []string) string {
	isPunctuated := func(clause string) bool { return strings.ContainsAny(clause, ":;,") }
	if len(clauses) > 1 && slices.ContainsFunc(clauses[:len(clauses)-1], isPunctuated) {
		return strings.Join(clauses, "; it ")
	}
	return english.Enumerate(clauses)
}

// quoted returns a name in quotes, or a description if the result does not have that name.
func quoted(name string) string {
	if name == "" {
		return "(name not recorded)"
	}
	return strconv.Quote(name)
}

// describeNewGroups returns a text such as `group "g", which has no counters yet`.
func describeNewGroups(groups []string) string {
	names := make([]string, len(groups))
	for i, group := range groups {
		names[i] = strconv.Quote(group)
	}
	if len(names) == 1 {
		return "group " + names[0] + ", which has no counters yet"
	}
	return "groups " + english.List(names, maxListed) + ", which have no counters yet"
}
