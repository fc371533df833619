package size

import (
	"cmp"
	"slices"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// census counts the senders of each load in each group; see [scenario.File.Senders].
type census map[membership]*senders

type membership struct{ load, group string }

type senders struct{ all, withUser, withRole, withShards int }

func takeCensus(f *scenario.File) census {
	c, tagger, shards := census{}, f.Tagger(), map[string]int{}
	for i := range f.Load {
		for s := range f.Senders(&f.Load[i]) {
			key := membership{f.Load[i].Name, cmp.Or(s.Group, tagger.Group(s.User, s.Roles, s.Index))}
			if c[key] == nil {
				c[key] = &senders{}
			}
			if _, known := shards[s.Index]; !known {
				shards[s.Index] = f.Cluster.Shards(s.Index)
			}
			c[key].include(senders{1, min(1, len(s.User)), min(1, len(s.Roles)), min(1, shards[s.Index])})
		}
	}
	return c
}

func (s *senders) include(other senders) {
	s.all += other.all
	s.withUser += other.withUser
	s.withRole += other.withRole
	s.withShards += other.withShards
}

// inGroup sums the senders in a group: those of one load, or of all for "".
func (c census) inGroup(group, load string) (sum senders) {
	for key, s := range c {
		if key.group == group && (load == "" || key.load == load) {
			sum.include(*s)
		}
	}
	return sum
}

// bucketed returns how many senders have a bucket in a group, and what that takes.
func (s senders) bucketed(g *scenario.Group) (count int, needs string) {
	switch g.By {
	case cluster.ByUsername:
		return s.withUser, "user"
	case cluster.ByRole:
		return s.withRole, "role"
	}
	return s.all, ""
}

// isLoad reports whether a goal's name is that of a load, which hides a group of that name.
func (q *Question) isLoad(name string) bool {
	return slices.ContainsFunc(q.file.Load, func(l scenario.Load) bool { return l.Name == name })
}

// subject returns the senders in a group that a goal is about.
func (q *Question) subject(c census, g goal, group string) senders {
	switch {
	case q.isLoad(g.name):
		return c.inGroup(group, g.name)
	case g.name == group:
		return c.inGroup(group, "")
	}
	return senders{}
}
