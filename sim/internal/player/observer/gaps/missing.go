package gaps

import (
	"cmp"
	"maps"
	"slices"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/sim/scenario/expression"
)

// anyNumber stands for an unknown number of missing searches.
const anyNumber = 1 << 30

// Missing describes the searches that a file's loads lack.
type Missing struct {
	// Gaps has at least one element.
	Gaps []scenario.Gap

	file   *scenario.File
	most   int             // how many searches are missing at most
	loads  map[string]bool // the loads that lack searches
	groups map[string]bool // the groups that those searches may belong to
	// groupsOf has the groups to which each load sends searches.
	groupsOf map[string]map[string]bool
	// changesLimits is true if a step can change which limit applies to a search.
	changesLimits bool
}

// Of returns what a file lacks, or nil if its loads are not known to lack searches. The file must have its defaults
// filled in.
func Of(f *scenario.File) *Missing {
	all := slices.DeleteFunc(f.Gaps(), func(g scenario.Gap) bool { return len(g.Loads) == 0 })
	if len(all) == 0 {
		return nil
	}
	m := &Missing{Gaps: all, file: f, loads: map[string]bool{}, groups: map[string]bool{}, groupsOf: map[string]map[string]bool{}}
	m.changesLimits = slices.ContainsFunc(f.Steps, func(s scenario.Step) bool { return s.ChangesLimits() })

	tagger := f.Tagger()
	for i := range f.Load {
		l := &f.Load[i]
		m.groupsOf[l.Name] = map[string]bool{}
		for s := range f.Senders(l) {
			m.groupsOf[l.Name][cmp.Or(s.Group, tagger.Group(s.User, s.Roles, s.Index))] = true
		}
	}
	for _, gap := range all {
		m.add(gap)
	}
	return m
}

func (m *Missing) add(gap scenario.Gap) {
	n, known := gap.MostMissing()
	if !known {
		n = anyNumber
	}
	m.most = min(m.most+n, anyNumber)

	for _, l := range m.file.Load {
		if !slices.Contains(gap.Loads, l.Name) {
			continue
		}
		m.loads[l.Name] = true
		for _, g := range m.file.Groups {
			// Unless the load names a group, a missing search can be of a group that no logged search has.
			if gap.Concerns(g.Name) && (l.Group == "" || m.groupsOf[l.Name][g.Name]) {
				m.groups[g.Name], m.groupsOf[l.Name][g.Name] = true, true
			}
		}
	}
}

// Moment says when an expression must have its result.
type Moment int

// These are the values of [Moment].
const (
	AtEnd       Moment = iota // when no search is in flight
	AtStep                    // at the moment of the data that are given
	AtAnyMoment               // throughout the run, of which only the end is given
)

// CouldChange reports whether an expression could have another result if the missing searches had been sent. env has
// the data of the run, and vars has the variables that were made from env.
func (m *Missing) CouldChange(program *expression.Program, env expression.Env, vars map[string]any, moment Moment) bool {
	env = env.Cached()
	responses := program.Responses()
	isAffected := func(s scenario.Step) bool {
		return slices.Contains(responses, s.ID()) && m.Affects(&s.Action, program, env)
	}
	if len(responses) > 0 && slices.ContainsFunc(m.file.Steps, isAffected) {
		return true
	}

	holds := func(env expression.Env) bool {
		changed := maps.Clone(vars)
		maps.Copy(changed, m.file.VarsFor(nil, env))
		result, _ := program.Holds(changed) // The run reports any error.
		return result
	}
	observed, full := holds(env), m.groupsThatCouldFill(env)
	// In a request queue, a missing search can delay any number of others, which the alternatives do not cover.
	if sources := program.Sources(); m.file.HasQueue() && len(full) > 0 && (sources.Loads || sources.Counters) {
		return true
	}
	most := m.most
	if moment == AtAnyMoment { // The end does not show how close an earlier moment came to a bound.
		most = anyNumber
	}
	// An expression can compare two loads, so each load is also changed alone.
	for _, only := range append(slices.Sorted(maps.Keys(env.Loads)), "") {
		for _, fate := range []fate{servedAtOnce, servedSlowly, throttled, failed} {
			for _, n := range []int{1, most} {
				other := alternative{Missing: m, n: n, fate: fate, onlyLoad: only, full: full, atEnd: moment == AtEnd}
				if holds(other.apply(env)) != observed {
					return true
				}
			}
		}
	}
	return false
}

// Affects reports whether the missing searches could change what an expression reads of a step's response.
func (m *Missing) Affects(step *scenario.Action, program *expression.Program, env expression.Env) bool {
	if step.GetStats != nil {
		return m.reaches(step.GetStats.Group)
	}
	s := step.Search
	if s == nil {
		return false
	}
	group := cmp.Or(s.Group, m.file.Tagger().Group(s.User, m.file.Users[s.User], s.Index))
	return m.changesLimits || m.groupsThatCouldFill(env)[group] || program.Reads("took") || program.Reads("timed_out")
}

// reaches reports whether a missing search can belong to a group. The name "" stands for all groups.
func (m *Missing) reaches(group string) bool {
	return group == "" || m.changesLimits || m.groups[group]
}

// groupsThatCouldFill returns the groups whose limit the missing searches could reach, given the peaks in env.
func (m *Missing) groupsThatCouldFill(env expression.Env) map[string]bool {
	full := map[string]bool{}
	for _, g := range m.file.Groups {
		couldFill := func(node string) bool {
			permits, err := env.Permits(node, g.Name)
			return err != nil || permits.Peak+m.most > int(g.NodeLimit)
		}
		if m.groups[g.Name] && (g.SharedLimit > 0 || (g.NodeLimit > 0 && slices.ContainsFunc(m.file.NodeNames(), couldFill))) {
			full[g.Name] = true
		}
	}
	return full
}

// enforcedLimit returns the most permits that a bucket of a group can hold on a node, or false if that has no bound.
func (m *Missing) enforcedLimit(group string) (limit int, bounded bool) {
	i := slices.IndexFunc(m.file.Groups, func(g scenario.Group) bool { return g.Name == group })
	if i < 0 || m.changesLimits {
		return 0, false
	}
	g := &m.file.Groups[i]
	return int(max(0, g.NodeLimit) + max(0, g.SharedLimit)), g.NodeLimit > 0 && g.ResiliencyMode != cluster.Monitor
}
