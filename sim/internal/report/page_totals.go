package report

import (
	"slices"

	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/sim/internal/outcome"
	"github.com/wlmsim/wlmsim/sim/result"
)

// These are the titles of the lists of causes on a page.
const (
	title429s   = "429s by cause"
	titleErrors = "Errors by cause"
)

// Totals says how some searches ended, in the few numbers that a page shows in large type.
type Totals struct {
	Numbers []Figure `json:"numbers"`
	Causes  []Figure `json:"causes,omitempty"` // the lists of what has decided the 429s and the errors
}

// Figure is a formatted value with its label.
type Figure struct {
	Label  string `json:"label"`
	Value  string `json:"value"`
	Detail string `json:"detail,omitempty"` // the value as a percentage of the searches sent
	Bad    bool   `json:"bad,omitempty"`
}

// TotalsOfRun returns the totals of all searches of a run, with their latencies. It returns nil if there were none.
func TotalsOfRun(r *result.Result) *Totals {
	if r.Searches.Sent == 0 {
		return nil
	}
	t := totalsOf(outcome.Of(r.Searches))
	for _, name := range []string{"median", "p95", "max"} {
		t.Numbers = append(t.Numbers, Figure{Label: asHeading(name), Value: latencyColumn(latencyNamed(name)).cell(r.Searches)})
	}
	return t
}

// RecentTotals returns the totals of the searches that have recently ended in a live cluster, and the number of those
// that are in flight.
func RecentTotals(ended outcome.Counts, inFlight int) *Totals {
	m := &outcome.Metrics
	t := totalsOf(ended)
	t.Numbers = slices.DeleteFunc(t.Numbers, func(f Figure) bool { return f.Label == asHeading(m.Sent.Label) })
	allHang := inFlight > 0 && m.Sent.Of(ended) == 0
	t.Numbers = append(t.Numbers, Figure{Label: asHeading(m.InFlight.Label) + " now", Value: english.Thousands(inFlight), Bad: allHang})
	return t
}

func totalsOf(counts outcome.Counts) *Totals {
	m, t := &outcome.Metrics, &Totals{}
	for _, metric := range shownMetrics(counts, m.Sent, m.Served, m.Throttled, m.Errors) {
		n := metric.Of(counts)
		f := Figure{Label: asHeading(metric.Label), Value: english.Thousands(n)}
		f.Bad = n > 0 && metric.In([]outcome.Metric{m.Rejected, m.Errors, m.TimedOut})
		if m.Sent.Of(counts) > 0 && !metric.In(append(partsOfServed(), m.Sent, m.Retried429)) {
			f.Detail = metric.Percent(counts)
		}
		t.Numbers = append(t.Numbers, f)
	}
	for _, causes := range []Figure{{Label: title429s, Value: list429s(counts)}, {Label: titleErrors, Value: counts.ListErrors()}} {
		if causes.Value != "" {
			t.Causes = append(t.Causes, causes)
		}
	}
	return t
}
