package report

import (
	"cmp"
	"slices"

	"github.com/wlmsim/wlmsim/sim/internal/outcome"
	"github.com/wlmsim/wlmsim/sim/result"
)

// record is the JSON form of a result.
type record struct {
	result.Result

	Searches *searchesRecord `json:"searches,omitempty"`

	// These three are written only for a result that was converted from format 1; see [result.Format1].
	LatencyMS *latencyRecord `json:"latency_ms,omitempty"`
	Strategy  string         `json:"strategy,omitempty"`
	Pruned    *int           `json:"pruned,omitempty"`

	// Format is the version of the JSON format. It is set only in JSON Lines output, where no
	// enclosing document states the version.
	Format int `json:"format,omitempty"`
}

type searchesRecord struct {
	result.Searches
	// TimedOut shadows the field of the same name in Searches, so that it is written even if it is 0. If it is
	// missing, the result is from an earlier release that kept fewer counts; see [unknownMetrics].
	TimedOut *int `json:"timed_out,omitempty"`
}

type latencyRecord struct {
	P50 float64 `json:"p50"`
	P90 float64 `json:"p90"`
	P99 float64 `json:"p99"`
	Max float64 `json:"max"`
}

func recordOf(r *result.Result) *record {
	rec := &record{Result: *r}
	isRun := r.Exploration == nil && r.Sizing == nil
	if s := r.Searches; isRun || s.Sent > 0 {
		rec.Searches = &searchesRecord{Searches: s}
		if !slices.Contains(r.Unknown, outcome.Metrics.TimedOut.Name) {
			rec.Searches.TimedOut = &s.TimedOut
		}
	}
	switch old := r.Format1; {
	case r.Migrated && isRun:
		rec.LatencyMS = &latencyRecord{old.Latency.P50, old.Latency.P90, old.Latency.P99, old.Latency.Max}
	case r.Migrated:
		rec.Strategy, rec.Pruned = old.Strategy, &old.Pruned
	}
	return rec
}

// toResult converts a decoded JSON record back to a result. It is the inverse of [recordOf].
func (rec *storedRecord) toResult() *result.Result {
	r := &rec.Result
	if s := rec.Searches; s != nil {
		r.Searches = s.Searches
		r.Searches.TimedOut = orZero(s.TimedOut)
		if s.TimedOut == nil {
			r.Unknown = unknownMetrics(r)
		}
	}
	if r.Migrated {
		l := orZero(rec.LatencyMS)
		r.Format1 = result.Format1{
			Latency:  result.LatencyMS{P50: l.P50, P90: l.P90, P99: l.P99, Max: l.Max},
			Strategy: rec.Strategy, Pruned: orZero(rec.Pruned),
		}
	}
	return r
}

func orZero[T any](p *T) T { return *cmp.Or(p, new(T)) }

// difference is an element of the JSON array "differences": one metric or verdict that differs between
// the profiles or --set values with which a file ran.
type difference struct {
	File  string            `json:"file"`
	What  string            `json:"what"`
	Under map[string]string `json:"under"` // Under maps each profile or choice of --set values to what it gave.
}

// differenceNames maps row labels of the text comparison to their names in the JSON array "differences".
var differenceNames = map[string]string{
	"sent": "searches", "served": "completed", "gave up": "cancelled", "median": "latency p50", "p95": "latency p95",
	"p90": "latency p90", "p99": "latency p99", "mean": "latency mean",
}

// differenceName returns the JSON name for a row of the comparison table. Scripts depend on these
// names, so they do not follow a row's label: the row "errors" is "failed" in JSON.
func differenceName(v value) string {
	switch v.what {
	case v.section + outcome.Metrics.Errors.Label:
		return v.section + "failed"
	case v.section + outcome.Metrics.Retried429.Label:
		return v.section + "429s retried"
	}
	return cmp.Or(differenceNames[v.what], v.what)
}

func differences(results []*result.Result) (all []difference) {
	for _, p := range parts(results) {
		if len(p.columns) < 2 {
			continue
		}
		p.forJSON = true
		for _, r := range p.compare() {
			if !r.differs() {
				continue
			}
			d := difference{File: p.results[0].File, What: differenceName(r.value), Under: map[string]string{}}
			for i, column := range p.columns {
				d.Under[column] = r.cells[i]
			}
			all = append(all, d)
		}
	}
	return all
}
