package size

import (
	"fmt"
	"slices"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// noSearchesError returns the error for a workload group that no search reaches. Its advice depends
// on whether the group has a rule.
func noSearchesError(f *scenario.File, group string) error {
	if slices.ContainsFunc(f.Rules, func(r scenario.Rule) bool { return r.Group == group }) {
		return fmt.Errorf("no search reaches group %q, so it cannot be sized: compare the users, roles and indices of its rules with those of the loads",
			group)
	}
	return fmt.Errorf(
		"no search reaches group %q, so it cannot be sized: add a rule for it, or name it as the group of a load",
		group)
}

func (q *Question) checkGoalsHaveSearches() error {
	for _, g := range q.goals {
		if q.axes.onlyLimits() && g.group != "" && q.countAsLogged.trafficTo(g.group, "").all == 0 {
			return noSearchesError(q.file, g.group)
		}
	}
	return nil
}

// howToGroupSearches returns the advice for a goal on imported searches that are in no workload group. Such
// searches occur because wlmsim import makes up groups only for a cluster that has none. In a cluster with groups,
// searches may reach one of those groups in ways that the import cannot see.
func (q *Question) howToGroupSearches() string {
	const inCluster = "create a workload group without a limit in your cluster, add a rule for their indices, and import again"
	if q.file.Imported == nil {
		return "To size a limit for them, name a group in their load, or add a rule to the file. If the file is an import, " + inCluster
	}
	return "To size a limit for them, " + inCluster
}

// isImport reports whether the scenario comes from wlmsim import. An import that had nothing to guess or warn of omits
// the key "imported". So any scenario that replays a trace counts as an import.
func (q *Question) isImport() bool {
	return q.file.Imported != nil || len(q.countAsLogged.searches) > 0
}

// importHasUngroupedSearches reports whether the scenario is an import, and has searches that are in no group.
func (q *Question) importHasUngroupedSearches() bool {
	return q.isImport() && q.countAsLogged.trafficTo("", "").all > 0
}

// checkGoalsHaveGroups returns an error if the goals bound the throttling of imported searches, but none of those
// searches is in a workload group. There is then no group whose limit could be sized. It checks nothing unless the
// limits are found by binary search (q.bisect).
func (q *Question) checkGoalsHaveGroups() error {
	if !q.bisect || !q.goals.onlyThrottling() || !q.importHasUngroupedSearches() {
		return nil
	}
	if slices.ContainsFunc(q.file.Groups, func(g scenario.Group) bool { return q.countAsLogged.hasGoal(g.Name, q.goals) }) {
		return nil
	}
	return fmt.Errorf("the searches of %s are in no group. %s", q.goals[0].description, q.howToGroupSearches())
}

// minSeen is the fewest searches of a group that wlmsim import --poll must have seen on the real
// cluster before a limit is recommended. A smaller sample can miss brief bursts, so the limit would be
// too low.
const minSeen = 30

// checkPolls applies to scenarios from wlmsim import --poll, which samples the searches running on a
// cluster. It returns an error unless all of these hold:
//
//   - Every goal is an upper bound on throttled searches, such as logs.throttled < 2%.
//   - The searches of each group that a goal is about can be recognized by their indices.
//   - The sample has at least [minSeen] searches of each such group.
func (q *Question) checkPolls() error {
	if !q.hasDistortion(scenario.LogPolled) {
		return nil
	}
	for _, g := range q.goals {
		if !g.boundsThrottling() {
			return fmt.Errorf("--goal %q needs a log: polls overstate durations, so they only give a limit for a goal such as %s",
				g.text, result.Quoted(g.name+".throttled < 2%"))
		}
	}
	const monitor = "try a limit in monitor mode and watch total_would_throttle"
	for _, g := range q.file.Groups {
		switch seen, separable := q.imported().Seen[g.Name]; {
		case !q.count.hasGoal(g.Name, q.goals):
		case !separable && len(q.file.Rules) == 0:
			return fmt.Errorf("no limit for group %q: polls recognize a group by its rules, and the file has none; "+
				"if the cluster has some, import again with the permission cluster:admin/opensearch/rule/_get, or else %s",
				g.Name, monitor)
		case !separable:
			return fmt.Errorf(
				"no limit for group %q: polls show only indices, and those do not tell its searches from others; %s",
				g.Name, monitor)
		case seen < minSeen:
			return fmt.Errorf("no limit for group %q: the polls saw %d of its searches, and %d are needed; poll for longer (--for), import a log, or %s",
				g.Name, seen, minSeen, monitor)
		}
	}
	return nil
}

// applyOverrides changes the scenario so that the limits being sized really throttle. It enables
// workload management, and switches the groups being sized from monitor mode to enforced.
//
// A setting stays as it is if the user compares several values for it with --set. Neither change is made if
// no limit is being varied.
//
// It also enlarges the search pools if they would count a log's queueing twice ([Question.ignoresPools]).
func (q *Question) applyOverrides() (err error) {
	set := func(path, value, note string) {
		if q.axes.anyLimit() && !slices.Contains(q.axes.paths(), path) {
			q.overrides = append(q.overrides, path+"="+value)
			q.overrideNotes.add("%s", note)
		}
	}
	if mode := modeOf(q.file.Filled()); mode != cluster.Enabled {
		set("cluster.settings."+cluster.SettingMode, string(cluster.Enabled),
			fmt.Sprintf("Workload management is %s in the file; it is sized as if enabled.", mode))
	}
	for _, g := range q.file.Groups {
		if g.ResiliencyMode == cluster.Monitor && q.sizesGroup(g.Name) {
			set("groups."+g.Name+".resiliency_mode", string(cluster.Enforced),
				fmt.Sprintf("Group %q is in monitor mode; it is sized as if enforced.", g.Name))
		}
	}
	q.enlargePools()
	if q.overrides != nil {
		q.file, err = q.file.Set(q.overrides...)
	}
	return err
}

func modeOf(f *scenario.File) cluster.Mode {
	return cluster.Mode(f.Cluster.Settings[cluster.SettingMode])
}

// whyIneffective returns an error if the limits being sized cannot affect the goals, for example
// because no search reaches their group. Without this check, any limit would seem to meet a goal on
// throttled searches. f must have its defaults filled in.
func (q *Question) whyIneffective(f *scenario.File) error {
	if !q.axes.anyLimit() {
		return nil
	}

	c := q.countAsLogged
	if !q.axes.onlyLimits() {
		c = countOf(q.withUnserved(f), q.options.Seed, q.options.Down)
	}

	// A goal on latency or failures can be affected by the limit of any group. For a goal on throttled searches,
	// count only the limits of the groups that those searches are in.
	affected := len(q.goals) == 0 || q.goals.any(func(g goal) bool { return g.metric.name != "throttled" })
	var cause error
	for _, group := range f.Groups {
		if !q.sizesGroup(group.Name) {
			continue
		}
		if err := whyUnlimited(f, &group, c.trafficTo(group.Name, "")); err != nil {
			return err
		}
		for _, g := range q.goals {
			s := c.trafficOf(&g.subject, group.Name)
			err := whyUnlimited(f, &group, s)
			affected = affected || err == nil
			if s.all == 0 {
				cause = fmt.Errorf("no search from %s reaches group %q, so its limit cannot affect the goal",
					g.description, group.Name)
			} else if err != nil {
				cause = fmt.Errorf("%s: %w", g.description, err)
			}
		}
	}

	if affected {
		return nil
	}
	return cause
}

// whyUnlimited returns an error that says why the limit of group g can throttle none of the searches
// counted in s. For example, the limit is per user, but the searches have no user. It returns nil if
// the limit applies to at least one search.
func whyUnlimited(f *scenario.File, g *scenario.Group, s traffic) error {
	switch count, needs := s.chargeable(g); {
	case s.all == 0:
		return noSearchesError(f, g.Name)
	case count == 0 && g.By == cluster.ByRole && f.Imported != nil:
		return fmt.Errorf("group %q has a per-role limit, but the imported searches have no role, so it cannot be sized: "+
			"polls and counters show no roles, so import a log that names them", g.Name)
	case count == 0:
		return fmt.Errorf("group %q has per-%s buckets, but the searches have no %[2]s, so no limit applies: "+
			"set by: group, or give them a user, as in user: alice (for a role, add alice: [analyst] under the top-level key users)",
			g.Name, needs)
	case s.withShards == 0:
		return fmt.Errorf("searches in group %q match no index and return immediately, so it cannot be sized", g.Name)
	case g.ResiliencyMode == cluster.Monitor:
		return fmt.Errorf("a limit in monitor mode is never chosen for group %q", g.Name)
	case modeOf(f) != cluster.Enabled:
		return fmt.Errorf("no limit applies while workload management is %s", modeOf(f))
	}
	return nil
}
