package control

import (
	"github.com/wlmsim/wlmsim/sim/internal/outcome"
	"github.com/wlmsim/wlmsim/sim/internal/player/load"
	"github.com/wlmsim/wlmsim/sim/result"
)

// Searches counts searches by the response that their client got. Each search is counted in exactly one of the
// fields from Served to InFlight. It has the counts of an [outcome.Counts], except Retried429, in the fields that
// the control API has released, which must not change.
type Searches struct {
	Served    uint64 `json:"served"`             // status 200, and no shard failed
	Partial   uint64 `json:"partial"`            // status 200, but some shards failed
	Throttled uint64 `json:"throttled"`          // 429 from a concurrency limit
	Rejected  uint64 `json:"rejected"`           // any other 429: a full pool or a resource limit
	Failed    uint64 `json:"failed"`             // any other error; a node also counts cancelled searches here
	GaveUp    uint64 `json:"gave_up,omitzero"`   // abandoned by the client; counted only for loads
	InFlight  uint64 `json:"in_flight,omitzero"` // sent and not ended; a [Sample] has the number at its end

	Causes      result.Causes      `json:"causes,omitzero"`       // of the throttled and rejected searches
	ErrorCauses result.ErrorCauses `json:"error_causes,omitzero"` // of the failed searches

	TimedOut        uint64 `json:"timed_out,omitzero"`         // served or partial, with timed_out: true
	PartialTimedOut uint64 `json:"partial_timed_out,omitzero"` // the timed-out searches that are partial
}

func searchesOf(c outcome.Counts) Searches {
	of := func(m outcome.Metric) uint64 { return uint64(m.Of(c)) }
	m := &outcome.Metrics
	return Searches{
		Served: of(m.Served) - of(m.Partial), Partial: of(m.Partial),
		Throttled: of(m.Throttled), Rejected: of(m.Rejected),
		Failed: of(m.Errors), GaveUp: of(m.GaveUp), InFlight: of(m.InFlight), Causes: c.Causes(),
		TimedOut: of(m.TimedOut), PartialTimedOut: uint64(c.By[outcome.PartialTimedOut]), ErrorCauses: c.ErrorCauses(),
	}
}

// Counts converts s to [outcome.Counts].
func (s Searches) Counts() outcome.Counts {
	c := outcome.With429s(int(s.Throttled), int(s.Rejected), s.Causes)
	c.SetServed(int(s.Served+s.Partial), int(s.Partial), int(s.TimedOut), int(s.PartialTimedOut))
	c.SetErrors(int(s.Failed), s.ErrorCauses)
	c.By[outcome.Cancelled], c.By[outcome.InFlight] = int(s.GaveUp), int(s.InFlight)
	return c
}

// Count counts a response.
func (s *Searches) Count(r load.Response) {
	c := s.Counts()
	c.By[r.Outcome()]++
	*s = searchesOf(c)
}

// Histogram counts latencies in milliseconds.
type Histogram = load.Histogram

// Totals is a snapshot of a [load.Tally]: the searches that a load, a group or a node has had so far.
type Totals struct {
	Name string `json:"name"` // the name of the load or group
	Searches
	Latency Histogram `json:"latency_ms"` // of served and partial searches
}

// TotalsOf returns the current counts of a tally, which must have CountOnly set.
func TotalsOf(name string, t *load.Tally) Totals {
	counts, latency := t.Snapshot()
	return Totals{name, searchesOf(counts), latency}
}

// addIncrease adds to t the searches that ended between two snapshots of the same tally: from is the earlier
// snapshot, and to is the later. It also adds the searches that were in flight at the later snapshot.
func (t *Totals) addIncrease(from, to Totals) {
	sum, before := t.Searches.Counts(), from.Searches.Counts()
	before.By[outcome.InFlight] = 0
	sum.Add(to.Searches.Counts())
	for o, n := range before.By {
		sum.By[o] -= n
	}
	t.Searches = searchesOf(sum)
	if t.Latency == nil {
		t.Latency = Histogram{}
	}
	for ms, count := range to.Latency {
		t.Latency[ms] += count - from.Latency[ms]
	}
}
