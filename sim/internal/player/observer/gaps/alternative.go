package gaps

import (
	"time"

	"github.com/wlmsim/wlmsim/internal/scenariotime"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/sim/scenario/expression"
)

// fate is what becomes of the missing searches in an [alternative].
type fate int

const (
	servedAtOnce fate = iota
	servedSlowly      // They also keep other searches waiting for a thread.
	throttled         // Each is over the limit, and so is another search.
	failed            // They end in any other way, and so do as many other searches.
)

// alternative is a way in which the run could have gone with n of the missing searches.
type alternative struct {
	*Missing
	n        int
	fate     fate
	onlyLoad string          // the one load whose metrics change, or "" for all
	full     map[string]bool // see [Missing.groupsThatCouldFill]
	atEnd    bool            // No search is in flight.
}

// apply returns the data of the run, changed to those of the alternative.
func (alt alternative) apply(observed expression.Env) expression.Env {
	env := observed
	env.Loads = map[string]expression.LoadAnswer{}
	for name, a := range observed.Loads {
		env.Loads[name] = alt.load(name, a)
	}
	env.Period = func(name string, p expression.Period) expression.LoadAnswer {
		return alt.load(name, observed.Period(name, p))
	}

	env.Stats = func(node, group string) (scenario.Stats, error) {
		s, err := observed.Stats(node, group)
		served, overLimit, errors := alt.countsOf(group)
		s.TotalCompletions = max(0, s.TotalCompletions+served-overLimit)
		s.TotalThrottled, s.TotalWouldThrottle = s.TotalThrottled+overLimit, s.TotalWouldThrottle+overLimit
		s.TotalRejections, s.TotalCancellations = s.TotalRejections+errors, s.TotalCancellations+errors
		return s, err
	}
	env.Outcomes = func(node, group string) (scenario.Outcomes, error) {
		o, err := observed.Outcomes(node, group)
		served, overLimit, errors := alt.countsOf(group)
		o.Completed, o.Throttled = max(0, o.Completed+served-overLimit), o.Throttled+overLimit
		o.Failed, o.Cancelled = o.Failed+errors, o.Cancelled+errors
		return o, err
	}
	env.Permits = func(node, group string) (scenario.Permits, error) {
		p, err := observed.Permits(node, group)
		return alt.permits(group, p), err
	}
	return env
}

// countsOf returns how many more searches of a group are served, are over its limit, and fail. The name "" stands for
// all groups.
func (alt alternative) countsOf(group string) (served, overLimit, errors int) {
	switch {
	case !alt.reaches(group):
		return 0, 0, 0
	case alt.fate == throttled && alt.couldFill(group):
		return 0, alt.n, 0
	case alt.fate == failed:
		return 0, 0, alt.n
	}
	return alt.n, 0, 0
}

func (alt alternative) couldFill(group string) bool {
	return alt.changesLimits || alt.full[group] || (group == "" && len(alt.full) > 0)
}

// load returns the metrics of a load, or of a part of its searches.
func (alt alternative) load(name string, a expression.LoadAnswer) expression.LoadAnswer {
	if alt.onlyLoad != "" && alt.onlyLoad != name {
		return a
	}
	// own counts the load's missing searches, and displaced its served searches that share their fate. Of the
	// searches that compete, one is served in any case.
	own, displaced := 0, min(alt.n, a.Served)
	if alt.loads[name] {
		own, displaced = alt.n, min(alt.n, max(0, a.Served-1))
	}
	meetsLimit := alt.changesLimits
	for group := range alt.groupsOf[name] {
		meetsLimit = meetsLimit || alt.full[group]
	}

	a.Sent, a.Attempts = a.Sent+own, a.Attempts+own
	if !alt.atEnd {
		a.InFlight += own
	}
	switch lost := own + displaced; {
	case alt.fate == throttled && meetsLimit:
		a.Served -= displaced
		a.Throttled, a.Refused, a.Status429, a.Attempts = a.Throttled+lost, a.Refused+lost, a.Status429+lost, a.Attempts+displaced
	case alt.fate == failed && alt.couldFail(name, a):
		a.Served -= displaced
		a.Failed, a.Rejected, a.StatusOther, a.GaveUp = a.Failed+lost, a.Rejected+lost, a.StatusOther+lost, a.GaveUp+lost
		a.Status429, a.Partial, a.TimedOut = a.Status429+lost, a.Partial+lost, a.TimedOut+lost
	case alt.fate == servedSlowly:
		a.Served += own
		a.Latency, a.LatencyAll = new(latencyOf(scenariotime.Max)), latencyOf(scenariotime.Max)
	case own > 0:
		a.Served += own
		a.Latency, a.LatencyAll = new(latencyOf(0)), latencyOf(0)
	}

	if sent := float64(a.Sent); sent > 0 {
		a.ThrottledShare, a.RefusedShare, a.Status429Share = float64(a.Throttled)/sent, float64(a.Refused)/sent, float64(a.Status429)/sent
	}
	return a
}

// couldFail reports whether searches of a load could end otherwise than served or throttled. a has its metrics.
func (alt alternative) couldFail(name string, a expression.LoadAnswer) bool {
	f := alt.file
	for _, l := range f.Load {
		if l.Name == name && (l.CancelAfter > 0 || l.Timeout > 0 || l.Retry != nil) {
			return true
		}
	}
	for _, g := range f.Groups {
		if alt.groupsOf[name][g.Name] && len(g.Settings) > 0 { // A group's settings can have a timeout.
			return true
		}
	}
	for i := range f.Steps {
		if s := &f.Steps[i]; s.Search == nil && len(s.Names()) > 0 {
			return true
		}
	}
	fillsQueue := alt.n*scenario.ConcurrentShardRequests > f.Cluster.Queue
	return fillsQueue || a.Failed+a.Rejected+a.Partial > 0
}

func latencyOf(d time.Duration) expression.Latency {
	return expression.Latency{Mean: d, P50: d, P90: d, P95: d, P99: d, Max: d}
}

func (alt alternative) permits(group string, p scenario.Permits) scenario.Permits {
	if !alt.reaches(group) {
		return p
	}
	peak := p.Peak + alt.n
	if limit, bounded := alt.enforcedLimit(group); bounded {
		peak = max(p.Peak, min(peak, limit))
	}
	p.Peak = peak
	if !alt.atEnd {
		p.Held, p.Buckets, p.Shared = p.Held+alt.n, p.Buckets+alt.n, p.Shared+alt.n
	}
	return p
}
