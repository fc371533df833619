package control

import (
	"fmt"

	"github.com/wlmsim/wlmsim/sim/internal/load"
)

// Searches counts searches by the response that their client got. Each is in one field.
type Searches struct {
	Served    uint64 `json:"served"`           // by all shards
	Partial   uint64 `json:"partial"`          // status 200, but some shards failed
	Throttled uint64 `json:"throttled"`        // by a concurrency limit
	Rejected  uint64 `json:"rejected"`         // any other 429: a full pool or a resource limit
	Failed    uint64 `json:"failed"`           // any other error; on a node also those that were cancelled
	GaveUp    uint64 `json:"gave_up,omitzero"` // only the clients of a load know that
}

// String returns the counts in one line.
func (s Searches) String() string {
	text := fmt.Sprintf("%d served, %d partial, %d throttled, %d rejected, %d failed", s.Served, s.Partial, s.Throttled, s.Rejected, s.Failed)
	if s.GaveUp > 0 {
		text += fmt.Sprintf(", %d gave up", s.GaveUp)
	}
	return text
}

// Count counts a response.
func (s *Searches) Count(r load.Response) { *s.fields()[r.Outcome()]++ }

// fields returns the field for each [load.Outcome].
func (s *Searches) fields() []*uint64 {
	return []*uint64{
		load.Served: &s.Served, load.Partial: &s.Partial, load.Throttled: &s.Throttled, load.Cancelled: &s.GaveUp,
		load.Failed: &s.Failed, load.Contended: &s.Rejected, load.Rejected: &s.Rejected,
	}
}

// Histogram counts latencies in milliseconds.
type Histogram = load.Histogram

// Totals are the counts of a tally at one time.
type Totals struct {
	Name string `json:"name"` // of a load or group
	Searches
	Latency Histogram `json:"latency_ms"` // of served and partial searches
}

// TotalsOf returns the counts of a tally that is CountOnly.
func TotalsOf(name string, t *load.Tally) Totals {
	ends, latency := load.Ended(t)
	totals := Totals{Name: name, Latency: latency}
	for outcome, field := range totals.fields() {
		*field += uint64(ends[outcome])
	}
	return totals
}

// addIncrease adds what was counted between two totals.
func (t *Totals) addIncrease(from, to Totals) {
	t.Served += to.Served - from.Served
	t.Partial += to.Partial - from.Partial
	t.Throttled += to.Throttled - from.Throttled
	t.Rejected += to.Rejected - from.Rejected
	t.Failed += to.Failed - from.Failed
	t.GaveUp += to.GaveUp - from.GaveUp
	if t.Latency == nil {
		t.Latency = Histogram{}
	}
	for ms, count := range to.Latency {
		t.Latency[ms] += count - from.Latency[ms]
	}
}
