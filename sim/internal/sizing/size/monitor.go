package size

import (
	"fmt"
	"maps"
	"net/http"
	"slices"

	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// describeMonitoring returns sentences on what to look for in monitor mode.
//
// They begin with a check that the group gets searches. A rule can match nothing, for example because the clients
// send an alias. total_would_throttle then stays at 0, and any limit looks safe.
func (e *explanation) describeMonitoring() (all sentences) {
	all.add("In _wlm/stats, the group's total_completions must rise, or no search reaches the group.")
	for _, g := range e.q.goals {
		if groups := e.limitedGroupsOf(g); groups != nil && g.boundsThrottling() {
			all.add("%s", e.describeWouldThrottle(g.asThrottled(), groups))
		}
	}
	return all
}

// describeWouldThrottle says how the statistic total_would_throttle of a goal's groups compares with the goal. That
// statistic can exceed a goal that is met. It covers all searches of a group, even if the goal is about only some
// of them. It also counts a first attempt that is over the limit, even if a retry would succeed.
func (e *explanation) describeWouldThrottle(g goal, groups []string) string {
	growth, where := "Summed over all nodes, total_would_throttle", fmt.Sprintf("group %q", groups[0])
	if len(groups) > 1 {
		growth, where = "Summed over all nodes and these groups, total_would_throttle", "these groups"
	}

	var alsoCounted []string
	if e.retryingLoads(g) != nil {
		alsoCounted = append(alsoCounted, "first attempts that would be retried")
	}
	isOutsideGoal := func(s sender) bool { return slices.Contains(groups, s.group) && !g.selects(s.origin) }
	if g.period.isSet() || slices.ContainsFunc(e.q.count.senders, isOutsideGoal) {
		alsoCounted = append(alsoCounted, "all searches of a group")
	}
	if alsoCounted == nil {
		return fmt.Sprintf("%s should grow by %s of %s.", growth, g.describeBound(), g.describeSearches())
	}
	return fmt.Sprintf("%s can grow by far more than %s of the searches in %s, even if your goal is met. Unlike your goal, it counts %s.",
		growth, g.boundText, where, joinWords(alsoCounted, "and"))
}

// limitedGroupsOf returns the names of the groups that get a recommended limit, and that receive any of the
// searches which the goal g is about.
func (e *explanation) limitedGroupsOf(g goal) (names []string) {
	for _, group := range e.q.limitedGroups(e.offered.file) {
		if e.q.count.trafficOf(&g.subject, group.Name).all > 0 {
			names = append(names, group.Name)
		}
	}
	return names
}

// retryingLoads returns the names of the loads whose clients retry after a 429. It includes a load only if it sends
// searches that the goal g is about to a group that gets a recommended limit.
func (e *explanation) retryingLoads(g goal) (names []string) {
	groups := e.limitedGroupsOf(g)
	for _, l := range e.offered.file.Filled().Load {
		retries429 := l.Retry != nil && (l.Retry.Statuses == nil || slices.Contains(l.Retry.Statuses, http.StatusTooManyRequests))
		isOfGoal := func(s sender) bool {
			return s.load == l.Name && slices.Contains(groups, s.group) && g.selects(s.origin)
		}
		if retries429 && slices.ContainsFunc(e.q.count.senders, isOfGoal) {
			names = append(names, l.Name)
		}
	}
	return names
}

// describeRetries returns a sentence for each goal on throttled searches whose clients retry. The sentence explains
// that only a search's last attempt counts.
func (e *explanation) describeRetries() (all sentences) {
	for _, g := range e.q.goals {
		if loads := e.retryingLoads(g); loads != nil && g.boundsThrottling() {
			all.add("The clients of %s retry, so a search counts as throttled only if its last attempt gets a 429.",
				describeLoads(loads))
		}
	}
	return all
}

// howToCountSearches tells the user how to work out what percentage of a group's searches a limit in monitor mode
// would throttle. That is OpenSearch's statistic total_would_throttle, divided by the group's number of searches.
// But OpenSearch counts the searches of all groups together. So the text also says what percentage of all searches
// the group has, as far as that is known.
func (e *explanation) howToCountSearches() string {
	const read = "To learn what fraction of a group's searches the limit would throttle at their first attempt, " +
		"read total_would_throttle in _wlm/stats at the start and at the end of a period. " +
		"Add up its growth on all nodes. " +
		"Divide that sum by the group's number of searches in the same period. "
	const notCompletions = "Do not divide by total_completions, which includes shard tasks."
	var percentages []string
	for _, g := range e.q.limitedGroups(e.offered.file) {
		share, known := e.describeShare(g.Name)
		if !known {
			return read + "The polls do not tell the group's share of all searches, so count its searches yourself. " + notCompletions
		}
		percentages = append(percentages, fmt.Sprintf("%s for group %q", share, g.Name))
	}

	source := "That is its share in the scenario, so use a lower one if your cluster has searches that the scenario lacks. "
	if e.q.hasDistortion(scenario.LogPolled) {
		// Omit the caveat that the scenario may lack searches. With wlmsim import --poll, the group's share is
		// taken from the nodes' counters, which include all of the cluster's searches.
		source = ""
	}
	return read + "You must estimate that number, because search.request.took.total in _nodes/stats counts the searches of all groups together. " +
		"To estimate one group's searches, multiply the growth of that total by the group's share of all searches (" + joinWords(percentages, "and") + "). " +
		source + notCompletions
}

// describeShare returns a group's searches as a percentage of all searches. known is false if the searches come
// from polls that do not tell; see [Question.describePolledShare].
func (e *explanation) describeShare(group string) (text string, known bool) {
	if e.q.hasDistortion(scenario.LogPolled) {
		return e.q.describePolledShare(group)
	}
	c := e.chosen()
	all := result.Together(slices.Concat(slices.Collect(maps.Values(c.Loads))...))
	return result.Percent(all.Share(result.Together(c.Groups[group]).Sent)), true
}
