package size

import (
	"math"
	"time"

	"github.com/wlmsim/wlmsim/internal/scenariotime"
	"github.com/wlmsim/wlmsim/sim/internal/outcome"
	"github.com/wlmsim/wlmsim/sim/internal/player/load"
	"github.com/wlmsim/wlmsim/sim/result"
)

// A search is lost if it gave up, was rejected or failed. For a goal on latency, a lost search is slower than any
// bound. Otherwise a client's timeout would remove the slowest searches, and an overloaded cluster would seem fast.
// A throttled search is not lost, since goals on throttled bound those.

// endless is the latency, in milliseconds, of a lost search.
const endless = float64(scenariotime.Max / time.Millisecond)

func lostSearches(s *result.Searches) int { return s.GaveUp + s.Failed + s.Contended }

// quantiles has the fraction of the searches that each percentile covers.
var quantiles = map[string]float64{"median": 0.5, "p90": 0.9, "p95": 0.95, "p99": 0.99}

// quantileOf returns the fraction of the searches that must not be lost for a latency statistic to be finite. That
// is all of them for the mean and the maximum.
func quantileOf(statistic string) float64 {
	if quantile, isPercentile := quantiles[statistic]; isPercentile {
		return quantile
	}
	return 1
}

// latency turns a latency statistic, such as a percentile, into a metric. Its searches must come from
// [rankLostSearches] if any is lost. The metric is [endless] if the statistic falls on a lost search. It is also endless
// if no search was served, so that throttling everything cannot meet a latency goal.
func latency(l outcome.Latency) func(*result.Searches) float64 {
	return func(s *result.Searches) float64 {
		rank := int(math.Ceil(quantileOf(l.Name) * float64(s.Served+lostSearches(s))))
		if s.Latency == nil || rank > s.Served {
			return endless
		}
		return l.Of(s.Latency)
	}
}

// fallsOnLostSearch reports whether g is a goal on latency whose statistic is [endless] because s has lost searches.
func (g goal) fallsOnLostSearch(s *result.Searches) bool {
	return g.metric.isLatency && g.metric.of(s) == endless && lostSearches(s) > 0
}

// rankLostSearches returns the results of t, with percentiles that rank the lost searches above the served ones. For
// example, if 3 of 100 searches are lost, p95 is the latency of the third slowest served search. It changes t.
func rankLostSearches(t *load.Tally) result.Searches {
	s := t.Searches()
	if s.Latency == nil || lostSearches(&s) == 0 {
		return s
	}
	slowest := time.Duration(math.Round(s.Latency.Max * float64(time.Millisecond)))
	for range lostSearches(&s) {
		t.Add(outcome.Served, 1, slowest)
	}
	s.Latency = t.Searches().Latency
	return s
}

// describeLostSearches returns a sentence on why a row can miss a goal on latency although the table shows a low
// latency. It returns nil if no such goal has lost searches.
func (e *explanation) describeLostSearches() []string {
	for _, c := range e.candidates {
		if e.q.goals.any(func(g goal) bool { return g.metric.isLatency && lostSearches(c.total(g)) > 0 }) {
			return []string{"For a goal on latency, a search that gave up, was rejected or failed counts as too slow. " +
				"The table's latencies are only those of the served searches."}
		}
	}
	return nil
}
