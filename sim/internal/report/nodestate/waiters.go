package nodestate

import "container/list"

// Queue is the request queue of a bucket. Callers must not change it.
type Queue struct {
	Changed  Moment
	searches list.List // of their names, the oldest first
	places   map[string]*list.Element
}

// Queue returns the request queue of a bucket, or nil if no search waits for that bucket.
func (t *Tracker) Queue(id BucketID) *Queue { return t.queues[id] }

// Len returns the number of searches that wait. q may be nil.
func (q *Queue) Len() int {
	if q == nil {
		return 0
	}
	return q.searches.Len()
}

// Oldest returns the names of up to n searches, from the head of the queue.
func (q *Queue) Oldest(n int) (names []string) {
	for e := q.searches.Front(); e != nil && len(names) < n; e = e.Next() {
		names = append(names, e.Value.(string))
	}
	return names
}

// queues has each request queue in which a search waits.
type queues map[BucketID]*Queue

func (all queues) join(id BucketID, search string, now Moment) {
	if all[id] == nil {
		all[id] = &Queue{places: map[string]*list.Element{}}
	}
	q := all[id]
	if q.places[search] == nil { // A search whose client has left can overlap with the next repetition of its step.
		q.places[search], q.Changed = q.searches.PushBack(search), now
	}
}

func (all queues) leave(id BucketID, search string, now Moment) {
	q := all[id]
	if q == nil || q.places[search] == nil {
		return
	}
	q.searches.Remove(q.places[search])
	delete(q.places, search)
	q.Changed = now
	if q.Len() == 0 {
		delete(all, id)
	}
}
