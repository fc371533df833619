package importer

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/minheap"
	"github.com/wlmsim/wlmsim/internal/searchlog"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// noteAssumedStarts applies if the log does not say whether its timestamps mark the start or the end of a search.
// They are then read as starts, and noteAssumedStarts tells the user so. It also sets d.UnclearTimes if a group would
// need a clearly higher limit if the timestamps were ends. For example, twelve searches that start together end at
// different times, so reading their ends as starts hides the burst.
//
// The import cannot simply choose the interpretation in which more searches overlap, because the wrong one can also
// exaggerate the overlap. Six workers that each send one search after another seem to need about eleven permits if
// their start times are read as ends.
func (d *Draft) noteAssumedStarts(rows []scenario.Traced) {
	searches := d.requests.searches
	dependsOnReading := func(s searchlog.Search) bool { return s.Stamp == searchlog.AtEither && s.Duration > 0 }
	if !slices.ContainsFunc(searches, dependsOnReading) {
		return
	}
	d.show(&d.Assumed, "each timestamp marks the start of a search. If the log records when searches end, pass --time-is end")
	buckets := d.bucketsByGroup(rows)
	pooled := sentByPools(searches, rows)
	mayBeEnd := func(position int32) bool { return !pooled[position] }
	var affected []string
	for _, g := range d.File.Groups {
		var asStarts, asEnds permitDemand
		for _, positions := range buckets[g.Name] {
			asStarts.addBucket(spansOf(searches, positions, noEnd))
			asEnds.addBucket(spansOf(searches, positions, mayBeEnd))
		}
		if endsNeedClearlyMore(asStarts, asEnds) {
			affected = append(affected, fmt.Sprintf("group %q", g.Name))
		}
	}
	if affected != nil {
		d.UnclearTimes = fmt.Errorf("the log does not say whether its times are the starts or the ends of searches: "+
			"pass --time-is start or --time-is end. If they are ends, %s would need a higher limit", examples(affected))
	}
}

// bucketKey identifies the searches of a group that compete for the same permits.
type bucketKey struct{ node, principal string }

// bucketsByGroup sorts the searches by workload group and then by bucket, and returns their positions in rows. It
// leaves out searches that are in no group, have no duration, or got a 502 or 503. All searches without a node
// count as being on one node, and all guessed users count as one user. wlmsim size assumes the same worst case.
func (d *Draft) bucketsByGroup(rows []scenario.Traced) map[string]map[bucketKey][]int32 {
	buckets := map[string]map[bucketKey][]int32{}
	by := map[string]cluster.Attribute{}
	for _, g := range d.File.Groups {
		buckets[g.Name], by[g.Name] = map[bucketKey][]int32{}, g.By
	}
	for i, t := range rows {
		group := t.Group
		if buckets[group] == nil || t.Duration <= 0 || t.Unserved {
			continue
		}
		key := bucketKey{node: t.Node}
		switch {
		case by[group] == cluster.ByUsername && !d.File.Imported.UsersAssumed:
			key.principal = t.User
		case by[group] == cluster.ByRole && len(t.Roles) > 0:
			key.principal = slices.Min(t.Roles)
		}
		buckets[group][key] = append(buckets[group][key], int32(i))
	}
	return buckets
}

// searchSpan is the time for which a search holds its permit.
type searchSpan struct{ start, duration time.Duration }

func noEnd(int32) bool { return false }

// spansOf returns the time spans of the searches at the given positions, sorted by start time. If a search's
// timestamp could mark either its start or its end, asEnd(position) decides: true means that it marks the end.
func spansOf(searches []searchlog.Search, positions []int32, asEnd func(int32) bool) []searchSpan {
	spans := make([]searchSpan, len(positions))
	for i, position := range positions {
		s := &searches[position]
		spans[i] = searchSpan{s.Start, s.Duration}
		// Never move a search that got a 429. Its timestamp is that of the throttled attempt, which took no time,
		// so its start and its end are the same.
		if asEnd(position) && s.Stamp == searchlog.AtEither && !s.Status429 {
			spans[i].start -= s.Duration
		}
	}
	slices.SortFunc(spans, func(a, b searchSpan) int { return cmp.Compare(a.start, b.start) })
	return spans
}

// permitDemand tells how many of a group's searches each node_limit would throttle.
type permitDemand struct {
	searches int
	// byPermit counts the searches that acquire the first permit of their bucket, the second, and so on.
	// Each acquires the lowest free one, so a limit of n throttles those in byPermit[n:].
	byPermit []int
	// simultaneous counts the searches that start almost together with the previous search of their bucket:
	// before a tenth of that search's duration has passed.
	simultaneous int
}

func (p *permitDemand) addBucket(spans []searchSpan) {
	// Most logs round to milliseconds, so a search can seem to overlap the next one by this much. Such an overlap
	// is ignored.
	const rounding = time.Millisecond
	var held, free minheap.Heap[int]
	for i, s := range spans {
		for len(held) > 0 && held[0].At <= s.start+rounding {
			permit := held.Pop().Value
			free.Push(0, uint64(permit), permit)
		}
		permit := len(held)
		if len(free) > 0 {
			permit = free.Pop().Value
		}
		held.Push(s.start+s.duration, 0, permit)
		if permit == len(p.byPermit) {
			p.byPermit = append(p.byPermit, 0)
		}
		p.byPermit[permit]++
		if i > 0 && s.start-spans[i-1].start < spans[i-1].duration/10 {
			p.simultaneous++
		}
	}
	p.searches += len(spans)
}

// limit returns the smallest node_limit that throttles at most the allowed number of searches.
func (p *permitDemand) limit(allowed int) int {
	limit := len(p.byPermit)
	for limit > 1 && p.byPermit[limit-1] <= allowed {
		allowed -= p.byPermit[limit-1]
		limit--
	}
	return limit
}

// endsNeedClearlyMore compares the limit that a group needs if the log's timestamps are starts (low) with the limit
// that it needs if they are ends (high). It reports whether high is clearly higher. With random arrivals, the two
// differ only by chance.
//
// The user's goal is not known yet. So the limits are those that throttle at most 1% of the searches, or in the
// last case below, those that throttle nothing. The difference is clear in three cases:
//
//   - The limit rises by about a quarter and by at least two, as from 6 to 8.
//   - The lower limit would throttle over 5% and over 20 searches, as 11 does with bursts of 12.
//   - The peak rises by about half and by at least four, as with one burst in a long log.
//
// If the searches never overlap when the timestamps are read as starts, they probably come from a single worker,
// and the timestamps really are starts. The difference then does not count as clear. The exception is a small burst
// of very different durations, such as 10 ms, 100 ms and 1 s, which also seems not to overlap. Such bursts are
// recognized by reading the timestamps as ends: at least a third of the searches then start together with another
// search.
func endsNeedClearlyMore(asStarts, asEnds permitDemand) bool {
	searches := asStarts.searches
	if asStarts.limit(0) == 1 && 3*asEnds.simultaneous < searches {
		return false
	}
	low, high := asStarts.limit(searches/100), asEnds.limit(searches/100)
	if high-low >= max(2, low/4) || asEnds.limit(max(20, searches/20)) > low {
		return true
	}
	low, high = asStarts.limit(0), asEnds.limit(0)
	return high-low >= max(4, low/2)
}
