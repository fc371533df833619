package gossip

import (
	"reflect"

	"github.com/hashicorp/memberlist"
)

// QueuedBroadcasts returns the number of membership changes that memberlist has yet to gossip.
func (g *Gossip) QueuedBroadcasts() int {
	return (*memberlist.TransmitLimitedQueue)(reflect.ValueOf(g.list).Elem().FieldByName("broadcasts").UnsafePointer()).NumQueued()
}

// DeclareDead reports a member as dead, as memberlist does. No refutation follows.
func (g *Gossip) DeclareDead(name string) {
	g.mu.Lock()
	text := g.members[name].text
	g.mu.Unlock()
	g.unlisted(text)
}

// RejoinInterval is the time between two attempts to reach an address.
const RejoinInterval = rejoinInterval
