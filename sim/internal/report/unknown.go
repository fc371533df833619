package report

import (
	"slices"

	"github.com/wlmsim/wlmsim/sim/internal/outcome"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// unknownMetrics returns the names of the metrics that a result of release 0.4 or earlier may lack.
//
// Such a result does not say which release wrote it. It also omits counts of 0, so a missing count may be 0, or may
// not have been kept by that release. A count is therefore known only if it is present, or if the result has a
// count or an invariant that is at least as new.
func unknownMetrics(r *result.Result) (names []string) {
	add := func(metrics ...outcome.Metric) {
		for _, m := range metrics {
			names = append(names, m.Name)
		}
	}
	checked := func(invariant scenario.Invariant) bool {
		return slices.ContainsFunc(r.Checks, func(c result.Check) bool { return c.Name == string(invariant) })
	}
	m, s := &outcome.Metrics, r.Searches
	counts := outcome.Of(s)

	// The counts are listed from the newest to the oldest. A release that kept one of them also kept the older
	// counts.
	hasErrorCauses := s.ErrorCauses != result.ErrorCauses{} || s.SlowestErrorMS > 0
	hasCauses := s.Causes != result.Causes{}
	hasRetries := hasErrorCauses || hasCauses || s.Retried429 > 0 || checked(scenario.MultiSearchOnce)
	hasRejected := hasRetries || s.Rejected > 0 || checked(scenario.AdmissionMatches)

	if !hasErrorCauses {
		add(m.TimedOut)
	}
	if !hasErrorCauses && s.Errors() > 0 {
		add(outcome.ErrorCauses()...)
		names = append(names, outcome.SlowestError)
	}
	mayHave429s := m.Status429.Of(counts) > 0 || (!hasRejected && s.Failed > 0)
	if !hasCauses && mayHave429s {
		add(outcome.Causes()...)
	}
	if !hasRetries {
		add(m.Retried429)
	}
	if !hasRejected {
		add(m.Rejected)
	}
	if !hasRejected && s.Failed > 0 {
		// The number of errors is unknown too, because a release without a count of rejected searches counted them
		// as failed.
		add(m.Errors)
	}
	if r.Migrated {
		add(m.Partial)
		for _, l := range outcome.Latencies() {
			names = append(names, l.Name)
		}
	}
	return names
}
