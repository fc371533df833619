package size

import (
	"slices"
	"sync"

	"github.com/wlmsim/wlmsim/internal/throttleby"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// realLimit says what an import shows of a group's limit on the real cluster, which no --set option changes.
type realLimit int

const (
	// noRealLimit means that the group has no limit, or that the import has not seen the cluster.
	noRealLimit realLimit = iota
	// limitHidesNothing means that the limit kept no search out of the file. It is not enforced, or an exact log
	// stays far below it, or the file is a recording, which has the throttled searches too.
	limitHidesNothing
	// activeLimit means that the limit may have throttled searches which the file lacks.
	activeLimit
)

// realLimitsOf returns the state of each group's limit on the imported cluster. plain is the scenario without the
// --set options. Only goals that protect searches depend on those limits, so it returns nil for others.
func (q *Question) realLimitsOf(plain *scenario.File) map[string]realLimit {
	if !q.isImport() || !q.goals.any(goal.protectsVictim) {
		return nil
	}
	f := q.options.filled(plain)
	enforced, all := q.limitsOf(f), map[string]realLimit{}
	// Counting is slow for a long log, so it waits until a limit needs it.
	count := sync.OnceValue(func() *inFlightCount { return countOf(f, q.options.Seed, "") })
	for _, g := range f.Groups {
		_, isEnforced := enforced[g.Name]
		switch {
		case q.imported().ThrottledShare[g.Name] > negligibleThrottling:
			all[g.Name] = activeLimit
		case !q.sawCluster() || (g.NodeLimit <= 0 && g.SharedLimit <= 0):
			all[g.Name] = noRealLimit
		case !isEnforced || q.imported().LimitsNotEnforced || scenario.IsRecording(plain) || q.logShowsIdle(g, count()):
			all[g.Name] = limitHidesNothing
		default:
			all[g.Name] = activeLimit
		}
	}
	return all
}

// logShowsIdle reports whether an exact log shows that a group never held half of the permits of its node_limit. A
// limit throttles only while all its permits are held, and the other half allows for searches that the log lacks.
// Counters without a 429 cannot show that a limit is idle, because they cover only the short time of the import.
func (q *Question) logShowsIdle(g scenario.Group, log *inFlightCount) bool {
	hidesOverlap := func(d scenario.Distortion) bool {
		return !isCorrected(d) && d.Kind != scenario.LogQueueing && d.Kind != scenario.LogRetries && d.Kind != scenario.LogUnserved
	}
	mayHideLoad := func(d scenario.Doubt) bool { return d.TooLittleLoadIf != "" }
	imported := q.imported()
	isInexact := slices.ContainsFunc(imported.Distortions, hidesOverlap) || slices.ContainsFunc(imported.Doubts, mayHideLoad)
	// A log without the group may be that of another application. A written load shows nothing of the real traffic.
	isLogged := func(s sender) bool { return s.group == g.Name && s.spec.Trace != "" }
	if isInexact || !slices.ContainsFunc(log.senders, isLogged) {
		return false
	}

	lacksUsers := q.usersMadeUp && throttleby.PerPrincipal(g.By)
	comesClose := func(s tracedSearch) bool {
		isUncounted := lacksUsers || s.inFlight == 0
		return log.senders[s.sender].group == g.Name && (isUncounted || 2*int(s.inFlight) >= int(g.NodeLimit))
	}
	return imported.ThrottledShare[g.Name] == 0 && !slices.ContainsFunc(log.searches, comesClose)
}

// isCorrected reports whether wlmsim import has corrected a defect of the log, so that the trace does not have it.
func isCorrected(d scenario.Distortion) bool {
	_, remedy := d.Describe()
	return remedy == ""
}
