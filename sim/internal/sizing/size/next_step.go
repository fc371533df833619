package size

import (
	"slices"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// nextStep tells the user what to do next. It gives the first advice that applies:
//
//  1. Measure the real cluster with wlmsim import --poll. This applies if the limit rests on an uncertain import,
//     and polling is both untried and able to help. It also applies if polls missed too many throttled searches
//     ([Question.throttlesTooManyForPolls]). A group that throttles that many must go into monitor mode first.
//  2. Try the limit in monitor mode. This applies if hasRequests is true, which means that the output
//     includes the HTTP requests to set that up.
//  3. Check the limit with wlmsim run.
func (e *explanation) nextStep(hasRequests bool) string {
	const poll = "wlmsim import URL --poll"
	monitorMode := "put the group in monitor mode"
	if len(e.q.limitedGroups(e.offered.file)) > 1 {
		monitorMode = "put the groups in monitor mode"
	}
	if hasRequests {
		monitorMode += " with the requests below"
	}

	q := e.q
	polled := q.hasDistortion(scenario.LogPolled)
	pollsWouldHelp := !polled && e.restsOnUncertainImport() && q.pollsCanSize()
	switch {
	case polled && q.throttlesTooManyForPolls():
		return "Next, " + monitorMode + ", so that polls can see all searches. Then poll again: " + poll
	case pollsWouldHelp && q.throttlesTooManyForPolls() && !q.sizedGroupThrottled():
		// Do not tell the user which group to put in monitor mode. A log does not say which group's limit caused
		// its 429s, and the import may have made up the file's groups.
		return "Next, get better data. Polls cannot see throttled searches, so if a group's limit caused the 429s, " +
			"first put that group in monitor mode. Then run: " + poll
	case pollsWouldHelp && q.throttlesTooManyForPolls():
		return "Next, " + monitorMode + ", because polls cannot see throttled searches. Then get better data: " + poll
	case pollsWouldHelp:
		return "Next, get better data from the running cluster: " + poll
	case hasRequests:
		return "Next, try the limit in monitor mode with the requests below."
	}
	return "Next, check it with the full simulation: " + e.runCommand()
}

// restsOnUncertainImport reports whether the recommended limit is uncertain because the import lacks something that
// wlmsim import --poll would show. Having to assume a single busy user does not count, since polls show no users
// either. Nor do some searches without a node, since the rest of such a log is more exact than polls.
func (e *explanation) restsOnUncertainImport() bool {
	assumptions := len(e.offer.assumptions)
	if e.offer.singleUserLoads != nil {
		assumptions--
	}
	if slices.Contains(e.offer.assumptions, everyNodeAssumption) {
		assumptions--
	}
	return e.q.file.Imported != nil && (e.offer.risks != nil || e.fromCounters() || assumptions > 0)
}

// pollsCanSize reports whether a limit for the same goals could be found with wlmsim import --poll. Polls show only
// the indices of the searches, and overstate their durations. So they are of no use for a goal on latency or on
// certain users, for a group with a per-role limit, or for a group that gets its searches by user, role or header.
// A goal with a period, such as logs.from(10m), needs the log too.
func (q *Question) pollsCanSize() bool {
	needsLog := func(g goal) bool { return !g.boundsThrottling() || g.aboutUsers() || g.period.isSet() }
	needsMoreThanIndices := func(g scenario.Group) bool {
		rules := slices.DeleteFunc(slices.Clone(q.file.Rules), func(r scenario.Rule) bool { return r.Group != g.Name })
		byPrincipal := slices.ContainsFunc(rules, func(r scenario.Rule) bool { return len(r.Users)+len(r.Roles) > 0 })
		// A real group without rules can only get searches through the workloadGroupId header. A group that the
		// import made up may lack rules too, but it stands for certain indices. The resource limits tell the two
		// apart: a real group has some, and a made-up group has none. The exception is a real group that limits
		// neither CPU nor memory, because the import copies only those two limits. It is taken for a made-up group.
		onlyByHeader := len(rules) == 0 && g.ResourceLimits != nil
		return q.sizesGroup(g.Name) && (g.By == cluster.ByRole || byPrincipal || onlyByHeader)
	}
	return !q.goals.any(needsLog) && !slices.ContainsFunc(q.file.Groups, needsMoreThanIndices)
}

// sizedGroupThrottled reports whether the real cluster's counters showed that a sized group throttles.
func (q *Question) sizedGroupThrottled() bool {
	throttled := func(g scenario.Group) bool { return q.sizesGroup(g.Name) && q.imported().ThrottledShare[g.Name] > 0 }
	return slices.ContainsFunc(q.file.Groups, throttled)
}

// negligibleThrottling is the fraction of a group's searches that the real cluster may have throttled without making
// its import misleading.
const negligibleThrottling = 0.01

// throttledShare returns the largest fraction of a sized group's searches that the real cluster throttled, as far
// as the import knows.
func (q *Question) throttledShare() (share float64) {
	byGroup := q.imported().ThrottledShare
	sized := 0
	for _, g := range q.file.Groups {
		if q.sizesGroup(g.Name) {
			share = max(share, byGroup[g.Name])
			sized += q.count.trafficTo(g.Name, "").all
		}
	}

	polled := q.hasDistortion(scenario.LogPolled)
	if !q.hasDistortion(scenario.LogRetries) || (polled && byGroup != nil) {
		return share
	}
	// The file gives only the total number of 429s, and not their groups. So assume that they all belong to the
	// groups being sized. A log's trace already includes those searches, but polls cannot see them. So for polls,
	// they are added to the groups' number of searches.
	throttled := q.distortion(scenario.LogRetries).Count
	if polled {
		sized += throttled
	}
	if throttled == 0 || throttled > sized { // Assume the worst. A count of 0 means that the number of 429s is unknown.
		return 1
	}
	return max(share, float64(throttled)/float64(sized))
}

// throttlesTooManyForPolls reports whether the real cluster throttles so many searches that a limit from polls
// would be too low. Polls cannot see throttled searches. That is tolerated for up to 1% of the searches, but for no
// more than half of the percentage that the strictest goal allows.
func (q *Question) throttlesTooManyForPolls() bool {
	share := q.throttledShare()
	return share > negligibleThrottling || q.goals.any(func(g goal) bool { return g.boundsThrottling() && share > g.asThrottled().bound/2 })
}
