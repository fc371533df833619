package importer

import (
	"math"
	"time"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

const (
	// normalP99 is the 99th percentile of the standard normal distribution.
	normalP99 = 2.3263478740408408
	// maxSpread is the highest ratio of p99 to median that is tried for shard times. With a heavier tail,
	// the mean latency of a short simulation would be mostly noise.
	maxSpread = 30
	// usualSpread is the default ratio of p99 to median for shard times. An exponential distribution has
	// about this ratio.
	usualSpread = 7
)

// setShardTimes sets how long a shard of each index works on a search in the scenario. The times are
// lognormal. Their mean is factor times the mean in d.shardTimes, and their p99 is spread times their
// median.
func (d *Draft) setShardTimes(spread, factor float64) {
	sigma := math.Log(spread) / normalP99
	for name, x := range d.File.Cluster.Indices {
		p50 := max(1, factor*float64(d.shardTimes[name])*math.Exp(-sigma*sigma/2))
		x.Takes = &scenario.ServiceTime{
			P50: scenario.Duration(significant(p50)),
			P99: scenario.Duration(significant(p50 * spread)),
		}
		d.File.Cluster.Indices[name] = x
	}
}

// fit adjusts the scenario until its mean search latency matches the cluster's. The cluster reports the
// mean time per shard, but not how much that time varies. A search waits for its slowest shard, so more
// variation means more latency, and Fit finds the right amount by bisection. simulate must return the mean
// latency of a scenario's searches.
func (d *Draft) fit(simulate func(*scenario.File) (time.Duration, error)) error {
	want := d.cluster.Took
	if want == 0 {
		d.setShardTimes(usualSpread, 1)
		if d.cluster.waits > 0 {
			d.warn("searches waited in a request queue, and the import cannot tell a wait from service time, so their duration is estimated from shard counters and not checked")
		} else {
			d.warn("the nodes do not count whole searches (search.request_stats_enabled), so their rate and duration are estimated from shard counters and not checked")
		}
		return nil
	}

	bisect := func(high float64, set func(float64)) (value float64, took time.Duration, err error) {
		low := 1.0
		for range 8 {
			value = math.Sqrt(low * high)
			set(value)
			took, err = simulate(d.File)
			if err != nil {
				return 0, 0, err
			}
			if took < want {
				low = value
			} else {
				high = value
			}
		}
		return value, took, nil
	}

	_, took, err := bisect(maxSpread, func(spread float64) { d.setShardTimes(spread, 1) })
	if err != nil {
		return err
	}
	if took >= want*9/10 {
		addLine(&d.Fitted, "how much shard times vary, chosen to match the measured %s per search", millis(want))
		return nil
	}

	// Even with the most variation, the simulated searches are too fast. The measured shard times cover
	// only the query phase, so they are scaled up to include fetching and merging results.
	const maxFactor = 4
	factor, _, err := bisect(maxFactor, func(factor float64) { d.setShardTimes(usualSpread, factor) })
	if err != nil {
		return err
	}
	addLine(&d.Fitted, "spread and scale of shard times (%.2g times the measured query phase), from %s per search",
		factor, millis(want))
	d.notes["cluster.indices"] = "shards are measured; times are fitted"
	return nil
}
