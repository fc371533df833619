package gossip

import (
	"reflect"

	"github.com/hashicorp/memberlist"
)

// DropBroadcasts discards the membership changes that this node has yet to gossip. It is for nodes that start together
// and learn of each other by [Gossip.Join]: each would otherwise announce every other one about ten times. A change that
// is dropped still spreads with the periodic exchange of views.
func (g *Gossip) DropBroadcasts() {
	// memberlist exports the queue's type, which is safe for concurrent use, but not the queue. If a release renames the
	// field, nothing is dropped, which only costs time, and TestDropBroadcastsEmptiesTheQueue fails.
	field := reflect.ValueOf(g.list).Elem().FieldByName("broadcasts")
	if field.IsValid() && field.Type() == reflect.TypeFor[*memberlist.TransmitLimitedQueue]() {
		(*memberlist.TransmitLimitedQueue)(field.UnsafePointer()).Reset()
	}
}
