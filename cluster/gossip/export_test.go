package gossip

import (
	"reflect"

	"github.com/hashicorp/memberlist"
)

// QueuedBroadcasts returns the number of membership changes that memberlist has yet to gossip.
func (g *Gossip) QueuedBroadcasts() int {
	return (*memberlist.TransmitLimitedQueue)(reflect.ValueOf(g.list).Elem().FieldByName("broadcasts").UnsafePointer()).NumQueued()
}
