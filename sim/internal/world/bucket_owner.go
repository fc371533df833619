package world

import (
	"fmt"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/throttleby"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// ownerOf returns the node that owns a shared bucket now. While a change of the members spreads, nodes
// disagree on that, so the newest cluster state that any running node has published decides.
func (w *world) ownerOf(b scenario.SharedBucket) ([]*member, error) {
	state := cluster.Empty()
	for _, inc := range running(w.clusterOf(b.Group).members.List()) {
		if s := inc.node.State(); s.Version() > state.Version() {
			state = s
		}
	}
	g := state.GroupNamed(b.Group)
	if g == nil {
		return nil, fmt.Errorf("there is currently no group %s", b.Group)
	}
	by := cluster.ByGroup
	if g.Throttling != nil {
		by = g.Throttling.Dimension()
	}
	_, sharedLimit := g.Throttling.Limits()
	// The nodes normally see the names of users and roles with a prefix (see [player.Mark]), and
	// choose the owner by that name. Other principals have no prefix.
	if throttleby.NeedsSecurityPlugin(by) {
		b.Principal = w.player.Principals.Marked(b.Principal)
	}
	owner, err := b.Owner(w.switches, g.ID, by, sharedLimit, state.Owners())
	if err != nil {
		return nil, err
	}
	return w.resolve(owner)
}
