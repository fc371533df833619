package check

import (
	"context"
	"errors"
	"time"

	"github.com/wlmsim/wlmsim/wlm"
)

// messageTimeout is how long OpenSearch waits for the response to a message about a shared permit. The
// node has the same constant. This copy keeps a node that gives up sooner from excusing itself.
const messageTimeout = 30 * time.Second

// handlingBound is how long a release still counts as in flight after it has reached the owner's handler.
// A simulated owner needs no time at all.
const handlingBound = time.Second

// permitMessages is the evidence on why an owner still counts a shared permit that no search uses. Such a
// permit is excused only if its request, grant or release is in flight or was lost. A message was lost if
// the transport dropped or refused it, if its sender shut down, or if [messageTimeout] passed. A fault is
// no evidence: it need not lose a message, and a fault between two other nodes can.
//
// model.mu guards all fields.
type permitMessages struct {
	// outstanding has the messages that are in flight or were lost. It is nil until a node reports one.
	outstanding map[permitMessage]bool
	// arrivedAt has the releases that their owner is handling.
	arrivedAt map[permitMessage]time.Time
	// These messages were handled, got a response in time, or were given up by their sender: since the last
	// event, and before an event of the current instant. They are still outstanding; see [permitMessages.advance].
	endedSinceEvent, endedBeforeEvent []permitMessage
}

// permitMessage is a request for a shared permit, or a release, together with its response. It includes
// the destination, so that a release which goes to the wrong node excuses nothing.
type permitMessage struct {
	permit, owner string
	release       bool
}

// TransportingPermitMessage records that the node passes a request for a shared permit, or a release, to
// its transport. The node calls ended once: with nil if owner has responded, with [context.Canceled] if
// the node has stopped waiting, and otherwise with the transport's error. Without these calls, a permit
// that outlasts its search is not checked.
func (w *Witness) TransportingPermitMessage(owner string, r wlm.SharedRequest, release bool) (ended func(error)) {
	m := w.model
	message := permitMessage{r.Permit, owner, release}
	sent := time.Now()
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.messages.outstanding == nil {
		m.messages.outstanding = map[permitMessage]bool{}
	}
	m.messages.forget(r.Permit, owner) // A release shows that the grant has arrived, however late.
	m.messages.outstanding[message] = true
	if s := m.searches[request{w.node, r.Search}]; s != nil && !release {
		s.askedOwner = true
	}
	return func(err error) {
		dropped := err != nil && !errors.Is(err, context.Canceled)
		if dropped || time.Since(sent) >= messageTimeout {
			return
		}
		m.mu.Lock()
		defer m.mu.Unlock()
		m.messages.endedSinceEvent = append(m.messages.endedSinceEvent, message)
	}
}

// HandlingRelease records that the release of a shared permit has reached this node, which calls handled
// when its handler returns. Such a release was not lost, whatever becomes of the response.
func (w *Witness) HandlingRelease(r wlm.SharedRequest) (handled func()) {
	m := w.model
	message := permitMessage{r.Permit, w.node, true}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.messages.arrivedAt[message] = time.Now()
	return func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		delete(m.messages.arrivedAt, message)
		m.messages.endedSinceEvent = append(m.messages.endedSinceEvent, message)
	}
}

// advance is called for each event. newInstant says that its time differs from that of the last one.
//
// A message stays outstanding for the events of the first instant after its end, since their order says
// nothing. Another goroutine has yet to release a permit that was granted too late. And an exploration
// delivers the events of a step together, when that step's messages have ended already.
func (m *permitMessages) advance(newInstant bool) {
	if newInstant {
		m.dropEnded()
	}
	m.endedBeforeEvent = append(m.endedBeforeEvent, m.endedSinceEvent...)
	m.endedSinceEvent = m.endedSinceEvent[:0]
}

// dropEnded removes the messages that had ended before the last event.
func (m *permitMessages) dropEnded() {
	for _, message := range m.endedBeforeEvent {
		delete(m.outstanding, message)
	}
	m.endedBeforeEvent = m.endedBeforeEvent[:0]
}

// forget removes all messages about a permit to one node.
func (m *permitMessages) forget(permit, owner string) {
	delete(m.outstanding, permitMessage{permit, owner, false})
	delete(m.outstanding, permitMessage{permit, owner, true})
}

// excuse says whether an owner may still count a permit that no search uses.
type excuse int

const (
	excuseUnknown excuse = iota
	excused
	notExcused
)

// noMessageEvidence is the message of a check that depends on an [excuseUnknown].
const noMessageEvidence = "a shared permit outlasted its search, and the run does not show what became of its messages"

// excuseByMessages judges an unused permit by its own messages.
func (m *model) excuseByMessages(p *countedPermit) excuse {
	m.mu.Lock()
	defer m.mu.Unlock()
	outstanding := m.messages.outstanding
	owner := p.owner.node
	request, release := permitMessage{p.id, owner, false}, permitMessage{p.id, owner, true}
	arrivedAt, handling := m.messages.arrivedAt[release]
	stuck := handling && time.Since(arrivedAt) > handlingBound
	switch {
	case p.search.node == owner: // A node sends itself no messages.
		return notExcused
	case outstanding == nil:
		return excuseUnknown
	case outstanding[request], outstanding[release] && !stuck:
		return excused
	case m.unseenDelays && (stuck || p.late):
		// In real time, a goroutine can stall while it handles a release, or before it releases a late grant.
		return excuseUnknown
	}
	return notExcused
}

// plausibleCount is a number of permits that an owner may correctly count: known by the evidence, and
// at most unknown more.
type plausibleCount struct{ known, unknown int }

func (c *plausibleCount) add(e excuse) {
	switch e {
	case excused:
		c.known++
	case excuseUnknown:
		c.unknown++
	}
}
