package size

import (
	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/throttleby"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

// origin identifies the searches that one user sends through one load to one group.
type origin struct{ load, group, user string }

// sender summarizes the searches that one user sends through one load to one group. If the group is
// limited per role, they are split further, by the role whose permits they use.
type sender struct {
	origin
	traffic
	// principal is the user, role or group whose permits the searches use. It is "" if the group is limited
	// per user or per role and the searches have none. No limit applies to them then.
	principal string
	// account is a number for the pair of group and principal (the user, role or group whose permits are
	// used). Senders with the same account compete for permits.
	account int32
	perUser bool // The group is limited per user.

	spec *scenario.Load
	// rows has all logged searches that the load replays, including those of other users and groups.
	rows           []scenario.Traced
	lacksDurations bool // The log gives no duration for some of these searches.
	// sharesTurns is true if only a simulation can tell which node receives each search; see [load.Plan.Predictable].
	// For example, the clients retry, or several loads share one round-robin balancer.
	sharesTurns bool
}

// traffic counts the searches that reach a group, and how many of them have a user, a role, and at least
// one shard to search. A generated load has no list of searches, so each of its users counts as one search.
type traffic struct {
	all, withShards int
	// withName counts the searches that have a user, a role, and so on, in the order of [throttleby.All].
	withName [throttleby.Count]int
}

// chargedNames has the names under which the throttle would count a search: one for each value of a group's "by"
// setting, such as username or role, in the order of [throttleby.All]. An entry is "" if the search has no such
// name, for example no role.
type chargedNames [throttleby.Count]string

// nameCache gets the [chargedNames] of searches from the throttle. For each user, it caches the result for the
// roles that the user had most recently. The cache is needed because a log has millions of searches, and in most
// profiles the throttle joins and splits strings to find the names.
type nameCache struct {
	switches wlm.Switches
	byUser   map[string]cachedNames
}

type cachedNames struct {
	principal throttleby.Principal
	names     chargedNames
}

func newNameCache(f *scenario.File) *nameCache {
	switches, _ := f.NodeSwitches() // An invalid switch is reported later, by newCandidate.
	return &nameCache{switches: switches, byUser: map[string]cachedNames{}}
}

func (c *nameCache) of(p throttleby.Principal) chargedNames {
	cached, known := c.byUser[p.User]
	if known && cached.principal.Equal(p) {
		return cached.names
	}
	cached.principal = p
	for i, by := range throttleby.Keys[cluster.Attribute]() {
		cached.names[i] = c.switches.ChargedName(wlm.Principal(p), by)
	}
	c.byUser[p.User] = cached
	return cached.names
}

// oneSearch returns the [traffic] that consists of a single search. shards is how many shards that search covers.
func oneSearch(names chargedNames, shards int) traffic {
	r := traffic{all: 1}
	if shards > 0 {
		r.withShards = 1
	}
	for i, name := range names {
		if name != "" {
			r.withName[i] = 1
		}
	}
	return r
}

func (r *traffic) add(other traffic) {
	r.all += other.all
	for i, n := range other.withName {
		r.withName[i] += n
	}
	r.withShards += other.withShards
}

// chargeable returns how many of the searches a group's limit applies to. A per-user limit only applies to
// searches that have a user, and a per-role limit to those with a role. needs is then "user" or "role".
func (r traffic) chargeable(g *scenario.Group) (count int, needs string) {
	for i, attribute := range throttleby.All() {
		if attribute.Key == string(g.By) {
			return r.withName[i], attribute.Noun
		}
	}
	return r.all, ""
}

// trafficTo counts the searches that the named load sends to a group. If load is "", it counts those of all loads.
func (c *inFlightCount) trafficTo(group, load string) traffic {
	return c.trafficOf(&subject{load: load}, group)
}

// trafficOf counts the searches that reach a group, including only those that the filter s selects.
func (c *inFlightCount) trafficOf(s *subject, group string) (sum traffic) {
	for i := range c.senders {
		if from := &c.senders[i]; from.group == group && s.selects(from.origin) {
			sum.add(from.traffic)
		}
	}
	return sum
}

// hasGoal reports whether any goal names the group, or is about a load or user with searches in that group.
func (c *inFlightCount) hasGoal(group string, all goals) bool {
	return all.any(func(g goal) bool { return g.group == group || c.trafficOf(&g.subject, group).all > 0 })
}

// spansGroups reports whether the searches of a goal are in several groups.
func (c *inFlightCount) spansGroups(g goal) bool {
	groups := map[string]bool{}
	for _, s := range c.senders {
		if s.group != "" && g.selects(s.origin) {
			groups[s.group] = true
		}
	}
	return len(groups) > 1
}

// canProtect reports whether a limit on the group can protect some searches from others, as the goal
// web.p95 < 1s demands for web's searches. Both of these must hold:
//
//   - The group has other searches than web's, so there is something to throttle.
//   - If web's searches are in the group too, it is limited per user or per role. A limit on the whole
//     group would throttle both kinds alike.
func (c *inFlightCount) canProtect(group *scenario.Group, all goals) bool {
	var victims, others bool
	for _, s := range c.senders {
		if s.group == group.Name {
			victim := all.any(func(g goal) bool { return g.protectsVictim() && g.selects(s.origin) })
			victims = victims || victim
			others = others || !victim
		}
	}
	return others && (!victims || throttleby.PerPrincipal(group.By))
}
