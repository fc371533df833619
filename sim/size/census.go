package size

import (
	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// origin identifies the searches that one user sends through one load to one group.
type origin struct{ load, group, user string }

// sender is an origin with its searches; see [scenario.File.Senders].
type sender struct {
	origin
	reach
	principal string // that its searches are charged to: a user, a role or the group; "": no bucket
	account   int32  // numbers the pairs of group and principal

	spec    *scenario.Load
	rows    []scenario.Traced // the load's whole trace
	inexact string            // why the count cannot tell which of its searches are throttled, or ""
}

// reach counts the searches of a trace, or the users of a generated load.
type reach struct{ all, withUser, withRole, withShards int }

func (r *reach) include(other reach) {
	r.all += other.all
	r.withUser += other.withUser
	r.withRole += other.withRole
	r.withShards += other.withShards
}

// bucketed returns how many have a bucket in a group, and what that takes.
func (r reach) bucketed(g *scenario.Group) (count int, needs string) {
	switch g.By {
	case cluster.ByUsername:
		return r.withUser, "user"
	case cluster.ByRole:
		return r.withRole, "role"
	}
	return r.all, ""
}

// inGroup sums the senders in a group: those of one load, or of all for "".
func (c *count) inGroup(group, load string) reach {
	return c.reachOf(&subject{origin: origin{load: load}}, group)
}

// reachOf sums the senders of a subject in a group.
func (c *count) reachOf(s *subject, group string) (sum reach) {
	for i := range c.senders {
		if from := &c.senders[i]; from.group == group && s.selects(from.origin) {
			sum.include(from.reach)
		}
	}
	return sum
}
