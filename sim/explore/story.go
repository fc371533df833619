package explore

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/result"
)

// steps describes the events of a schedule.
func (t *findings) steps(trace []event) []result.Step {
	var steps []result.Step
	named := t.named()
	changes := slices.ContainsFunc(trace, func(e event) bool { return e.Kind == string(probe.ApplierPublished) })
	for _, e := range trace {
		text := named.Replace(words(&e.Event))
		e.Group, e.Detail = named.Replace(e.Group), named.Replace(e.Detail)
		s := result.Step{
			Number: int(e.At), Node: e.Node, Kind: e.Kind, Text: text, Words: e.Words(),
			Search: e.Search, Group: e.Group, Version: e.Version, Held: e.Held, Limit: e.Limit, Status: e.Status, Detail: e.Detail,
		}
		switch {
		case e.Kind == result.Preempted:
			s.Words = "" // it is nothing that the thread did
		case t.alone && e.Kind == string(probe.ClusterProposed):
			s.Words = "" // nobody else has to agree
		case changes && e.Kind == string(probe.CoordinatorRead) && e.Version == 0:
			s.Words += " before the change"
		}
		if e.thread != noThread {
			s.Thread = t.threads[e.thread]
		}
		if e.Kind == history.Message {
			s.Text = s.Thread
		}
		steps = append(steps, s)
	}
	return steps
}

// named returns a replacer of group IDs by names.
func (t *findings) named() *strings.Replacer {
	var pairs []string
	for id, name := range t.groups { // in any order: all IDs have the same length
		pairs = append(pairs, id, name)
	}
	return strings.NewReplacer(pairs...)
}

// words returns a short description of an event.
func words(e *history.Event) string {
	switch e.Kind {
	case history.RequestSent:
		return "search"
	case result.Preempted:
		return "preempted " + e.Detail
	case history.WriteBegin:
		return e.Detail
	case history.RequestAnswered, history.WriteEnd:
		if e.Status == 0 {
			return "→ no response"
		}
		return "→ " + strconv.Itoa(e.Status)
	}
	text := e.Kind
	if e.Listener != "" {
		text += " " + e.Listener
	}
	if e.Limit > 0 && e.Kind != string(probe.AcquireBegin) && e.Kind != string(probe.CoordinatorRead) {
		text += fmt.Sprintf(" %d/%d", e.Held, e.Limit)
	}
	if e.Search == "" || e.Kind == string(probe.CoordinatorRead) {
		if e.Version > 0 {
			text += fmt.Sprintf(" v%d", e.Version)
		}
	}
	if e.Kind == string(probe.Counted) {
		text = "wlm.counted on " + orNone(e.Detail)
	}
	return text
}

func orNone(group string) string {
	if group == "" {
		return "no group"
	}
	return group
}
