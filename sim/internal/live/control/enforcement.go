package control

import (
	"errors"
	"fmt"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/throttleby"
	"github.com/wlmsim/wlmsim/wlm"
)

// whyIgnored returns [Group.NotEnforced] for a group in a cluster state. After a restart with other flags, a stored
// limit can be invalid under the new profile, or apply to no search because of --no-principals.
func (a Agent) whyIgnored(g *cluster.Group, state *cluster.State) string {
	on := wlm.ConditionsIn(state)
	on.Off = false // [NotEnforced] names the WLM mode once for all groups.
	limit, err := a.Node.Throttle().Switches.LimitOf(g, on)
	if invalid, is := errors.AsType[wlm.InvalidGroupError](err); is {
		return fmt.Sprintf("group %q has stored settings that are invalid under this --profile or --strict (%s); set its limit again, or if that fails, first set it to 0",
			g.Name, invalid)
	}
	if errors.Is(err, wlm.ErrNoOwner) {
		return fmt.Sprintf("group %q has only a shared limit, and the cluster has no data node to grant its permits", g.Name)
	}

	by, perPrincipal := throttleby.Lookup(limit.By)
	if a.NoPrincipals && perPrincipal && by.Source != throttleby.Request {
		return fmt.Sprintf("group %q is limited by %s, but with --no-principals no search has a %s", g.Name, by.Key, by.Noun)
	}
	if limit.Monitored {
		return fmt.Sprintf("group %q has resiliency_mode monitor, so searches over its limit run without a permit", g.Name)
	}
	return ""
}

// whyQueueIsOff returns [Group.QueueOff] for a group in a cluster state.
func (a Agent) whyQueueIsOff(g *cluster.Group, state *cluster.State) string {
	if g.Queue.Size() == 0 {
		return ""
	}
	throttle := a.Node.Throttle()
	if err := throttle.CheckQueue(); err != nil {
		return err.Error()
	}
	switch limit, _ := throttle.Switches.LimitOf(g, wlm.Conditions{HasOwners: state.HasOwners}); { // Without a limit, it is zero.
	case limit.Queue > 0:
		return ""
	case limit.SharedLimit > 0:
		return "a shared_limit turns the queue off"
	case limit.Monitored:
		return "the group has resiliency_mode monitor"
	}
	return "the group has no node_limit"
}

// IdleQueue returns a sentence if the group has a request queue in which no search can wait, and otherwise "".
func (g Group) IdleQueue() string {
	if g.QueueOff == "" {
		return ""
	}
	return fmt.Sprintf("no search of group %q waits in its queue of %d, because %s", g.Name, g.Queue, g.QueueOff)
}

// NotEnforced returns a sentence for each setting that keeps a node from enforcing limits: first the WLM mode in
// the node's report r, if that turns all limits off, and then the reason of each given group whose own limit is not
// enforced. It returns nil if there is no such setting.
func NotEnforced(r *Report, groups ...Group) (notes []string) {
	if r.enforcesNothing() {
		notes = append(notes, fmt.Sprintf("no limit is enforced: the setting %s is %s, not %s",
			cluster.SettingMode, r.Mode, cluster.Enabled))
	}
	for _, g := range groups {
		if g.NotEnforced != "" {
			notes = append(notes, "the limit is not enforced: "+g.NotEnforced)
		}
	}
	return notes
}

// enforcesNothing reports whether the node's WLM mode turns all limits off. If no node has reported,
// the mode is unknown.
func (r *Report) enforcesNothing() bool { return r.Mode != "" && r.Mode != cluster.Enabled }
