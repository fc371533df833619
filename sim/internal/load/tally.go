package load

import (
	"math"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// Outcome is how a request ended for its client.
type Outcome uint8

const (
	Served    Outcome = iota
	Partial           // served, but some shards are missing
	Throttled         // by the limit of its group
	Cancelled         // by the client
	Failed
	Contended // rejected by a resource limit of its group
	Rejected  // any other 429, such as that of a full pool
)

// Outcome returns the outcome of a request whose last attempt has this response.
func (r Response) Outcome() Outcome {
	switch {
	case r.Disconnected:
		return Cancelled
	case r.Status == http.StatusOK && r.Partial:
		return Partial
	case r.Status == http.StatusOK:
		return Served
	case r.Status != http.StatusTooManyRequests:
		return Failed
	case r.Throttled:
		return Throttled
	case r.Contended:
		return Contended
	}
	return Rejected
}

// ResponseOf classifies a response by its error, if it has one. Concurrency limits, resource
// limits and full pools have the same error type, so only the reason distinguishes them.
func ResponseOf(status int, errorType, reason string) Response {
	begins := func(prefix string) bool {
		return errorType == string(cluster.TooMany) && strings.HasPrefix(reason, prefix)
	}
	throttled := begins("Request throttled") || begins("Node-level workload group throttle")
	return Response{Status: status, Throttled: throttled, Contended: begins("WorkloadGroup ")}
}

// OutcomeOf returns the outcome of a search outside a load.
func OutcomeOf(a scenario.Answer, shardsFailed int, gaveUp bool) Outcome {
	r := ResponseOf(a.Status, a.Error.Type, a.Error.Reason)
	r.Partial, r.Disconnected = shardsFailed > 0, gaveUp
	return r.Outcome()
}

// Tally counts requests by outcome, and keeps how long those served took.
type Tally struct {
	CountOnly bool // keep only a histogram of the latencies, for a load without end
	TimeAll   bool // also keep those of searches that were not served

	mu         sync.Mutex
	sent       int
	attempts   int
	retried429 int
	ends       [Rejected + 1]int
	took       []time.Duration
	tookAll    []time.Duration
	rounded    Histogram
}

// Send counts a new request.
func (t *Tally) Send() {
	t.mu.Lock()
	t.sent++
	t.mu.Unlock()
}

// Add counts the end of a request.
func (t *Tally) Add(o Outcome, attempts int, took time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.ends[o]++
	t.attempts += attempts
	if o != Served && o != Partial {
		return
	}
	if !t.CountOnly {
		t.took = append(t.took, took)
		return
	}
	if t.rounded == nil {
		t.rounded = Histogram{}
	}
	t.rounded.add(took)
}

// CountEnd counts the end of a load's search. It is no method, because package world exports Tally.
func CountEnd(t *Tally, r *Request) {
	t.Add(r.Outcome, r.Attempts, r.Took)
	t.mu.Lock()
	defer t.mu.Unlock()
	t.retried429 += r.Retried429
	if t.TimeAll {
		t.tookAll = append(t.tookAll, r.Took)
	}
}

// Counts returns the counts as expressions see them.
func (t *Tally) Counts() scenario.LoadAnswer {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.countsLocked()
}

func (t *Tally) countsLocked() scenario.LoadAnswer {
	a := scenario.LoadAnswer{
		Sent: t.sent, Attempts: t.attempts, Served: t.ends[Served] + t.ends[Partial], Partial: t.ends[Partial], Failed: t.ends[Failed] + t.ends[Rejected],
		Refused: t.ends[Throttled] + t.ends[Contended], GaveUp: t.ends[Cancelled],
		Throttled: t.ends[Throttled], Rejected: t.ends[Contended] + t.ends[Rejected],
		Status429: t.ends[Throttled] + t.ends[Contended] + t.ends[Rejected], StatusOther: t.ends[Failed],
	}
	a.RefusedShare = float64(a.Refused) / float64(max(t.sent, 1))
	a.ThrottledShare = float64(a.Throttled) / float64(max(t.sent, 1))
	a.Status429Share = float64(a.Status429) / float64(max(t.sent, 1))
	return a
}

// Metrics is Counts with the latencies.
func (t *Tally) Metrics() scenario.LoadAnswer {
	a := t.Counts()
	t.mu.Lock()
	defer t.mu.Unlock()
	a.Latency = latencyOf(t.took)
	if all := latencyOf(t.tookAll); all != nil {
		a.LatencyAll = *all
	}
	return a
}

// latencyOf sorts latencies and summarizes them. It returns nil if there are none.
func latencyOf(took []time.Duration) *scenario.Latency {
	if len(took) == 0 {
		return nil
	}
	slices.Sort(took)
	at := func(quantile float64) time.Duration {
		return took[int(math.Ceil(quantile*float64(len(took))))-1].Truncate(time.Microsecond)
	}
	total := time.Duration(0)
	for _, d := range took {
		total += d
	}
	return &scenario.Latency{Mean: (total / time.Duration(len(took))).Truncate(time.Microsecond), P50: at(0.5), P90: at(0.9), P95: at(0.95), P99: at(0.99), Max: at(1)}
}

// Searches returns the counts and latencies as results have them.
func (t *Tally) Searches() result.Searches {
	t.mu.Lock()
	defer t.mu.Unlock()
	a := t.countsLocked()
	s := result.Searches{Sent: a.Sent, Served: a.Served, Partial: a.Partial, Refused: a.Refused, GaveUp: a.GaveUp, Failed: a.Failed}
	s.Rejected, s.Contended, s.Retried429 = a.Rejected, t.ends[Contended], t.retried429
	if l := latencyOf(t.took); l != nil {
		s.Latency = &result.LatencyMS{Mean: milliseconds(l.Mean), P50: milliseconds(l.P50), P90: milliseconds(l.P90), P95: milliseconds(l.P95), P99: milliseconds(l.P99), Max: milliseconds(l.Max)}
	}
	return s
}

// Sum returns the sum of tallies.
func Sum(tallies []*Tally) *Tally {
	total := &Tally{}
	for _, t := range tallies {
		t.mu.Lock()
		total.sent += t.sent
		total.attempts += t.attempts
		total.retried429 += t.retried429
		for o, n := range t.ends {
			total.ends[o] += n
		}
		total.took = append(total.took, t.took...)
		t.mu.Unlock()
	}
	return total
}

func milliseconds(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }
