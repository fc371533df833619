package world

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/coordinator/rest"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// request sends the request of an action to a member's HTTP handler. The returned
// function waits for the answer, which expressions can then use. After an error,
// nothing was sent.
func (w *world) request(a *scenario.Action, m *member) (wait func() any, err error) {
	switch {
	case a.Search != nil && a.Search.Searches > 0:
		return w.sendMultiSearch(a.Search, m), nil
	case a.Search != nil:
		return w.sendSearch(a.Search, m)
	case a.End != nil:
		return w.closePit(a, m)
	}
	return w.sendPlain(a, w.plainMessage(a, m.state()), m), nil
}

// sendPlain sends a request other than a search.
func (w *world) sendPlain(a *scenario.Action, message message, m *member) (wait func() any) {
	x, detail := w.send(m), a.String()
	w.event(history.Event{Kind: history.WriteBegin, Node: x.node, Search: a.ID(), Detail: detail})
	return func() any {
		var r *reply
		var body *content
		answer := x.deliver(m, func(l *incarnation) (answer scenario.Answer) {
			r = l.send(w.ctx, message)
			body, answer = r.read()
			if other, ok := w.otherWay(a, answer, m.state()); ok {
				r = l.send(w.ctx, other)
				body, answer = r.read()
			}
			return answer
		})
		if answer.Status == 0 {
			r, body = &reply{}, &content{}
		}
		w.event(history.Event{Kind: history.WriteEnd, Node: x.node, Search: a.ID(), Status: answer.Status, Detail: detail})
		full := w.answerTo(a, r, body, answer)
		w.answers.set(a.ID(), full)
		return full
	}
}

// state returns the state that the node has published, or an empty one if it is down.
func (m *member) state() *cluster.State {
	if m.w.remote != nil {
		return m.w.readGroups()
	}
	if l := m.current.Load(); l != nil {
		return l.node.State()
	}
	return cluster.Empty()
}

// otherWay returns the request to retry with if a group was created or deleted since
// the node's state was read: an update instead of a creation, or the reverse.
func (w *world) otherWay(a *scenario.Action, answer scenario.Answer, state *cluster.State) (message, bool) {
	if a.PutGroup == nil || answer.Status == http.StatusOK {
		return message{}, false
	}
	g := &a.PutGroup.Group
	switch answer.Error.Reason {
	case fmt.Sprintf("WorkloadGroup with name %s already exists. Not creating a new one.", g.Name):
		return w.putGroup(g, a.ID(), state.GroupNamed(g.Name)), true
	case fmt.Sprintf("No WorkloadGroup exists with the provided name: %s", g.Name):
		return w.putGroup(g, a.ID(), nil), true
	}
	return message{}, false
}

// answerTo returns an answer as expressions see it.
func (w *world) answerTo(a *scenario.Action, r *reply, body *content, answer scenario.Answer) any {
	switch {
	case a.GetGroups != nil:
		full := scenario.GroupsAnswer{Answer: answer}
		for _, g := range body.Groups {
			full.Groups = append(full.Groups, g.Name)
		}
		slices.Sort(full.Groups)
		return full
	case a.GetStats != nil:
		return r.counters(answer)
	case a.OpenPit != nil:
		if body.PointID != "" {
			w.pits.set(a.OpenPit.ID, body.PointID)
		}
		return scenario.PointAnswer{Answer: answer, Successful: answer.Status == http.StatusOK && body.Shards.Failed == 0}
	case a.End != nil:
		return scenario.PointAnswer{Answer: answer, Successful: len(body.Pits) > 0 && body.Pits[0].Successful}
	}
	return answer
}

// sendSearch sends one search; see [world.request].
func (w *world) sendSearch(s *scenario.Search, m *member) (func() any, error) {
	message, err := w.searchMessage(s)
	if err != nil {
		return nil, err
	}
	principal := w.principal(s.User, w.file.Users[s.User])
	message.user = principal.User
	x := w.send(m)
	w.tally.Send()
	node, stop := context.WithCancel(context.WithValue(w.ctx, reported{}, true))
	client, leave := context.WithCancel(w.ctx)
	message.id = w.searches.add(running{id: s.ID, node: m.name, cancelClient: leave, cancelNode: stop})
	w.event(history.Event{Kind: history.RequestSent, Node: x.node, Search: message.id, Detail: w.owner(principal)})
	return func() any {
		defer w.searches.remove(message.id)
		defer stop()
		defer leave()
		full := scenario.SearchAnswer{}
		answer := x.deliver(m, func(l *incarnation) scenario.Answer {
			r := l.send(node, message)
			body, answer := r.read()
			if body.ScrollID != "" {
				w.scrolls.set(s, body.ScrollID)
			}
			full = scenario.SearchAnswer{Permit: r.header.Get(rest.HeaderPermit) == "true", TimedOut: body.TimedOut, Shards: body.shards()}
			return answer
		})
		gone := client.Err() != nil
		if gone {
			answer = noAnswer(x.node, gaveUpText)
			answer.Took = time.Since(x.sent)
		}
		if answer.Status == 0 {
			full = scenario.SearchAnswer{}
		}
		full.Answer = answer
		if w.explorer == nil { // explorations do not measure times
			w.tally.Add(outcomeOf(answer, full.Shards.Failed, gone), 1, answer.Took)
		}
		w.event(history.Event{Kind: history.RequestAnswered, Node: x.node, Search: message.id, Status: answer.Status, Detail: answer.Error.Type})
		if s.Unread {
			return scenario.SearchAnswer{}
		}
		w.answers.set(s.ID, full)
		return full
	}, nil
}

// sendMultiSearch sends several searches as one request. The node's front records each
// of them as a search.
func (w *world) sendMultiSearch(s *scenario.Search, m *member) func() any {
	message, x := w.multiSearchMessage(s), w.send(m)
	return func() any {
		full := scenario.MultiAnswer{}
		full.Answer = x.deliver(m, func(l *incarnation) scenario.Answer {
			r := l.send(w.ctx, message)
			body, answer := r.read()
			permits := strings.Split(r.header.Get(rest.HeaderPermit), ",")
			for i := range body.Responses {
				one := &body.Responses[i]
				full.Items = append(full.Items, scenario.ItemAnswer{
					Answer: scenario.Answer{Status: one.Status, Error: one.failure()}, TimedOut: one.TimedOut, Shards: one.shards(),
					Permit: i < len(permits) && permits[i] == "true",
				})
			}
			return answer
		})
		if full.Status != http.StatusOK { // no search has an answer of its own
			full.Items = make([]scenario.ItemAnswer, s.Searches)
		}
		for i := range full.Items {
			one := &full.Items[i]
			if full.Status != http.StatusOK {
				one.Answer = full.Answer
			}
			one.Node, one.Took = full.Node, full.Took
		}
		w.answers.set(s.ID, full)
		return full
	}
}
