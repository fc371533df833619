package holders

import (
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/internal/english"
	"github.com/wlmsim/wlmsim/sim/internal/searchname"
	"github.com/wlmsim/wlmsim/sim/result"
)

type poolKey struct {
	segment time.Duration
	node    string
}

// poolTally has sums over the requests of loads that a full search pool has rejected.
//
// Such a rejection need not reach the client: a replica may serve the shard, or the search may return the other
// shards. So a search only counts once its response is known. A search is harmed if it ends with a 429 or a
// partial result. If several pools have rejected it, it counts in the field harmed of each pool, but in rejected
// or partial only for the last pool.
type poolTally struct {
	requests, lastInspected int
	harmed                  counts // searches that ended with a 429 or a partial result, by the pool's node
	rejected, partial       int
	latest                  time.Duration // scenario time of the last response that counts in rejected or partial
	// rejectedAt has the times of the responses that count in rejected, and harmedAt the times of those that count
	// in harmed.
	rejectedAt, harmedAt spans

	// These fields are filled only at a sample of the rejections. Each sample is multiplied by the number of
	// rejections that it stands for.
	threads counts // busy threads, by holder
	faults  counts // number of rejections, by the fault that slowed the pool, or "" for none
}

func newPoolTally() *poolTally {
	return &poolTally{harmed: counts{}, threads: counts{}, faults: counts{}}
}

func (p *poolTally) add(other *poolTally) {
	p.rejected += other.rejected
	p.partial += other.partial
	p.latest = max(p.latest, other.latest)
	p.rejectedAt = append(p.rejectedAt, other.rejectedAt...)
	p.harmedAt = append(p.harmedAt, other.harmedAt...)
	p.harmed.add(other.harmed)
	p.threads.add(other.threads)
	p.faults.add(other.faults)
}

// SawFullPool must be called at the moment when a node's search pool rejects tasks of a search. search is "" for a
// task that the node runs as a coordinator, such as a merge of shard results.
func (t *Tracker) SawFullPool(node, search string) {
	if t == nil {
		return
	}
	sum, weight := t.countFullPool(node, searchname.Outermost(search))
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

// countFullPool records, in the search's attempt, that a node's pool has rejected the search. If the pool is due
// to be inspected, it returns the pool's tally and the number of rejections that the inspection stands for.
// Otherwise weight is 0. Inspections become rarer as rejections add up, as in [tally.dueWeight].
func (t *Tracker) countFullPool(node, search string) (sum *poolTally, weight int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if search == "" {
		t.mergeRejectedAt[node] = time.Now()
		return nil, 0
	}

	id := searchname.Request(search)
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
	t.countHarm(search, func(last *poolTally, at time.Duration) {
		last.rejected++
		last.rejectedAt.include(at)
	})
}

// SawPartial is like [Tracker.SawRejected] for a search that got a partial result, for whatever reason.
func (t *Tracker) SawPartial(search string) {
	if t != nil {
		t.countHarm(search, func(last *poolTally, _ time.Duration) { last.partial++ })
	}
}

// rejectedOnlyAtMerge reports whether a search's 429 seems to come from the merge on its coordinator. That is so
// if no pool has rejected a shard of the search, and the coordinator's pool has rejected some merge since the
// attempt began. This is a guess, because a pool does not know to which search a merge belongs.
func (t *Tracker) rejectedOnlyAtMerge(search string) (coordinator string, rejected bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	attempt := t.attempts[searchname.Request(search)]
	meanwhile := !t.mergeRejectedAt[attempt.Coordinator].Before(attempt.since)
	return attempt.Coordinator, meanwhile && attempt.fullPools[search] == nil
}

// countHarm counts a search that has got a 429 or a partial result as harmed by each pool that rejected its tasks.
// It calls countOutcome for the last of those pools. It does nothing if no pool rejected the search.
func (t *Tracker) countHarm(search string, countOutcome func(last *poolTally, at time.Duration)) {
	t.mu.Lock()
	defer t.mu.Unlock()
	attempt := t.attempts[searchname.Request(search)]
	at := attempt.fileTime(time.Now())
	var last *poolTally
	for _, node := range attempt.fullPools[search] {
		last = t.pools[poolKey{attempt.Segment, node}]
		last.harmed[node]++
		last.harmedAt.include(at)
	}
	if last != nil {
		countOutcome(last, at)
		last.latest = max(last.latest, at)
	}
}

// poolCause is the key by which full pools are merged into one explanation: the holder that had the most threads,
// and the fault that slowed the pool, or "".
type poolCause struct{ holder, fault string }

// explainPoolsLocked returns one explanation for each [poolCause]. It skips the pools whose rejections harmed no
// search.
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
		e := result.Explanation{
			From: periods[first].From, To: periods[last].To, Rejected: sum.rejected, Description: sum.describe(why),
			Until: overrun(sum.latest, periods[last].To),
		}
		if sum.rejected > 0 {
			sum.rejectedAt.setTimes(&e)
		} else {
			sum.harmedAt.setTimes(&e)
		}
		list = append(list, e)
	}
	return list
}

// describe returns sentences such as `d1's search pool was full. Load "backfill" had all of the threads.`
func (p *poolTally) describe(why poolCause) string {
	nodes := mainNodes(p.harmed)
	full := listNodes(nodes) + "'s search pool was full"
	if len(nodes) > 1 {
		full = "the search pools of " + listNodes(nodes) + " were full"
	}
	if why.fault != "" {
		full += " (" + why.fault + ")"
	}
	// Say so if mainNodes has left out some nodes, because the explanation's count includes their 429s.
	if len(p.harmed) > len(nodes) {
		full += ", and others less often"
	}
	return paragraph(full+".", p.describeThreads(why.holder), p.describeHarm())
}

// describeThreads says how many of the pools' threads a holder had. If that was at most half, it also names the
// other holders.
func (p *poolTally) describeThreads(holder string) string {
	if holder == "" {
		return ""
	}
	share := ratio(p.threads[holder], p.threads.total())
	if quantity(share) != "some" {
		return capitalized(hadThreads(holder, share)) + "."
	}
	others := slices.DeleteFunc(p.threads.ranked(), func(name string) bool { return name == holder })
	return capitalized(hadThreads(holder, share)) + ", and " + listHolders(others) + " the rest."
}

// describeHarm returns a sentence about the searches that got only partial results, or "" if the pools caused only
// 429s. A search that several pools have rejected counts for the last of them; see [poolTally]. If that leaves this
// tally with neither 429s nor partial results, the sentence says that its searches count for another pool.
func (p *poolTally) describeHarm() string {
	switch {
	case p.partial > 0 && p.rejected > 0:
		return english.Count(p.partial, "other search") + " got only partial results."
	case p.partial > 0:
		return english.Count(p.partial, "search") + " got only partial results."
	case p.rejected == 0:
		return "The affected searches count for another full pool."
	}
	return ""
}
