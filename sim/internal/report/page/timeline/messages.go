package timeline

import (
	"cmp"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/wlm"
)

// Message is a message between two nodes.
type Message struct {
	// Client is the place in [Run.Clients], from 1, of the message's search. It is 0 for a cluster state.
	Client  int           `json:"client,omitempty"`
	From    string        `json:"from"`
	To      string        `json:"to"`
	Sent    time.Duration `json:"sent"`
	At      time.Duration `json:"at"`                // when the message arrived, unless Fate is set
	Version uint64        `json:"version,omitempty"` // of a cluster state
	Fate    fate          `json:"fate,omitempty"`
	Note    string        `json:"note,omitempty"` // shown instead of the time that the message took
	// CarriesName is set if a known bug makes the message carry the name of a user or role.
	CarriesName bool `json:"carries_name,omitempty"`
}

// fate says why a message has no time of arrival. It is "" for a message that has one.
type fate string

const (
	lost    fate = "lost"
	unknown fate = "unknown"
)

// messages returns the messages of searches, and those that carry each cluster state from the leader to the other
// nodes. It also sets the fields owner and toldNodes of each search's [Client], which the clauses need.
func (b *runBuilder) messages() []*Message {
	m := messageMatcher{
		all: []*Message{}, headerLeaks: leaksHeader(b.result),
		searches: map[*Client]*searchMessages{}, outages: outages{down: map[string]time.Duration{}},
	}
	for i := range b.events.Len() {
		e, c := b.events.Event(i), b.clients.of[i]
		m.outages.observe(e)
		if c == nil || c.name == "" {
			continue
		}
		m.observe(e, c)
		if permit := b.narrator.Permit(i); e.Kind == string(probe.Released) && b.releases.isLost(permit) {
			m.all = append(m.all, &Message{Client: c.place, From: e.Node, To: permit.CountedBy.Node, Sent: e.At, At: e.At, Fate: lost})
		}
	}
	return append(m.all, b.commits.deliveries...)
}

// leaksHeader reports whether the run's checks have found the known bug by which shard requests carry the names of
// users and roles in a header. The history does not record the contents of messages, so the checks are the only
// evidence.
func leaksHeader(r *result.Result) bool {
	for _, bug := range check.KnownBugs(wlm.Switches{PrincipalCarrier: wlm.CarrierHeader}) {
		shows := func(c result.Check) bool { return slices.Contains(c.KnownBugs.Items(), bug.Why) }
		if bug.Window == check.AnyTime && slices.ContainsFunc(r.Checks, shows) {
			return true
		}
	}
	return false
}

// messageMatcher works out what each message of a search was for, and what became of it.
//
// The event "message.lost" says only that the sender of a request has stopped waiting, as a cancelled search does
// at once. The request may still arrive. The history then wrongly records that arrival as the arrival of the
// search's next message to the same node.
type messageMatcher struct {
	all         []*Message
	headerLeaks bool
	searches    map[*Client]*searchMessages
	outages     outages
}

// searchMessages is what a matcher knows of one search so far.
type searchMessages struct {
	permitBy  string         // what the search's shared limit applies to, once the search has requested a shared permit
	answered  *time.Duration // when the request for a shared permit ended, or nil
	fannedOut *time.Duration // when the search first sent its shard requests, or nil
	abandoned []*Message
	// misleading has the messages that their senders have stopped waiting for, but that may still arrive. If such a
	// message does arrive, the history mistakes it for the search's next message between the same two nodes. So that
	// next message's time of arrival is shown as unknown; see [messageMatcher].
	misleading []*Message
}

func (m *messageMatcher) observe(e *history.Event, c *Client) {
	s := m.searches[c]
	if s == nil {
		s = &searchMessages{}
		m.searches[c] = s
	}
	switch probe.Step(e.Kind) {
	case probe.SharedAsk:
		s.permitBy = e.Detail
	case probe.SharedAnswered:
		s.answered = new(e.At)
	case probe.FannedOut:
		s.fannedOut = cmp.Or(s.fannedOut, new(e.At))
	case probe.DataNodeAnswer, probe.SharedGrant:
		for _, request := range s.abandoned {
			if request.To == e.Node && request.From == c.Node {
				request.Fate, request.Note = unknown, "not awaited any longer, but "+e.Node+" handled a request of the search"
			}
		}
	case history.Message, history.MessageLost:
		message := &Message{Client: c.place, From: e.Detail, To: e.Node, Sent: e.Sent, At: e.At}
		m.all = append(m.all, message)
		m.decideFate(message, s, e.Kind == history.MessageLost)
		if message.From == c.Node {
			m.classifyRequest(message, s, c)
		}
	}
}

func (m *messageMatcher) decideFate(message *Message, s *searchMessages, abandoned bool) {
	sameWay := func(other *Message) bool { return other.From == message.From && other.To == message.To }
	switch i := slices.IndexFunc(s.misleading, sameWay); {
	case abandoned && m.outages.between(message):
		message.Fate = lost
	case abandoned:
		message.Fate, message.Note = unknown, "not awaited any longer"
	case i >= 0:
		message.Fate, message.Note = unknown, "time of arrival unknown"
		s.misleading = slices.Delete(s.misleading, i, i+1)
	}
	if abandoned {
		s.abandoned, s.misleading = append(s.abandoned, message), append(s.misleading, message)
	}
}

// classifyRequest decides whether a coordinator's message is its request for a shared permit, or one of its first
// requests to the shards, and marks it if it carries the name of a user or role. Later messages are not marked,
// because their kind is unknown.
func (m *messageMatcher) classifyRequest(request *Message, s *searchMessages, c *Client) {
	hasPrincipal := c.principal.user.hash != "" || c.principal.role.hash != ""
	switch {
	case s.permitBy != "" && (s.answered == nil || request.Sent < *s.answered):
		c.owner = request.To
		request.CarriesName = principalKind(s.permitBy) != "group"
	case m.headerLeaks && hasPrincipal && (s.fannedOut == nil || request.Sent <= *s.fannedOut):
		request.CarriesName = true
		if i, found := slices.BinarySearch(c.toldNodes, request.To); !found {
			c.toldNodes = slices.Insert(c.toldNodes, i, request.To)
		}
	}
}
