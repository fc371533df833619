package scenario

import (
	"cmp"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/wlm"
)

// Rules are not always matched against the index expression that a search names. For example, a point-in-time
// search is matched by the indices of its point in time. This file works out which indices the rules may see, for
// the warnings that a rule or limit never applies. If only a run can tell, it assumes that any index may be seen,
// so that no warning is false.

// anyIndex stands for an index expression that every pattern matches. No index can have this name.
const anyIndex = "\x00"

// rulesFor returns the rules that may match a search, on its coordinator or in a remote cluster. For a search of
// far:logs, the rules of the cluster far see the index logs, and no user or roles. Like [Tagger.appendMatching],
// rulesFor marks the rules as matched.
func (t *Tagger) rulesFor(s Traced) []*cluster.Rule {
	rules := t.appendMatching(nil, wlm.Principal{User: s.User, Roles: s.Roles}, s.Index, "")
	for part := range strings.SplitSeq(s.Index, ",") {
		aliases, index, isRemote := strings.Cut(part, ":")
		for _, r := range t.file.Remotes {
			if isRemote && cluster.MatchPattern(aliases, r.Alias) {
				rules = t.appendMatching(rules, wlm.Principal{}, index, r.Alias)
			}
		}
	}
	return rules
}

// searchContexts records the indices of a file's scrolls and points in time. A later search that uses one of these
// names no index itself, so the rules are matched against the recorded indices.
type searchContexts struct {
	file *File
	// indices maps the id of a step that opens a scroll or a point in time to the index expression that the rules
	// see for its later searches.
	indices map[string]string
}

func (f *File) searchContexts() searchContexts {
	c := searchContexts{f, map[string]string{}}
	actions := slices.Concat(f.actions(InRun), f.actions(InExplore))
	createsIndex := slices.ContainsFunc(actions, func(a *Action) bool { return a.CreateIndex != nil })
	declared := &f.Filled().Cluster
	for _, a := range actions {
		switch {
		case a.Search != nil && a.Search.Scroll > 0:
			// If a scroll names no index, record anyIndex, because the rules' index patterns are ignored for its
			// pages.
			c.indices[a.ID()] = cmp.Or(a.Search.Index, anyIndex)
		case a.OpenPit == nil:
		case createsIndex, strings.Contains(a.OpenPit.Index, ":"), f.RemoteOf(a.OpenPit.Via) != "":
			c.indices[a.ID()] = anyIndex
		default:
			c.indices[a.ID()] = strings.Join(declared.Resolve(a.OpenPit.Index), ",")
		}
	}
	return c
}

// senders returns the user, roles, index and group header that the rules see for a search step, and then for each
// of its terms lookups. [File.Senders] does the same for a load.
func (c searchContexts) senders(s *Search) (all []Traced) {
	own := cmp.Or(c.indices[cmp.Or(s.Pit, s.PageOf)], s.Index)
	for _, index := range append([]string{own}, s.Lookups...) {
		all = append(all, Traced{User: s.User, Roles: c.file.Users[s.User], Index: index, Group: s.Group})
	}
	return all
}
