package dispatch

import "time"

// OwnerTimeout is how long a search waits for the owner of its shared bucket, as in OpenSearch.
const OwnerTimeout = 200 * time.Millisecond

// Limit returns how many of a search's shard requests may be in flight to one node. requests is the number of the
// search's shard requests to all nodes, and maxConcurrent is the search's max_concurrent_shard_requests. The
// result is 0, which means no limit, if the search has too few requests to exceed maxConcurrent.
func Limit(requests, maxConcurrent int) int {
	if requests > maxConcurrent {
		return maxConcurrent
	}
	return 0
}

// Window limits how many shard requests of one search are in flight to one node, and queues the others. The zero
// value is empty.
type Window[T any] struct {
	active  int
	waiting []T
}

// Add reports whether a request can be sent now, given the result of [Limit]. If it cannot, Add queues the
// request, and a later call of [Window.Next] returns it.
func (w *Window[T]) Add(request T, limit int) bool {
	if limit > 0 && w.active == limit {
		w.waiting = append(w.waiting, request)
		return false
	}
	w.active++
	return true
}

// Next records that a request in flight has ended. If a request is queued, Next returns it, and the caller must
// send it.
func (w *Window[T]) Next() (request T, ok bool) {
	if len(w.waiting) == 0 {
		w.active--
		return request, false
	}
	request, w.waiting = w.waiting[0], w.waiting[1:]
	return request, true
}

// FailsOver reports whether a failed shard request is retried on another copy of the shard.
func FailsOver(copiesLeft int, timedOut bool) bool { return copiesLeft > 0 && !timedOut }

// Tick is the delay that separates two events that would otherwise be simultaneous, so that the node and the fast
// model (sim/internal/sizing/fastmodel) handle them in the same order. The package documentation lists these events.
const Tick = time.Nanosecond

// Rejects reports whether a search thread pool rejects a task because its queue is full. A forced task is never
// rejected. queued is the current length of the queue. queueLenAtSend matters if one of the pool's own workers
// submits the task. It is the length that this worker saw, before it took its next task from the queue and so made
// room.
func Rejects(queued, queueLenAtSend, queueSize int, forced bool) bool {
	return max(queueLenAtSend, queued) >= queueSize && !forced
}
