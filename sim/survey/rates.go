package survey

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/safetext"
)

// increase is how counters grew over an interval.
type increase struct {
	counts
	seconds float64
}

func (i increase) rate() float64 { return float64(i.total) / max(i.seconds, 1e-9) }

func sumOf(all []increase) (sum increase) {
	for _, i := range all {
		sum.total += i.total
		sum.millis += i.millis
		sum.fetches += i.fetches
		sum.throttled += i.throttled
		sum.seconds += i.seconds
	}
	return sum
}

// increases returns the intervals over which a counter can be trusted. It drops when a node
// restarts or a shard moves or does not report, and jumps back when the shard reports again.
func (all readings) increases(key string) (trusted []increase) {
	var previous *reading
	var lost int64 // by drops that have not been reversed
	for i, r := range all {
		now, present := r.counts[key]
		if !present {
			continue
		}
		if previous != nil {
			was := previous.counts[key]
			grown := counts{now.total - was.total, now.millis - was.millis, now.fetches - was.fetches, now.throttled - was.throttled}
			switch {
			case grown.total < 0 || grown.millis < 0:
				lost += max(0, -grown.total)
			case lost > 0 && grown.total > lost/4:
				lost = max(0, lost-grown.total)
			case r.failedShards == previous.failedShards:
				trusted = append(trusted, increase{grown, r.at.Sub(previous.at).Seconds()})
			}
		}
		previous = &all[i]
	}
	return trusted
}

// measure computes rates and times from the counters.
func (w *watcher) measure() {
	peak := w.measureNodes()
	complete := slices.DeleteFunc(slices.Clone(w.indexStats), func(r reading) bool { return r.failedShards > 0 })
	if len(complete) >= 2 {
		w.indexStats = complete
	} else {
		w.warnings = append(w.warnings, "some shards did not report their counters, so rates may be too low")
	}
	all := maps.Clone(w.before)
	maps.Copy(all, w.after)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		switch x := w.measureIndex(all[name], peak); {
		case isSystemIndex(name):
			w.excludeSystemIndex(x)
		case x.Rate > 0:
			w.Indices = append(w.Indices, x)
		default:
			w.idle = append(w.idle, x)
		}
	}
	if w.Searches > 0 {
		w.Took = time.Duration(w.InFlight / w.Searches * float64(time.Second))
	}
	w.measureGroups()
}

// excludeSystemIndex subtracts the searches of a system index, such as .kibana, from the cluster's totals.
func (w *watcher) excludeSystemIndex(x Index) {
	if x.Rate > 0 {
		w.Searches = max(0, w.Searches-x.Rate)
		w.InFlight = max(0, w.InFlight-x.Rate*x.Shard.Seconds())
		w.Skipped["system indices"] = "their searches are excluded"
	}
}

// measureNodes returns an upper bound for the rate of searches in any interval, or 0.
func (w *watcher) measureNodes() (peak float64) {
	for i, n := range w.Nodes {
		intervals := w.nodeStats.increases(n.id)
		if len(intervals) == 0 {
			continue
		}
		sum := sumOf(intervals)
		w.Nodes[i].Share = sum.rate()
		w.Searches += sum.rate()
		w.InFlight += float64(sum.millis) / 1000 / sum.seconds // Little's law
		peak += slices.MaxFunc(intervals, func(a, b increase) int { return cmp.Compare(a.rate(), b.rate()) }).rate()
	}
	for i := range w.Nodes {
		w.Nodes[i].Share /= cmp.Or(w.Searches, 1)
	}
	return peak
}

func (w *watcher) measureIndex(x Index, peak float64) Index {
	first, last := w.indexStats[0], w.indexStats[len(w.indexStats)-1]
	_, existed := w.before[x.Name]
	if _, counted := first.counts[x.Name]; !existed && !counted {
		first.counts[x.Name] = counts{}
	}
	intervals := withoutJumps(w.indexStats.increases(x.Name), peak*float64(x.Shards))
	sum := sumOf(intervals)
	if len(intervals) == 0 && last.counts[x.Name].total > 0 && !isSystemIndex(x.Name) {
		w.warnings = append(w.warnings, fmt.Sprintf("index %s has fewer than two consistent readings, so its searches were not measured: increase --for", x.Name))
	}
	if _, remains := w.after[x.Name]; !remains {
		sum.seconds = last.at.Sub(first.at).Seconds()
	}
	if sum.total > 0 {
		x.Rate = sum.rate() / float64(x.Shards)
		x.Shard = time.Duration(sum.millis) * time.Millisecond / time.Duration(sum.total)
		x.Hits = sum.fetches > 0
		x.Burst = burstSize(intervals, x.Shards)
	}
	return x
}

// withoutJumps drops intervals with far more shard queries than usual, and than the coordinators
// can have sent: a shard that was missing from the start has reported its whole history.
func withoutJumps(intervals []increase, possible float64) []increase {
	if len(intervals) == 0 {
		return nil
	}
	var rates []float64
	for _, i := range intervals {
		rates = append(rates, i.rate())
	}
	usual := median(rates)
	if possible == 0 { // the nodes do not count their searches
		possible = 10*usual + 100
	}
	return slices.DeleteFunc(intervals, func(i increase) bool { return i.rate() > 3*max(usual, possible) })
}

// median sorts values, of which there must be one, and returns their lower median.
func median[T cmp.Ordered](values []T) T {
	slices.Sort(values)
	return values[(len(values)-1)/2]
}

func (w *watcher) measureGroups() {
	w.groupTasks = map[string]float64{}
	for _, g := range append(slices.Clone(w.Groups), Group{ID: cluster.DefaultGroupID}) {
		var throttled int64
		for _, n := range w.Nodes {
			sum := sumOf(w.groupStats.increases(n.id + " " + g.ID))
			throttled += sum.throttled
			if sum.total > 0 {
				w.groupTasks[g.ID] += sum.rate()
			}
		}
		if throttled > 0 {
			w.throttled += int(throttled)
			w.warnings = append(w.warnings, fmt.Sprintf("group %q throttled %s during sampling: counters and slow logs omit them, so actual demand is higher", g.Name, safetext.Count(int(throttled), "search")))
		}
	}
}

// burstSize returns how many searches arrive together: the index of dispersion of their
// counts, which is 1 for independent arrivals.
func burstSize(intervals []increase, shards int) float64 {
	if len(intervals) < 10 {
		return 1
	}
	rate := sumOf(intervals).rate()
	dispersion := 0.0
	for _, i := range intervals {
		expected := rate * i.seconds
		dispersion += math.Pow(float64(i.total)-expected, 2) / expected / float64(shards*(len(intervals)-1))
	}
	// A minute of readings cannot tell less than a third from chance.
	const chance = 1 + 1.0/3
	if dispersion > chance+4/math.Sqrt(float64(len(intervals))) {
		return dispersion
	}
	return 1
}
