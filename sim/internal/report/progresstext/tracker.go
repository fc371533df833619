package progresstext

import "time"

// maxEstimate keeps an estimate, and small multiples of it, within the range of a time.Duration.
const maxEstimate = 100_000 * time.Hour

// Tracker follows the reports of one run.
type Tracker struct {
	began  time.Time
	latest sample
	// The speed is measured from baseline to latest. Whenever the run's real time has doubled since nextBaseline
	// was taken, nextBaseline replaces baseline. The measurement thus covers the last half to three quarters of the
	// real time so far.
	baseline, nextBaseline sample
	// longestGap is the longest real time for which the run's clock has stood still. The wait for the first report
	// counts too.
	longestGap time.Duration
}

// sample is a report, and the real time at which it was first seen.
type sample struct {
	Report
	seen time.Time
}

// NewTracker returns a tracker for a run that began at the given real time.
func NewTracker(began time.Time) *Tracker {
	return &Tracker{began: began, latest: sample{seen: began}}
}

// Add records a report if the run's clock has advanced since the previous report, and returns whether it has.
func (t *Tracker) Add(r Report, now time.Time) (advanced bool) {
	if r.At <= t.latest.At {
		return false
	}
	t.longestGap = max(t.longestGap, now.Sub(t.latest.seen))
	t.latest = sample{r, now}
	switch {
	case t.baseline.At == 0:
		t.baseline, t.nextBaseline = t.latest, t.latest
	case t.Elapsed(now) >= 2*t.Elapsed(t.nextBaseline.seen):
		t.baseline, t.nextBaseline = t.nextBaseline, t.latest
	}
	return true
}

// Latest returns the latest report with an estimate of the time left, or the zero value if there is no report. The
// estimate uses the run's recent speed, and not its average. Idle simulated minutes before a load pass in an
// instant, so the average would be too optimistic.
func (t *Tracker) Latest() Report {
	r := t.latest.Report
	if r.PlannedEnd > r.At && r.At > t.baseline.At {
		slowdown := float64(t.latest.seen.Sub(t.baseline.seen)) / float64(r.At-t.baseline.At)
		left := min(slowdown*float64(r.PlannedEnd-r.At), float64(maxEstimate))
		r.Left = time.Duration(left).Round(time.Second)
	}
	return r
}

// Elapsed returns the real time since the run began.
func (t *Tracker) Elapsed(now time.Time) time.Duration { return now.Sub(t.began) }

// Advancing reports whether the run is merely slow, as opposed to hanging. No fixed timeout suits every load and
// machine, so a run counts as advancing until its clock has stood still for much longer than ever before.
// Advancing returns false until a report has shown a time after 0.
func (t *Tracker) Advancing(now time.Time) bool {
	return t.latest.At > 0 && now.Sub(t.latest.seen) < time.Second+3*t.longestGap
}
