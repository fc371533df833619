package importer

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/internal/searchlog"
)

// increase is how much a set of counters grew between two readings, and the time between those readings.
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
		sum.waits += i.waits
		sum.seconds += i.seconds
	}
	return sum
}

// increases returns how much the counters of key, such as an index name, grew from each reading to the
// next. It leaves out changes that are not caused by searches: a counter drops when a node restarts, or
// when a shard moves or fails to report, and it jumps back when that shard reports again.
func (all readings) increases(key string) (trusted []increase) {
	var previous *reading
	// lost is how far the counter has dropped and not yet jumped back. While it is positive, growth of more than a
	// quarter of it is taken for such a jump, and not for searches.
	var lost int64
	for i, r := range all {
		now, present := r.counts[key]
		if !present {
			continue
		}

		if previous != nil {
			was := previous.counts[key]
			grown := counts{
				total:     now.total - was.total,
				millis:    now.millis - was.millis,
				fetches:   now.fetches - was.fetches,
				throttled: now.throttled - was.throttled,
				waits:     now.waits - was.waits,
			}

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

// measure computes the search rates and mean latencies of the nodes, indices and groups from the
// statistics that were read.
func (w *watcher) measure() {
	peak := w.measureNodes()
	complete := slices.DeleteFunc(slices.Clone(w.indexStats), func(r reading) bool { return r.failedShards > 0 })
	if len(complete) >= 2 {
		w.indexStats = complete
	} else {
		w.warnings = append(w.warnings, "some shards did not report their counters, so rates may be too low")
	}
	all := maps.Clone(w.indicesAtStart)
	maps.Copy(all, w.indicesAtEnd)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		switch x := w.measureIndex(all[name], peak); {
		case searchlog.IsSystemIndex(name):
			w.excludeSystemIndex(x)
		case x.Rate > 0:
			w.Indices = append(w.Indices, x)
		default:
			w.idle = append(w.idle, x)
		}
	}
	// The counted latencies include waits in a request queue. Subtracting the queue's own counter would be wrong: it
	// includes cancelled searches, and counts a wait before its search has ended.
	if w.waits = w.countWaits(); w.Searches > 0 && w.waits == 0 {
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

// measureNodes computes the cluster's search rate, its mean number of searches in flight, and each node's
// fraction of the searches. It returns the sum of the nodes' peak rates, or 0 if the nodes do not count
// searches.
func (w *watcher) measureNodes() (peak float64) {
	for i, n := range w.Nodes {
		intervals := w.nodeStats.increases(n.id)
		if len(intervals) == 0 {
			continue
		}
		sum := sumOf(intervals)
		w.Nodes[i].Share = sum.rate()
		w.Searches += sum.rate()
		// By Little's law, the total time spent in searches, divided by the elapsed time, is the mean
		// number in flight.
		w.InFlight += float64(sum.millis) / 1000 / sum.seconds
		peak += slices.MaxFunc(intervals, func(a, b increase) int { return cmp.Compare(a.rate(), b.rate()) }).rate()
	}
	for i := range w.Nodes {
		w.Nodes[i].Share /= cmp.Or(w.Searches, 1)
	}
	return peak
}

func (w *watcher) measureIndex(x Index, peak float64) Index {
	first, last := w.indexStats[0], w.indexStats[len(w.indexStats)-1]
	_, existed := w.indicesAtStart[x.Name]
	if _, counted := first.counts[x.Name]; !existed && !counted {
		first.counts[x.Name] = counts{}
	}
	intervals := withoutJumps(w.indexStats.increases(x.Name), peak*float64(x.Shards))
	sum := sumOf(intervals)
	if len(intervals) == 0 && last.counts[x.Name].total > 0 && !searchlog.IsSystemIndex(x.Name) {
		w.warnings = append(w.warnings, fmt.Sprintf(
			"index %s has fewer than two consistent readings, so its searches were not measured: increase --for",
			x.Name))
	}
	if _, remains := w.indicesAtEnd[x.Name]; !remains {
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

// withoutJumps drops the intervals in which an index's query counter grew implausibly fast. That happens
// when a shard that was missing from earlier statistics reports its lifetime total. possible is the
// highest rate of shard queries that the nodes' searches can explain, or 0 if that is unknown.
func withoutJumps(intervals []increase, possible float64) []increase {
	if len(intervals) == 0 {
		return nil
	}
	var rates []float64
	for _, i := range intervals {
		rates = append(rates, i.rate())
	}
	usual := median(rates)
	// If the nodes do not count their searches, a generous multiple of the median rate serves as the
	// bound.
	if possible == 0 {
		possible = 10*usual + 100
	}
	return slices.DeleteFunc(intervals, func(i increase) bool { return i.rate() > 3*max(usual, possible) })
}

// median sorts values in place and returns the middle one, or the lower of the two middle ones. values
// must not be empty.
func median[T cmp.Ordered](values []T) T {
	slices.Sort(values)
	return values[(len(values)-1)/2]
}

func (w *watcher) measureGroups() {
	w.groupTasks, w.throttled = map[string]float64{}, map[string]int{}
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
			w.throttled[g.Name] = int(throttled)
			w.warnings = append(w.warnings, fmt.Sprintf(
				"group %q throttled %s during sampling: counters and slow logs omit them, so actual demand is higher",
				g.Name, english.Count(int(throttled), "search")))
		}
	}
}

// burstSize estimates how many searches of an index arrive together. It uses the ratio of variance to mean
// of the searches per interval, which is 1 for independent arrivals and about n for bursts of n.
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
	// A ratio of variance to mean that is slightly above 1 can be sampling noise. So bursts are assumed only if it
	// exceeds 1 by a third, plus a margin that shrinks with more readings.
	const chance = 1 + 1.0/3
	if dispersion > chance+4/math.Sqrt(float64(len(intervals))) {
		return dispersion
	}
	return 1
}
