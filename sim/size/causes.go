package size

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

func unreached(f *scenario.File, group string) error {
	if slices.ContainsFunc(f.Rules, func(r scenario.Rule) bool { return r.Group == group }) {
		return fmt.Errorf("no search reaches group %q, so it cannot be sized: compare the users, roles and indices of its rules with those of the loads", group)
	}
	return fmt.Errorf("no search reaches group %q, so it cannot be sized: add a rule for it, or name it as the group of a load", group)
}

// onlyLimitsVary reports whether all lines share the count.
func (q *Question) onlyLimitsVary() bool {
	return !slices.ContainsFunc(q.axes, func(a axis) bool { return !a.limit })
}

func (q *Question) checkGoalsHaveSearches() error {
	for _, g := range q.goals {
		if q.onlyLimitsVary() && g.group != "" && q.count.inGroup(g.group, "").all == 0 {
			return unreached(q.file, g.group)
		}
	}
	return nil
}

func checkProfile(f *scenario.File) error {
	switches, err := f.NodeSwitches()
	if err != nil {
		return err
	}
	for _, g := range f.Groups {
		made := g.Create()
		made.ID = g.Name
		if err := switches.DimensionKey.Create(made).Validate(); err != nil {
			return fmt.Errorf("group %q is invalid under profile %s: %w", g.Name, f.Profile, err)
		}
	}
	return nil
}

// enforce sizes limits that are only monitored as if they were enforced, unless modes are compared.
func (q *Question) enforce() (err error) {
	override := func(path, value, remark string) {
		if q.limits() && !slices.Contains(q.paths(), path) {
			q.enforcing = append(q.enforcing, path+"="+value)
			q.remarks = append(q.remarks, remark)
		}
	}
	if mode := modeOf(q.file.Filled()); mode != cluster.Enabled {
		override("cluster.settings."+cluster.SettingMode, string(cluster.Enabled), fmt.Sprintf("Workload management is %s in the file; it is sized as if enabled.", mode))
	}
	for _, g := range q.file.Groups {
		if g.ResiliencyMode == cluster.Monitor && q.asks(&g) {
			override("groups."+g.Name+".resiliency_mode", string(cluster.Enforced), fmt.Sprintf("Group %q is in monitor mode; it is sized as if enforced.", g.Name))
		}
	}
	if q.enforcing != nil {
		q.file, err = q.file.Set(q.enforcing...)
	}
	return err
}

func modeOf(f *scenario.File) cluster.Mode {
	return cluster.Mode(f.Cluster.Settings[cluster.SettingMode])
}

// whyInert returns why the compared limits cannot affect the goals in a filled file, or nil.
func (q *Question) whyInert(f *scenario.File) error {
	if !q.limits() {
		return nil
	}
	c := q.count
	if !q.onlyLimitsVary() {
		c = countOf(f, q.options.Seed, q.options.Down)
	}
	// A limit can change the latency of other searches, but throttles only its own.
	affected := len(q.goals) == 0 || slices.ContainsFunc(q.goals, func(g goal) bool { return g.figure.name != "throttled" })
	var cause error
	for _, group := range f.Groups {
		if !q.asks(&group) {
			continue
		}
		if err := whyUnlimited(f, &group, c.inGroup(group.Name, "")); err != nil {
			return err
		}
		for _, g := range q.goals {
			s := c.reachOf(&g.subject, group.Name)
			err := whyUnlimited(f, &group, s)
			affected = affected || err == nil
			if s.all == 0 {
				cause = fmt.Errorf("no search from %s reaches group %q, so its limit cannot affect the goal", g.described, group.Name)
			} else if err != nil {
				cause = fmt.Errorf("%s: %w", g.described, err)
			}
		}
	}
	if affected {
		return nil
	}
	return cause
}

func whyUnlimited(f *scenario.File, g *scenario.Group, s reach) error {
	switch count, needs := s.bucketed(g); {
	case s.all == 0:
		return unreached(f, g.Name)
	case count == 0:
		return fmt.Errorf("group %q has per-%s buckets, but the searches have no %[2]s, so no limit applies: give them one, or set by: group", g.Name, needs)
	case s.withShards == 0:
		return fmt.Errorf("searches in group %q match no index and return immediately, so it cannot be sized", g.Name)
	case g.ResiliencyMode == cluster.Monitor:
		return fmt.Errorf("a limit in monitor mode is never chosen for group %q", g.Name)
	case modeOf(f) != cluster.Enabled:
		return fmt.Errorf("no limit applies while workload management is %s", modeOf(f))
	}
	return nil
}

// lossWarnings belong beside the recommendation: a search that is lost in one way is neither slow
// nor lost in another, so it helps to meet a goal.
func (q *Question) lossWarnings(chosen *line) (all []string) {
	for _, g := range q.goals {
		s := result.Together(chosen.Runs(g.name))
		if chosen.failing == "" && s.Share(s.Failed) > 0.01 {
			all = append(all, fmt.Sprintf("Warning: %s of the searches in %s are rejected or fail.", result.Percent(s.Share(s.Failed)), g.described))
		}
		bounded := slices.ContainsFunc(q.goals, func(other goal) bool { return other.name == g.name && other.needsPermits() })
		if chosen.Meets && !bounded && s.Share(s.Refused) > 0.01 {
			all = append(all, fmt.Sprintf("Warning: %s of the searches in %s are throttled; to bound that, add a goal on throttled.", result.Percent(s.Share(s.Refused)), g.described))
		}
	}
	return slices.Compact(all)
}

// warnings returns what makes the answer less trustworthy.
func (q *Question) warnings(chosen *line) (all []string) {
	warn := func(format string, args ...any) {
		if text := "Warning: " + fmt.Sprintf(format, args...) + "."; !slices.Contains(all, text) {
			all = append(all, text)
		}
	}
	for _, text := range q.imported().Warnings {
		warn("%s", text)
	}
	for _, l := range q.lines {
		if l.inert != nil {
			warn("%v", l.inert)
		}
	}
	for _, g := range chosen.file.Groups {
		s := q.count.inGroup(g.Name, "")
		if count, needs := s.bucketed(&g); q.asks(&g) && count > 0 && count < s.all {
			some := "some"
			if len(chosen.file.Load) == 1 { // the reaches of several loads may count different things
				some = result.Percent(1-float64(count)/float64(s.all)) + " of the"
			}
			warn("%s searches in group %q have no %s and are never throttled", some, g.Name, needs)
		}
	}
	for _, l := range chosen.file.Load {
		bounded := slices.ContainsFunc(q.goals, func(g goal) bool { return g.name == l.Name && g.figure.name == "partial" })
		if s := result.Together(chosen.Loads[l.Name]); len(q.goals) > 0 && !bounded && s.Share(s.Partial) > 0.0005 {
			warn("%s of the searches in load %q return partial results; a goal such as '%[2]s.partial < 1%%' bounds them", result.Percent(s.Share(s.Partial)), l.Name)
		}
	}
	if !q.bisect && q.oneNodeLimit() && len(q.goals) > 0 && (chosen.Meets || chosen.failing != "") {
		all = append(all, "Only the listed limits were tried; use --goal without --set to search all limits.")
	}
	const most = 5 // wlmsim validate has all
	ofFile := q.file.For(cmp.Or(q.options.Profile, q.file.Filled().Profile)).Warnings()
	for _, w := range ofFile[:min(len(ofFile), most)] {
		warn("%s", strings.TrimPrefix(w.Message, "warning: "))
	}
	return all
}

func (q *Question) imported() *scenario.Imported {
	return cmp.Or(q.file.Imported, &scenario.Imported{})
}
