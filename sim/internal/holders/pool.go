package holders

import (
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/internal/safetext"
	"github.com/wlmsim/wlmsim/sim/result"
)

type poolKey struct {
	segment time.Duration
	node    string
}

// poolTally has sums over the requests of loads that a full search pool has rejected.
//
// Such a rejection need not reach the client: a replica may serve the shard, or the search may return the
// other shards. So a search only counts once its response is known. If several pools have rejected it,
// it counts in harmed for each, but in rejected or partial only for the last.
type poolTally struct {
	requests, lastInspected int
	harmed                  counts // The key is the pool's node.
	rejected, partial       int
	latest                  time.Duration // A client saw the last of those at this time of the file.

	// These fields come from inspections, each multiplied by its weight.
	threads counts // busy threads, by holder
	faults  counts // The key is the fault that slowed the pool, or "".
}

func newPoolTally() *poolTally {
	return &poolTally{harmed: counts{}, threads: counts{}, faults: counts{}}
}

func (p *poolTally) add(other *poolTally) {
	p.rejected += other.rejected
	p.partial += other.partial
	p.latest = max(p.latest, other.latest)
	p.harmed.add(other.harmed)
	p.threads.add(other.threads)
	p.faults.add(other.faults)
}

// SawFullPool must be called at the moment when a node's search pool rejects tasks of a search. The name
// is "" for a task of the node's own coordinator, such as a merge.
func (t *Tracker) SawFullPool(node, search string) {
	if t == nil {
		return
	}
	sum, weight := t.countFullPool(node, Outermost(search))
	if weight == 0 {
		return
	}
	view := t.config.Cluster()
	threads := t.threadsOf(node, view)
	fault := view.QueueOf(node).Detail

	t.mu.Lock()
	defer t.mu.Unlock()
	sum.faults[fault] += weight
	for holder, n := range threads {
		sum.threads[holder] += weight * n
	}
}

// countFullPool remembers a rejection with its attempt. It returns the pool's tally and the weight of the
// inspection that is due, or 0. The gap between inspections grows as in [tally.dueWeight].
func (t *Tracker) countFullPool(node, search string) (sum *poolTally, weight int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if search == "" {
		t.mergeRejectedAt[node] = time.Now()
		return nil, 0
	}
	id := requestOf(search)
	attempt, ofLoad := t.attempts[id]
	if !ofLoad {
		return nil, 0
	}
	if attempt.fullPools == nil {
		attempt.fullPools = map[string][]string{}
		t.attempts[id] = attempt
	}
	if !slices.Contains(attempt.fullPools[search], node) {
		attempt.fullPools[search] = append(attempt.fullPools[search], node)
	}
	key := poolKey{attempt.Segment, node}
	if t.pools[key] == nil {
		t.pools[key] = newPoolTally()
	}
	sum = t.pools[key]
	sum.requests++
	gap := sum.requests - sum.lastInspected
	if sum.lastInspected > 0 && gap*exactUpTo < max(sum.requests, len(t.pools)) {
		return nil, 0
	}
	sum.lastInspected = sum.requests
	return sum, gap
}

// SawRejected must be called, before [Tracker.End], for each search of an attempt that got a 429 from a
// full pool.
func (t *Tracker) SawRejected(search string) {
	if t == nil {
		return
	}
	if coordinator, rejected := t.rejectedOnlyAtMerge(search); rejected {
		t.SawFullPool(coordinator, search)
	}
	t.countHarm(search, func(last *poolTally) { last.rejected++ })
}

// SawPartial is like [Tracker.SawRejected] for a search that got a partial result, for whatever reason.
func (t *Tracker) SawPartial(search string) {
	if t != nil {
		t.countHarm(search, func(last *poolTally) { last.partial++ })
	}
}

// rejectedOnlyAtMerge reports whether no pool has rejected a shard of a search, but that of its coordinator
// has rejected a merge meanwhile. A pool does not know to which search a merge belongs.
func (t *Tracker) rejectedOnlyAtMerge(search string) (coordinator string, rejected bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	attempt := t.attempts[requestOf(search)]
	meanwhile := !t.mergeRejectedAt[attempt.Coordinator].Before(attempt.since)
	return attempt.Coordinator, meanwhile && attempt.fullPools[search] == nil
}

// countHarm counts a search for the pools that have rejected its tasks, if there are any.
func (t *Tracker) countHarm(search string, countOutcome func(last *poolTally)) {
	t.mu.Lock()
	defer t.mu.Unlock()
	attempt := t.attempts[requestOf(search)]
	var last *poolTally
	for _, node := range attempt.fullPools[search] {
		last = t.pools[poolKey{attempt.Segment, node}]
		last.harmed[node]++
	}
	if last != nil {
		countOutcome(last)
		last.latest = max(last.latest, attempt.fileTime(time.Now()))
	}
}

// poolCause has what makes the explanations of two full pools differ for a reader.
type poolCause struct{ holder, fault string }

// explainPoolsLocked returns one explanation for each load that had most threads of some full pools.
func (t *Tracker) explainPoolsLocked(periods []result.Period) (list []result.Explanation) {
	sums := map[poolCause]*poolTally{}
	periodsOf := map[poolCause][]int{}
	for key, one := range t.pools {
		if len(one.harmed) == 0 {
			continue
		}
		why := poolCause{one.threads.top(), one.faults.top()}
		if sums[why] == nil {
			sums[why] = newPoolTally()
		}
		sums[why].add(one)
		periodsOf[why] = append(periodsOf[why], periodAt(periods, key.segment))
	}
	for why, sum := range sums {
		first, last := slices.Min(periodsOf[why]), slices.Max(periodsOf[why])
		list = append(list, result.Explanation{
			From: periods[first].From, To: periods[last].To, Rejected: sum.rejected, Description: sum.describe(why),
			Until: overrun(sum.latest, periods[last].To),
		})
	}
	return list
}

// describe returns a sentence such as "the search pool of d1 was full: backfill had the threads".
func (p *poolTally) describe(why poolCause) string {
	text := "the search pool of " + listNodes(mainNodes(p.harmed))
	if why.fault != "" {
		text += " (" + why.fault + ")"
	}
	text += " was full"
	if why.holder != "" {
		text += ": " + hadThreads(why.holder, ratio(p.threads[why.holder], p.threads.total()))
		for _, other := range p.threads.ranked() {
			if share := ratio(p.threads[other], p.threads.total()); other != why.holder && share >= notable {
				text += ", " + other + " " + percent(share)
			}
		}
	}
	if p.partial > 0 {
		text += "; it rejected shards of " + safetext.Count(p.partial, "partial result")
	}
	return text
}
