package control

import (
	"cmp"
	"slices"
	"sync"
	"time"
)

// History is the recent past of a cluster, oldest first. Times are Unix milliseconds.
type History struct {
	Now     int64    `json:"now"`
	Samples []Sample `json:"samples"`
	Faults  []Span   `json:"faults"`
	Changes []Span   `json:"changes"` // events without a duration, such as a new limit, leader or member
}

// Sample has the searches that ended on any node in an interval of about a second.
type Sample struct {
	From int64 `json:"from"`
	To   int64 `json:"to"`
	Searches
	P50 *int64 `json:"p50_ms"` // of served and partial searches; nil: there were none
	P99 *int64 `json:"p99_ms"`

	*Parts // a pointer, since its maps would keep programs from comparing samples with ==
}

// Parts splits the searches of a [Sample] by group and by load.
type Parts struct {
	Groups map[string]Interval `json:"groups,omitempty"` // by group name, with "" for the default group
	Loads  map[string]Interval `json:"loads,omitempty"`  // by load name, as the load's clients saw them
}

// Interval has the outcomes and latency of the searches of one load or group in a [Sample].
type Interval struct {
	Searches
	P50 *int64 `json:"p50_ms"` // of served and partial searches; nil: there were none
	P99 *int64 `json:"p99_ms"`
}

func intervalOf(t Totals) Interval {
	return Interval{t.Searches, t.Latency.Percentile(50), t.Latency.Percentile(99)}
}

// Between returns the searches that ended between two snapshots of the same tally: from is the earlier snapshot,
// and to is the later. InFlight is copied from the later snapshot.
func Between(from, to Totals) Interval {
	var sum Totals
	sum.addIncrease(from, to)
	return intervalOf(sum)
}

// increases has, for each load or group by name, the searches that have ended since the previous sample.
type increases map[string]Totals

func (all increases) add(from, to Totals) {
	if from.Searches != to.Searches || to.InFlight > 0 {
		sum := all[to.Name]
		sum.addIncrease(from, to)
		all[to.Name] = sum
	}
}

func (all increases) intervals() map[string]Interval {
	intervals := map[string]Interval{}
	for name, t := range all {
		intervals[name] = intervalOf(t)
	}
	return intervals
}

// Span is the time in which a fault was active or a node was down.
type Span struct {
	Description string `json:"description"`
	From        int64  `json:"from"`
	To          int64  `json:"to,omitzero"` // 0: it has not ended

	of any // the *Fault that was active, or the *member that was down
}

const (
	historyLength  = 2 * time.Minute
	sampleInterval = time.Second
)

// recorder keeps a History. It is safe for concurrent use.
type recorder struct {
	mu        sync.Mutex
	samples   []Sample
	spans     []Span
	changes   []Span
	sampledAt time.Time
	last      map[string]NodeStatus // the last report of each node
	lastLoads map[string]Totals
	ended     []Totals // of the loads that have ended since the last sample
}

// History returns the last two minutes. Samples are recorded only while [Controller.Watch] is watching.
func (c *Controller) History() History {
	r := &c.history
	r.mu.Lock()
	defer r.mu.Unlock()
	return History{
		time.Now().UnixMilli(),
		append([]Sample{}, r.samples...),
		append([]Span{}, r.spans...),
		append([]Span{}, r.changes...),
	}
}

// EventsSince describes the changes and the starts and ends of faults, oldest first. It includes the events at or
// after the time from, and before h.Now. A caller that passes the Now of its previous history therefore gets each
// event once, if that history is less than [historyLength] old.
func (h History) EventsSince(from int64) (events []string) {
	var starts, ends []Span
	for _, f := range h.Faults {
		var start, end string
		switch of := f.of.(type) {
		case *Fault:
			start, end = of.describeStart(), "fault "+of.ID+" ended: "+of.inWords
		case *member:
			start, end = "node "+f.Description, "node "+of.Name+" is starting again"
		}
		starts = append(starts, Span{Description: start, From: f.From})
		ends = append(ends, Span{Description: end, From: f.To})
	}
	all := slices.Concat(starts, h.Changes, ends)
	slices.SortStableFunc(all, func(a, b Span) int { return cmp.Compare(a.From, b.From) })
	for _, s := range all {
		if from <= s.From && s.From < h.Now {
			events = append(events, s.Description)
		}
	}
	return events
}

// FaultsAt describes the faults that were active at a time, and the nodes that were down. It leaves out those that
// began exactly at that time, because [History.EventsSince] reports their start.
func (h History) FaultsAt(at int64) (faults []string) {
	for _, f := range h.Faults {
		hasEnded := f.To != 0 && f.To < at
		if f.From >= at || hasEnded {
			continue
		}
		switch of := f.of.(type) {
		case *Fault:
			faults = append(faults, "fault "+of.ID+" is already active: "+of.withNotice())
		case *member:
			faults = append(faults, "node "+of.Name+" is already down")
		}
	}
	return faults
}

func (r *recorder) beginSpan(of any, description string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.dropOldLocked()
	r.spans = append(r.spans, Span{Description: description, From: time.Now().UnixMilli(), of: of})
}

func (r *recorder) mark(description string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	now := time.Now().UnixMilli()
	r.changes = append(r.changes, Span{Description: description, From: now, To: now})
}

func (r *recorder) endSpan(of any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if i := slices.IndexFunc(r.spans, func(s Span) bool { return s.of == of && s.To == 0 }); i >= 0 {
		r.spans[i].To = time.Now().UnixMilli()
	}
}

// endLoad keeps the final totals of a load for the next sample. The load is no longer in the status, so that sample
// would otherwise miss its last searches.
func (r *recorder) endLoad(final Totals) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.ended = append(r.ended, final)
}

// sample records the searches since the last sample, if one is due. The first call only sets the baseline.
func (r *recorder) sample(s *Status) {
	r.mu.Lock()
	defer r.mu.Unlock()
	now := time.Now()
	if now.Sub(r.sampledAt) < sampleInterval {
		return
	}

	all, groups, loads := Totals{}, increases{}, increases{}
	for _, n := range s.Nodes {
		if n.Report == nil {
			continue
		}
		// Compare with the node's previous report, unless the node has restarted since then. After a restart, its
		// totals begin at 0.
		before := &Report{}
		if last := r.last[n.Name]; last.instance == n.instance {
			before = last.Report
		}
		all.addIncrease(Totals{"", SearchesOf(before), before.Latency}, Totals{"", SearchesOf(n.Report), n.Latency})
		for id, t := range n.ByGroup {
			groups.add(before.ByGroup[id], t)
		}
		r.last[n.Name] = n
	}
	for _, t := range s.Loads {
		// Skip a load that has ended since the status was read. The next loop adds its final totals.
		if !hasLoad(r.ended, t.Name) {
			loads.add(r.lastLoads[t.Name], t)
			r.lastLoads[t.Name] = t
		}
	}
	for _, t := range r.ended {
		loads.add(r.lastLoads[t.Name], t)
		delete(r.lastLoads, t.Name)
	}
	r.ended = nil

	if !r.sampledAt.IsZero() {
		total, parts := intervalOf(all), &Parts{groups.intervals(), loads.intervals()}
		sample := Sample{r.sampledAt.UnixMilli(), now.UnixMilli(), total.Searches, total.P50, total.P99, parts}
		r.samples = append(r.samples, sample)
	}
	r.sampledAt = now
	r.dropOldLocked()
}

func (r *recorder) dropOldLocked() {
	oldest := time.Now().Add(-historyLength).UnixMilli()
	r.samples = slices.DeleteFunc(r.samples, func(s Sample) bool { return s.To < oldest })
	r.changes = slices.DeleteFunc(r.changes, func(s Span) bool { return s.To < oldest })
	r.spans = slices.DeleteFunc(r.spans, func(s Span) bool { return s.To != 0 && s.To < oldest })
}
