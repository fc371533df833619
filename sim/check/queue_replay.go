package check

import (
	"container/list"
	"time"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/check/limiterjudge"
	"github.com/wlmsim/wlmsim/sim/history"
)

// maxWaitingInGroup is OpenSearch's bound on the searches of one group that wait on a node.
const maxWaitingInGroup = 1000

// queueReplay repeats the decisions of one process about its request queues on plain lists, and reports each decision
// that those lists contradict.
//
// The order of the events is no evidence for that. A waiter gets its permit on the goroutine of another search, and
// may report it much later. So the replay takes the decisions by their [probe.Values].Sequence.
type queueReplay struct {
	checks *requestQueues
	judge  *limiterNode

	replayed uint64                   // the number of decisions so far
	early    map[uint64]queueDecision // These decisions were reported before an earlier one.

	waiters map[string]*list.Element // by the name of the search
	buckets map[uint64]*replayedQueue
	inGroup map[string]int
	// waits has, for each search that has reached the head of its queue, its time there. If any search waits beside a
	// free permit, the head does too, so the rest of a wait need not be judged.
	waits []waitAtHead
}

// queueDecision is an event with a sequence number.
type queueDecision struct {
	history.Event
	// at is when the node took the decision, on the clock of the judge. The report of it can come later.
	at time.Duration
}

type replayedQueue struct {
	waiters   list.List     // of *queueDecision, in which each search has joined; the oldest first
	headSince time.Duration // when the previous head left
}

type waitAtHead struct {
	limiterjudge.Call
	search     searchLabel
	leftIn     uint64        // the version of the state under which the search has left
	reportedAt time.Duration // the time of that event
}

// add replays a decision, and those that were reported too early and have waited for it.
func (r *queueReplay) add(d queueDecision) {
	if d.Values.Sequence != r.replayed+1 {
		r.early[d.Values.Sequence] = d
		return
	}
	for known := true; known; d, known = r.early[r.replayed+1] {
		r.replayed++
		delete(r.early, r.replayed)
		switch probe.Step(d.Kind) {
		case probe.Queued:
			r.join(d)
		case probe.Dequeued:
			r.leave(&d)
		case probe.Acquired:
			r.checkNewcomer(&d)
		case probe.Rejected:
			r.checkFull(&d)
		}
	}
}

// room returns how many searches wait in the bucket of a decision, how many may wait there by the state that its
// search has read, and whether that search can join them.
func (r *queueReplay) room(d *queueDecision) (waiting, size int, hasRoom bool) {
	if q := r.buckets[d.Bucket]; q != nil {
		waiting = q.waiters.Len()
	}
	if g := r.judge.StateAt(d.Version).Group(d.Group); g != nil {
		size = g.Queue.Size()
	}
	return waiting, size, waiting < size && r.inGroup[d.Group] < maxWaitingInGroup
}

func (r *queueReplay) join(d queueDecision) {
	r.checks.bounded.exercised = true
	if waiting, size, hasRoom := r.room(&d); !hasRoom {
		r.checks.bounded.fail("a search joined a request queue that was full",
			"%v joined %d others in a queue of size %d, with %d waiting in the whole group, at %v",
			searchOf(&d.Event), waiting, size, r.inGroup[d.Group], d.At)
	}
	r.waiters[d.Search] = entry(r.buckets, d.Bucket).waiters.PushBack(&d)
	r.inGroup[d.Group]++
}

func (r *queueReplay) checkFull(d *queueDecision) {
	r.checks.bounded.exercised = true
	if waiting, size, hasRoom := r.room(d); hasRoom {
		r.checks.bounded.fail("a search was throttled although its request queue had room",
			"%v found %d others in a queue of size %d, at %v", searchOf(&d.Event), waiting, size, d.At)
	}
}

// checkNewcomer checks a permit that a search has got without a wait. If others wait, the bucket is full under the
// published limit, so the search must have read a higher one than some later state has.
func (r *queueReplay) checkNewcomer(d *queueDecision) {
	q := r.buckets[d.Bucket]
	if q == nil || r.judge.LowestLimitSince(d.Version, d.Group) < d.Held {
		return
	}
	oldest := q.waiters.Front().Value.(*queueDecision)
	r.checks.ordered.fail("a new search got a permit ahead of a waiting one",
		"%v got permit %d of %d while search %q waited, at %v", searchOf(&d.Event), d.Held, d.Limit, oldest.Search, d.At)
}

func (r *queueReplay) leave(d *queueDecision) {
	place, q := r.waiters[d.Search], r.buckets[d.Bucket]
	if place == nil || q == nil {
		return // The check admissionMatches reports that the search did not wait.
	}
	joined, oldest := place.Value.(*queueDecision), q.waiters.Front().Value.(*queueDecision)
	if d.Values.Granted {
		r.checks.ordered.exercised = true
		if joined != oldest {
			r.checks.ordered.fail("a waiting search got a permit ahead of an older one",
				"%v passed search %q, at %v", searchOf(&d.Event), oldest.Search, d.At)
		}
	}
	if joined == oldest {
		call := limiterjudge.Call{
			Bucket: d.Bucket, Group: d.Group, Read: joined.Version,
			Began: max(joined.at, q.headSince), Returned: d.at, Granted: d.Values.Granted,
		}
		r.waits = append(r.waits, waitAtHead{call, searchOf(&d.Event), d.Version, d.At})
		q.headSince = d.at
	}

	q.waiters.Remove(place)
	if q.waiters.Len() == 0 {
		delete(r.buckets, d.Bucket)
	}
	if r.waiters[d.Search] == place { // A later search with the same name may have joined already.
		delete(r.waiters, d.Search)
	}
	r.inGroup[d.Group]--
}
