package survey

import (
	"math"
	"time"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

const (
	normalP99 = 2.3263478740408408 // 99th percentile of the standard normal distribution
	maxSpread = 30                 // beyond it, the mean of a short run is mostly chance
	// usualSpread is about that of an exponential distribution.
	usualSpread = 7
)

// setShardTimes gives each index a lognormal distribution with a multiple of its mean time.
// spread is the ratio of the 99th percentile to the median.
func (d *Draft) setShardTimes(spread, factor float64) {
	sigma := math.Log(spread) / normalP99
	for name, x := range d.File.Cluster.Indices {
		p50 := max(1, factor*float64(d.shardTimes[name])*math.Exp(-sigma*sigma/2))
		x.Takes = &scenario.ServiceTime{P50: scenario.Duration(significant(p50)), P99: scenario.Duration(significant(p50 * spread))}
		d.File.Cluster.Indices[name] = x
	}
}

// Fit chooses the spread of the shard times, which no counter shows, so that the mean
// search takes as long as in the cluster. simulate returns the mean time of a file's
// searches.
func (d *Draft) Fit(simulate func(*scenario.File) (time.Duration, error)) error {
	want := d.cluster.Took
	if want == 0 {
		d.setShardTimes(usualSpread, 1)
		d.warn("the nodes do not count whole searches (search.request_stats_enabled), so their rate and duration are estimated from shard counters and not checked")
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
		addLine(&d.Fitted, "spread of shard times, from %s per search", millis(want))
		return nil
	}
	// Fetching and reducing take time, too, during which a search holds its permit.
	const maxFactor = 4
	factor, _, err := bisect(maxFactor, func(factor float64) { d.setShardTimes(usualSpread, factor) })
	if err != nil {
		return err
	}
	addLine(&d.Fitted, "spread and scale of shard times (%.2g times the measured query phase), from %s per search", factor, millis(want))
	d.notes["cluster.indices"] = "shards are measured; times are fitted"
	return nil
}
