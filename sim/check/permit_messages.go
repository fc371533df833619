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

// permitMessages is the evidence on why an owner still counts a shared permit that no search uses. Such a
// permit is excused only if its request, grant or release is in flight or was lost. A message was lost if
// the transport dropped or refused it, if its sender shut down, or if [messageTimeout] passed. A fault is
// no evidence: it need not lose a message, and a fault between two other nodes can.
//
// model.mu guards all fields.
type permitMessages struct {
	// outstanding has the messages that are in flight or were lost. It is nil until a node reports one.
	outstanding map[permitMessage]bool
	// These messages got a response in time, or their sender gave them up: justEnded since the last event,
	// and ended before an event of the current instant. They are still outstanding; see [permitMessages.advance].
	justEnded, ended []permitMessage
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
		m.messages.justEnded = append(m.messages.justEnded, message)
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
	m.ended = append(m.ended, m.justEnded...)
	m.justEnded = m.justEnded[:0]
}

// dropEnded removes the messages that had ended before the last event.
func (m *permitMessages) dropEnded() {
	for _, message := range m.ended {
		delete(m.outstanding, message)
	}
	m.ended = m.ended[:0]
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
	switch owner := p.owner.node; {
	case p.search.node == owner: // A node sends itself no messages.
		return notExcused
	case outstanding == nil:
		return excuseUnknown
	case outstanding[permitMessage{p.id, owner, false}], outstanding[permitMessage{p.id, owner, true}]:
		return excused
	case p.late && m.unseenDelays:
		// In real time, the goroutine that has received a late grant can stall before it sends the release.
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
