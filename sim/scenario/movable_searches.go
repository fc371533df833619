package scenario

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/internal/scenariotime"
	"github.com/wlmsim/wlmsim/wlm"
)

// MovableSearch is a search of a file whose workload group the groups' random IDs can decide, in a cluster with the
// security plugin; see [coordinator.RuleSet.OtherGroups].
type MovableSearch struct {
	Source      string // what sends the search, such as `load "web"`
	User, Index string
	Group       string   // the name of the group with the best score, or "" for none
	Others      []string // the groups that the search can get instead

	path string // the place of Source in the file
}

// MovableSearches returns one example for each load or search step that sends a [MovableSearch]. It does not depend
// on a seed.
func (f *File) MovableSearches() (movable []MovableSearch) {
	periods := f.rulePeriods()
	if len(periods) == 0 {
		return nil
	}
	named := f.namedUsers()

	for _, l := range f.Filled().Load {
		clusters := []string{f.RemoteOf(l.Via.Word)}
		for i, node := range l.Via.Nodes {
			clusters = append(clusters[:i], f.RemoteOf(node))
		}
		sent := timeSpan{l.From, l.From + l.For}
		if l.Trace != "" {
			sent.until = Duration(scenariotime.Max)
		}
		if m, found := findMovable(periods, named, clusters, sent, f.Senders(&l)); found {
			m.Source, m.path = fmt.Sprintf("load %q", l.Name), "load."+l.Name
			movable = append(movable, m)
		}
	}

	contexts := f.searchContexts()
	for i, a := range slices.Concat(f.actions(InRun), f.actions(InExplore)) {
		if a.Search == nil {
			continue
		}
		senders := slices.Values(contexts.senders(a.Search))
		if m, found := findMovable(periods, named, []string{f.RemoteOf(a.Search.Via)}, f.spanOfAction(i), senders); found {
			m.Source, m.path = fmt.Sprintf("search %q", a.ID()), "explore"
			if i < len(f.Steps) {
				m.path = fmt.Sprintf("steps[%d]", i)
			}
			movable = append(movable, m)
		}
	}
	return movable
}

// movableNotes returns one note if the file has a [MovableSearch].
func (f *File) movableNotes() []Warning {
	movable := f.MovableSearches()
	if len(movable) == 0 {
		return nil
	}
	describe := func(group string) string {
		if group == "" {
			return "no group"
		}
		return fmt.Sprintf("group %q", group)
	}
	m := movable[0]
	simulated := "Here the seed draws the IDs, so try --seeds 1..100"
	switch {
	case m.User == "":
		simulated = "This run cannot show that, because the search has no user where the rules see it"
	case len(f.GroupIDs) > 0:
		simulated = "Here group_ids gives IDs; to draw others, add --set 'group_ids={}'"
	case f.Explore != nil:
		simulated = "Here the seed draws the IDs, so try others, as with --set seed=1"
	}
	return []Warning{f.warning(m.path,
		"with the security plugin, the groups' random IDs decide whether %s on index %q gets %s or %s, because their rules overlap. "+
			"%s. To be safe, let only one group's rules match each search",
		m.Source, m.Index, describe(m.Group), describe(m.Others[len(m.Others)-1]), simulated)}
}

type timeSpan struct{ from, until Duration }

// spanOfAction returns when an action can start. i counts the steps, and then the actions of the exploration.
func (f *File) spanOfAction(i int) timeSpan {
	if i >= len(f.Steps) {
		return timeSpan{0, Duration(scenariotime.Max)}
	}
	s := &f.Steps[i]
	if s.After != "" || s.Times > 0 {
		return timeSpan{s.At, Duration(scenariotime.Max)}
	}
	return timeSpan{s.At, s.latestAt()}
}

// rulePeriod is a time in which the nodes of one cluster can have certain rules. Its groups have their names as IDs.
type rulePeriod struct {
	timeSpan
	remote string // the cluster's alias, or "" for the local cluster
	rules  coordinator.RuleSet
}

// rulePeriods returns the periods of the declared rules, and of those after each step that changes them. It returns
// nil if the groups' IDs cannot matter.
func (f *File) rulePeriods() (periods []rulePeriod) {
	switches, _ := f.NodeSwitches() // Parse has rejected invalid switches.
	actions := slices.Concat(f.actions(InRun), f.actions(InExplore))
	declared := slices.Clone(f.Rules)
	for i := range f.Remotes {
		_, rules := f.Remotes[i].Qualified()
		declared = append(declared, rules...)
	}
	groups := map[string]bool{}
	for _, r := range declared {
		groups[r.Group] = true
	}
	var edits []int
	staysDisabled := cluster.Mode(f.Cluster.Settings[cluster.SettingMode]) == cluster.Disabled && len(f.Remotes) == 0
	for i, a := range actions {
		staysDisabled = staysDisabled && a.PutSettings == nil
		if a.PutRule != nil {
			groups[a.PutRule.Group] = true
		}
		if (a.PutRule != nil || a.DeleteRule != nil) && !slices.ContainsFunc(a.Expect, expectsFailure) {
			edits = append(edits, i)
		}
	}
	if switches.RuleMatch != wlm.MatchPooled || len(groups) < coordinator.MinGroupsForTie || staysDisabled {
		return nil
	}
	slices.SortStableFunc(edits, func(a, b int) int {
		return cmp.Compare(f.spanOfAction(a).until, f.spanOfAction(b).until)
	})

	for _, remote := range append([]string{""}, f.aliases()...) {
		stored := fileRules{isHere: func(group string) bool { return f.RemoteOf(group) == remote }}
		for i := range declared {
			stored.put(&declared[i])
		}
		current := rulePeriod{remote: remote, rules: coordinator.RuleSet{}.Refreshed(stored.rules, &switches)}
		for _, i := range edits {
			if a := actions[i]; a.PutRule != nil {
				stored.put(&a.PutRule.Rule)
			} else {
				stored.remove(a.DeleteRule.Name)
			}
			edited := f.spanOfAction(i)
			current.until = edited.until + f.ruleRefresh()
			periods = append(periods, current)
			current.from, current.rules = edited.from, current.rules.Refreshed(stored.rules, &switches)
		}
		current.until = Duration(scenariotime.Max)
		periods = append(periods, current)
	}
	return periods
}

// ruleRefresh returns the longest time for which a node can keep a rule that has changed.
func (f *File) ruleRefresh() Duration {
	if ms, err := strconv.Atoi(string(f.Cluster.Settings[cluster.SettingRuleRefresh])); err == nil {
		return Duration(time.Duration(ms) * time.Millisecond)
	}
	return Duration(cluster.Empty().RuleRefresh())
}

// expectsFailure reports whether an expectation is an HTTP status of an error.
func expectsFailure(e Expression) bool { return len(e) == 3 && (e[0] == '4' || e[0] == '5') }

// fileRules has the stored rules of one cluster, as a file's steps change them. A rule's name is its ID.
type fileRules struct {
	isHere func(group string) bool
	rules  []*cluster.Rule // A change replaces this slice, and leaves the old one intact.
	writes int64
}

// put creates or updates a rule. An update changes only the lists that it gives.
func (s *fileRules) put(r *Rule) {
	rule := r.Cluster(r.Group)
	s.writes++
	rule.ID, rule.UpdatedAt = r.Name, s.writes
	if old := s.remove(r.Name); old != nil {
		keep := func(values *[]string, old []string) {
			if len(*values) == 0 {
				*values = old
			}
		}
		keep(&rule.IndexPatterns, old.IndexPatterns)
		keep(&rule.Usernames, old.Usernames)
		keep(&rule.Roles, old.Roles)
	}
	if s.isHere(r.Group) {
		s.rules = append(s.rules, &rule)
	}
}

// remove deletes a rule, and returns it. It returns nil if there is no such rule.
func (s *fileRules) remove(name string) *cluster.Rule {
	i := slices.IndexFunc(s.rules, func(r *cluster.Rule) bool { return r.ID == name })
	if i < 0 {
		return nil
	}
	old := s.rules[i]
	s.rules = slices.Concat(s.rules[:i], s.rules[i+1:])
	return old
}

// namedUsers has the users that a file's rules name. A load can have 100,000 users, and the rules treat all others
// alike, so only one of those needs to be matched.
type namedUsers struct {
	exact    map[string]bool
	prefixes []string
}

func (f *File) namedUsers() namedUsers {
	rules := slices.Clone(f.Rules)
	for _, r := range f.Remotes {
		rules = append(rules, r.Rules...)
	}
	for _, a := range slices.Concat(f.actions(InRun), f.actions(InExplore)) {
		if a.PutRule != nil {
			rules = append(rules, a.PutRule.Rule)
		}
	}

	named := namedUsers{exact: map[string]bool{}}
	for _, r := range rules {
		for _, user := range r.Users {
			named.exact[user] = true
			if prefix, isPattern := strings.CutSuffix(user, "*"); isPattern {
				named.prefixes = append(named.prefixes, prefix)
			}
		}
	}
	return named
}

// representative returns "" for a user whom no rule can match, and otherwise the user. A node may trim a name that
// has a blank at an end, so such a name always stands for itself.
func (n namedUsers) representative(user string) string {
	begins := func(prefix string) bool { return strings.HasPrefix(user, prefix) }
	padded := user != "" && (user[0] <= ' ' || user[len(user)-1] <= ' ')
	if padded || n.exact[user] || slices.ContainsFunc(n.prefixes, begins) {
		return user
	}
	return ""
}

// findMovable returns the first movable one of some searches, which are sent to the given clusters during a span of
// time. It leaves Source and path empty.
func findMovable(
	periods []rulePeriod, named namedUsers, clusters []string, sent timeSpan, searches iter.Seq[Traced],
) (MovableSearch, bool) {
	seen := map[[3]string]bool{}
	for s := range searches {
		key := [3]string{named.representative(s.User), strings.Join(s.Roles, "\x00"), s.Index}
		if s.Group != "" || s.Index == anyIndex || seen[key] {
			continue
		}
		seen[key] = true
		for _, p := range periods {
			if p.from > sent.until || p.until < sent.from {
				continue
			}
			principal, index := wlm.Principal{User: s.User, Roles: s.Roles}, s.Index
			if !slices.Contains(clusters, p.remote) {
				principal, index = wlm.Principal{}, remoteIndices(s.Index, p.remote)
			}
			if others := p.rules.OtherGroups(principal, index); len(others) > 0 {
				return MovableSearch{User: principal.User, Index: s.Index, Group: p.rules.BestGroup(principal, index), Others: others}, true
			}
		}
	}
	return MovableSearch{}, false
}

// remoteIndices returns the index expression that a remote cluster gets for a cross-cluster search, or "".
func remoteIndices(expression, alias string) string {
	var indices []string
	for part := range strings.SplitSeq(expression, ",") {
		if aliases, index, isRemote := strings.Cut(part, ":"); isRemote && alias != "" && cluster.MatchPattern(aliases, alias) {
			indices = append(indices, index)
		}
	}
	return strings.Join(indices, ",")
}
