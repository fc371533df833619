package size

import (
	"cmp"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/minheap"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// window is a search whose start is only known to within the resolution of its log.
type window struct {
	earliest, duration time.Duration
	bucket             int32 // It is -1 if the log does not name the node.
	selected           bool  // The goal is about this search. Others only compete for its permits.
}

// certain reports whether the search counts toward a lower bound, which needs its bucket to be known.
func (s window) certain() bool { return s.selected && s.bucket >= 0 }

// windows bounds how many searches a limit throttles, wherever in their windows they start.
type windows struct {
	// Each pool has the searches that may share a bucket, sorted by earliest start. If the nodes are
	// unknown, one pool covers all nodes. If the users are assumed, it covers all users.
	pools [][]window
	// Each crowd has the sorted durations of the searches that share a bucket and a logged time.
	crowds     [][]time.Duration
	resolution time.Duration // It is 0 if the logged times are exact.
	endTimes   bool          // The logged time is the end of a search.
}

// windowsOf returns a window for each search of the one group that is being sized.
func windowsOf(q *Question, of *subject, coarse scenario.Distortion) *windows {
	const shortest = time.Millisecond // A search of unknown duration takes at least this long.
	w := &windows{resolution: time.Duration(coarse.Time), endTimes: coarse.EndTimes}
	c, group, pools := q.count, q.axes[0].group(q.file), numbering[bucket]{}
	mergedUsers := q.imported().UsersAssumed && slices.ContainsFunc(q.file.Groups, func(g scenario.Group) bool { return g.Name == group && g.By == cluster.ByUsername })
	retried := slices.ContainsFunc(q.imported().Distortions, func(d scenario.Distortion) bool { return d.Kind == scenario.LogRetries })
	selected := c.selection(of)
	for i := range c.searches {
		s := &c.searches[i]
		from := &c.senders[s.sender]
		if from.group != group || from.principal == "" {
			continue
		}
		row, pool := &from.rows[s.row], c.buckets[s.bucket]
		one := window{row.At, cmp.Or(row.Duration, max(row.ServiceTime, shortest)), s.bucket, selected[s.sender]}
		if retried && row.ServiceTime < 0 { // The import took its duration from a retry, which may be another search.
			one.duration = shortest
		}
		// The import moved the search to a random time within its logged second. This moves it back.
		one.earliest += w.marked(one).Truncate(w.resolution) - w.marked(one)
		if !one.selected { // Sorted earlier, it competes with every selected search that it could precede.
			lead := max(1, w.resolution-1)
			one.earliest, one.duration = one.earliest-lead, one.duration+lead
		}
		if row.Node == "" {
			one.bucket, pool.node = -1, ""
		}
		if mergedUsers {
			pool.account = 0
		}
		id := pools.of(pool)
		if int(id) == len(w.pools) {
			w.pools = append(w.pools, nil)
		}
		w.pools[id] = append(w.pools[id], one)
	}
	for _, pool := range w.pools {
		slices.SortFunc(pool, func(a, b window) int { return cmp.Compare(a.earliest, b.earliest) })
		if w.resolution > 0 {
			w.addCrowds(slices.Clone(pool))
		}
	}
	return w
}

// addCrowds groups the searches of a pool by bucket and logged time. It reorders the pool.
func (w *windows) addCrowds(pool []window) {
	pool = slices.DeleteFunc(pool, func(s window) bool { return !s.certain() })
	compare := func(a, b window) int {
		return cmp.Or(cmp.Compare(a.bucket, b.bucket), cmp.Compare(w.marked(a), w.marked(b)))
	}
	slices.SortFunc(pool, func(a, b window) int { return cmp.Or(compare(a, b), cmp.Compare(a.duration, b.duration)) })
	for len(pool) > 0 {
		var crowd []time.Duration
		for first := pool[0]; len(pool) > 0 && compare(first, pool[0]) == 0; pool = pool[1:] {
			crowd = append(crowd, pool[0].duration)
		}
		if len(crowd) > 1 {
			w.crowds = append(w.crowds, crowd)
		}
	}
}

// marked returns the start or the end of a search, whichever the log has.
func (w *windows) marked(s window) time.Duration {
	if w.endTimes {
		return s.earliest + s.duration
	}
	return s.earliest
}

// mostThrottled returns an upper bound for each limit: element n counts the searches that could find
// n or more others in flight. A limit beyond the end of the slice throttles nothing.
func (w *windows) mostThrottled() (byLimit []int) {
	for _, pool := range w.pools {
		var open minheap.Heap[struct{}]
		for _, s := range pool {
			for len(open) > 0 && open[0].At <= s.earliest {
				open.Pop()
			}
			if s.selected {
				byLimit = append(byLimit, make([]int, max(0, len(open)+1-len(byLimit)))...)
				byLimit[len(open)]++
			}
			open.Push(s.earliest+w.resolution+s.duration, 0, struct{}{})
		}
	}
	for n := len(byLimit) - 2; n >= 0; n-- {
		byLimit[n] += byLimit[n+1]
	}
	return byLimit
}

// fewestThrottled returns how many searches a limit throttles at least, even if the log lacks some.
// A plain count of the trace would not be such a bound: a missing search could take the permit of a
// long one, which is then throttled and no longer blocks several others.
func (w *windows) fewestThrottled(limit int) int {
	overlapping, crowded := 0, 0
	for _, pool := range w.pools {
		ends := map[int32][]time.Duration{}
		for _, s := range pool {
			if !s.certain() || s.duration <= w.resolution {
				continue
			}
			// The search is in flight from its latest start to its earliest end. Throttling
			// the one that ends last is optimal.
			open := slices.DeleteFunc(ends[s.bucket], func(end time.Duration) bool { return end <= s.earliest+w.resolution })
			open = append(open, s.earliest+s.duration)
			slices.Sort(open)
			overlapping += max(0, len(open)-limit)
			ends[s.bucket] = open[:min(len(open), limit)]
		}
	}
	for _, crowd := range w.crowds {
		crowded += w.excess(crowd, limit)
	}
	return max(overlapping, crowded)
}

// excess returns how many searches of a crowd cannot be admitted, even if they run back to back.
// Each permit can serve short searches that together fit into the logged second, and then one more
// of any length.
func (w *windows) excess(durations []time.Duration, limit int) int {
	room := time.Duration(limit) * w.resolution
	for len(durations) > limit && durations[0] < min(room, w.resolution) {
		room, durations = room-durations[0], durations[1:]
	}
	return max(0, len(durations)-limit)
}
