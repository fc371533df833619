package gossip

import (
	"reflect"

	"github.com/hashicorp/memberlist"
)

// DropBroadcasts discards the membership changes that this node has yet to gossip. It is for nodes that
// start together and learn of each other by [Gossip.Join]: each would otherwise announce every other one
// about ten times. A dropped change still spreads when members exchange their whole member lists, which
// they do periodically.
func (g *Gossip) DropBroadcasts() {
	// memberlist's broadcast queue is an unexported field, so it is reached by reflection. The queue is
	// safe for concurrent use. If a memberlist release renames the field, this method does nothing,
	// which only makes start-up slower, and TestDropBroadcastsEmptiesTheQueue fails.
	field := reflect.ValueOf(g.list).Elem().FieldByName("broadcasts")
	if field.IsValid() && field.Type() == reflect.TypeFor[*memberlist.TransmitLimitedQueue]() {
		(*memberlist.TransmitLimitedQueue)(field.UnsafePointer()).Reset()
	}
}
