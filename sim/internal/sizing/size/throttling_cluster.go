package size

import (
	"fmt"
	"maps"
	"slices"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

// An import of a cluster that throttles lacks the very load that the limit keeps out: most logs omit the throttled
// searches, and wlmsim import takes others for retries. So its replay makes every limit look safer than it is.

// throttlingHidesNeed reports whether a goal may depend on the protection that a limit of the real cluster gives.
// Nothing is recommended then, not even a lower limit: the requests that try it would put the group in monitor mode,
// which ends that protection.
func (f *finding) throttlingHidesNeed() bool {
	return f.chosen().whyFailing == "" && slices.ContainsFunc(f.q.file.Groups, f.hidesNeed)
}

// hidesNeed is [finding.throttlingHidesNeed] for the limit of one group.
func (f *finding) hidesNeed(group scenario.Group) bool {
	q := f.q
	isActive := q.realLimits[group.Name] == activeLimit
	if q.sizesGroup(group.Name) {
		return (isActive || q.mayOwnLogged429s(group.Name)) && f.needsProtectionFrom(&group)
	}
	// The group keeps its limit in the table, as one does that was quiet throughout the log. But "Without a limit…"
	// would be read as including it, unless the user has asked about other groups only.
	return isActive && f.needsNoLimit() && (q.bisect || q.count.hasGoal(group.Name, q.goals))
}

// whyThrottlingHidesNeed tells the user why nothing is recommended if [finding.throttlingHidesNeed] is true.
func (f *finding) whyThrottlingHidesNeed() string {
	var names []string
	canSizeAnother := false
	for _, g := range f.q.file.Groups {
		if f.hidesNeed(g) {
			names = append(names, fmt.Sprintf("group %q", g.Name))
		} else if f.q.bisect && f.q.sizesGroup(g.Name) && f.q.count.canProtect(&g, f.q.goals) {
			canSizeAnother = true
		}
	}
	why := "a limit on " + joinWords(names, "or") + " may have throttled some searches, and an import cannot show how " +
		"much they would have slowed the others. Do not raise or remove a limit because of this answer. Only small " +
		"steps on the cluster can show how high a limit may be"
	// An active limit on a goal's own group withholds an all-clear even if --set lists the limits of another group.
	limitsGoal := func(g scenario.Group) bool {
		return f.q.realLimits[g.Name] == activeLimit && f.q.count.hasGoal(g.Name, f.q.goals)
	}
	if canSizeAnother && !slices.ContainsFunc(f.q.file.Groups, limitsGoal) {
		why += ". To size only another group, list its limits with --set"
	}
	return why
}

// mayOwnLogged429s reports whether the import saw many 429s, and a higher limit for the group might admit those searches.
// A file gives only the total of a log's 429s, so they count against every group in the log. That includes a group
// without a limit, which may have had one at the time of the log, unless another group's limit is active.
func (q *Question) mayOwnLogged429s(group string) bool {
	if q.throttledShare() <= negligibleThrottling {
		return false
	}
	logs := q.loadNames(func(l scenario.Load) bool { return l.Trace != "" })
	hasGroup := func(log string) bool { return q.countAsLogged.trafficTo(group, log).all > 0 }
	isInLog := len(logs) == 0 || slices.ContainsFunc(logs, hasGroup)
	onlyOthersAreLimited := q.realLimits[group] == noRealLimit && slices.Contains(slices.Collect(maps.Values(q.realLimits)), activeLimit)
	return isInLog && !onlyOthersAreLimited
}

// adviseToKeepLimits returns the sentences that follow the statement that no limit is needed. A reader could apply
// that statement to any limit of the real cluster.
func (q *Question) adviseToKeepLimits() (all sentences) {
	for _, g := range q.file.Groups {
		switch q.realLimits[g.Name] {
		case activeLimit:
			all.add("Keep the limit of group %q, since it may throttle searches.", g.Name)
		case limitHidesNothing:
			all.add("If group %q throttles searches at times, keep its limit, since an import can miss throttled searches.", g.Name)
		}
	}
	return all
}

// needsProtectionFrom reports whether a higher limit for the group can make its searches harm those of a goal.
func (f *finding) needsProtectionFrom(group *scenario.Group) bool {
	return f.q.goals.any(func(g goal) bool {
		// The goal logs.served > 99% only asks for enough permits for group "logs", unless its pools are too full.
		onlyNeedsPermits := g.needsPermits() && !f.wantsLargest && !f.q.countAsLogged.canProtect(group, goals{g})
		return g.protectsVictim() && !onlyNeedsPermits
	})
}
