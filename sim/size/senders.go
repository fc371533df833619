package size

import (
	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// origin identifies the searches that one user sends through one load to one group.
type origin struct{ load, group, user string }

// sender holds what is known about the searches of one origin. [scenario.File.Senders] lists them.
type sender struct {
	origin
	reach
	// principal is the user, role or group to which the searches are charged. It is "" if they lack
	// the user or role that the group's buckets need, and then no limit applies to them.
	principal string
	account   int32 // Senders with the same group and principal have the same account number.

	spec    *scenario.Load
	rows    []scenario.Traced // This is the whole trace of the load, not only this sender's part.
	untimed bool              // Some of its traced searches lack a duration.
}

// reach counts the searches that arrive in a group, and how many of them have a user, a role and a
// shard to search. A generated load has no list of searches, so each of its users counts as one.
type reach struct{ all, withUser, withRole, withShards int }

func (r *reach) include(other reach) {
	r.all += other.all
	r.withUser += other.withUser
	r.withRole += other.withRole
	r.withShards += other.withShards
}

// bucketed returns how many of the searches are charged to a bucket of a group, and whether they
// need a "user" or a "role" for that.
func (r reach) bucketed(g *scenario.Group) (count int, needs string) {
	switch g.By {
	case cluster.ByUsername:
		return r.withUser, "user"
	case cluster.ByRole:
		return r.withRole, "role"
	}
	return r.all, ""
}

// inGroup returns what one load sends to a group. If the load is "", it covers all loads.
func (c *count) inGroup(group, load string) reach {
	return c.reachOf(&subject{origin: origin{load: load}}, group)
}

// reachOf returns what a subject sends to a group.
func (c *count) reachOf(s *subject, group string) (sum reach) {
	for i := range c.senders {
		if from := &c.senders[i]; from.group == group && s.selects(from.origin) {
			sum.include(from.reach)
		}
	}
	return sum
}

// hasGoal reports whether a goal names a group, or is about some of its searches.
func (c *count) hasGoal(group string, all goals) bool {
	return all.any(func(g goal) bool { return g.group == group || c.reachOf(&g.subject, group).all > 0 })
}

// canProtect reports whether a group's limit can hold back other searches than those that the goals
// protect. It cannot if they all share one bucket.
func (c *count) canProtect(group *scenario.Group, all goals) bool {
	var victims, others bool
	for _, s := range c.senders {
		if s.group == group.Name {
			victim := all.any(func(g goal) bool { return g.protects() && g.selects(s.origin) })
			victims, others = victims || victim, others || !victim
		}
	}
	return others && (!victims || group.By == cluster.ByUsername || group.By == cluster.ByRole)
}
