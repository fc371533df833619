package control

import (
	"fmt"
	"strings"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/throttleby"
	"github.com/wlmsim/wlmsim/wlm"
)

// whyIgnored returns [Group.NotEnforced] for a group that has a limit. After a restart with other flags, a stored
// limit can be invalid under the new profile, or apply to no search because of --no-principals.
func (a Agent) whyIgnored(g *cluster.Group) string {
	switches := &a.Node.Throttle().Switches
	if faults := g.Faults(switches.DimensionKey); len(faults) > 0 {
		return fmt.Sprintf("group %q has stored settings that are invalid under this --profile or --strict (%s); set its limit again, or if that fails, first set it to 0",
			g.Name, strings.Join(faults, "; "))
	}
	by, perPrincipal := throttleby.Lookup(g.Throttling.Dimension())
	if a.NoPrincipals && perPrincipal && by.Source != throttleby.Request {
		return fmt.Sprintf("group %q is limited by %s, but with --no-principals no search has a %s", g.Name, by.Key, by.Noun)
	}
	if g.ResiliencyMode == cluster.Monitor && switches.Monitor == wlm.MonitorObserves {
		return fmt.Sprintf("group %q has resiliency_mode monitor, so searches over its limit run without a permit", g.Name)
	}
	return ""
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
