package importer

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/sim/internal/player/load"
	"github.com/wlmsim/wlmsim/sim/internal/sizing/fastmodel"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// These constants limit how much of a long log one simulation replays, in the work units of [load.Cost].
// Fitting runs many simulations, so each gets less than the final check.
const (
	fitBudget    = 100_000
	verifyBudget = 600_000
)

// maxMismatch is the factor by which a simulated rate or latency may differ from the observed one.
const maxMismatch = 1.25

// Verify checks that the imported scenario is valid, and that it behaves like the real cluster. If the durations of
// the searches come from the cluster's statistics instead of a log, it first calls [Draft.fit]. It then simulates
// the scenario without limits, lists the simulated and observed rates and latencies in d.Fitted, and adds a warning
// if they differ much. If a log's replay on the cluster's search pools is too slow, it records
// [scenario.LogQueueing] instead. A scenario from polls is only validated, and so is one in which every search got a
// 502 or 503.
func (d *Draft) Verify() error {
	if len(d.File.Load) == 0 && d.cluster.Skipped["readings"] != "" {
		return fmt.Errorf("no searches were counted in %v, but not all readings of the stats counters succeeded: %s",
			d.cluster.Watched.Round(time.Second), d.cluster.Skipped["readings"])
	}
	if len(d.File.Load) == 0 {
		return fmt.Errorf(
			"the cluster received no searches in %v: import it while it is in use, or sample for longer (--for)",
			d.cluster.Watched.Round(time.Second))
	}
	if _, err := scenario.Parse("imported scenario", d.Text()); err != nil {
		return fmt.Errorf("this cluster cannot be expressed as a scenario: %w", err)
	}

	if d.requests != nil && d.requests.polled {
		// A scenario from polls has so many threads that no search queues. A simulation would only
		// reproduce the recorded durations, and prove nothing.
		return nil
	}
	if d.requests != nil && d.requests.countServed() == 0 {
		// Every search got a 502 or 503, so there is no real latency with which to compare a simulation.
		return nil
	}

	if d.timedByCluster() {
		if err := d.fit(d.meanDuration); err != nil {
			return err
		}
	}

	f := d.sample(d.File, verifyBudget)
	r, err := fastmodel.Run(f, 1)
	if err != nil {
		return err
	}
	d.compare(f, r.Searches)
	d.compareSources()
	return nil
}

func (d *Draft) timedByCluster() bool {
	if d.requests == nil {
		return true
	}
	return slices.Contains(d.requests.missingFields(), "durations") && !d.File.Imported.DurationsAssumed
}

func (d *Draft) meanDuration(f *scenario.File) (time.Duration, error) {
	r, err := fastmodel.Run(d.sample(f, fitBudget), 1)
	if err != nil || r.Searches.Latency == nil {
		return 0, err
	}
	return time.Duration(r.Searches.Latency.Mean * float64(time.Millisecond)), nil
}

// sample returns a copy of the scenario for a trial simulation. Its throttling limits are removed, because
// the observed searches were all admitted. Searches with a 502 or 503 are left out, and a long log is cut down
// to its busiest period, so that the work stays within budget.
func (d *Draft) sample(f *scenario.File, budget int) *scenario.File {
	f = f.Filled()
	for i := range f.Groups {
		f.Groups[i].NodeLimit, f.Groups[i].SharedLimit, f.Groups[i].Queue = scenario.NoLimit, 0, 0
	}
	if d.requests == nil {
		return f
	}
	all := d.requests.replayed
	if served := d.requests.countServed(); served > 0 && served < len(all) {
		all = slices.DeleteFunc(slices.Clone(all), func(t scenario.Traced) bool { return t.Unserved })
	}
	rate := func(first, n int) float64 { return float64(n) / float64(1+all[first+n-1].At-all[first].At) }
	rows, _ := load.Busiest(&f.Cluster, all, budget, rate)
	return f.WithTrace(f.Load[0].Trace, rows)
}

// observation has the real search rate and latencies, with which a simulation is compared. A value that is
// unknown is 0.
type observation struct{ seconds, rate, medianMS, meanMS float64 }

func (d *Draft) observe(f *scenario.File) observation {
	o := observation{seconds: max(1, load.End(f).Seconds()), rate: d.cluster.Searches}
	if d.timedByCluster() {
		o.meanMS = d.cluster.Took.Seconds() * 1000
	}
	if d.requests == nil {
		return o
	}
	rows := f.Trace(f.Load[0].Name)
	if len(rows) < d.requests.countServed() {
		addLine(&d.Fitted, "for fitting and checking the scenario, only the busiest %v, with %s, is simulated",
			load.End(f).Round(time.Second), english.Count(len(rows), "search"))
	}
	o.rate = float64(len(rows)) / o.seconds
	var durations []float64
	sum := 0.0
	for _, t := range rows {
		if ms := t.Duration.Seconds() * 1000; ms > 0 {
			durations = append(durations, ms)
			sum += ms
		}
	}
	if durations != nil {
		o.medianMS, o.meanMS = median(durations), sum/float64(len(durations))
	}
	return o
}

func (d *Draft) compare(f *scenario.File, s result.Searches) {
	o := d.observe(f)
	latency := cmp.Or(s.Latency, &result.LatencyMS{})
	rate := float64(s.Served-s.Partial) / o.seconds
	var apart []string
	check := func(metric, unit string, observed, simulated float64) {
		if observed == 0 {
			addLine(&d.Fitted, "%s: not observed, simulated %v%s", metric, significant(simulated), unit)
			return
		}
		line := fmt.Sprintf("%s: observed %v%s, simulated %v%[3]s",
			metric, significant(observed), unit, significant(simulated))
		d.Fitted = append(d.Fitted, line)
		if max(observed, simulated) > maxMismatch*min(observed, simulated) {
			apart = append(apart, line)
		}
	}
	check("rate", "/s", o.rate, rate)
	check("median", " ms", o.medianMS, latency.P50)
	check("mean", " ms", o.meanMS, latency.Mean)
	check("concurrency", "", o.rate*o.meanMS/1000, rate*latency.Mean/1000)

	hasLoggedDurations, hasMeasuredPools := o.medianMS > 0, len(d.cluster.Nodes) > 0
	isSlower := latency.P50 > maxMismatch*o.medianMS || latency.Mean > maxMismatch*o.meanMS
	if hasLoggedDurations && hasMeasuredPools && isSlower {
		d.distortions.add(scenario.Distortion{Kind: scenario.LogQueueing})
		d.File.Imported.Distortions = d.distortions
	} else if apart != nil {
		d.warn("the simulation is far from what was observed (%s): correct the scenario before you trust a limit",
			strings.Join(apart, "; "))
	}
}

func (d *Draft) compareSources() {
	r := d.requests
	if r == nil || d.cluster.Searches == 0 {
		addLine(&d.Checked,
			"nothing; to check the search rate, import both a log and a cluster that has counted searches")
		return
	}
	rate := float64(r.Len()) / max(1, r.Length().Seconds())
	d.show(&d.Checked, "rate: %v/s in the log, %v/s in the cluster's counters",
		significant(rate), significant(d.cluster.Searches))
}
