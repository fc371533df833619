package dispatch

import "time"

// OwnerTimeout is how long a search waits for the owner of its shared bucket, as in OpenSearch.
const OwnerTimeout = 200 * time.Millisecond

// Limit returns how many of a search's requests may be in flight to one node, or 0 for all.
func Limit(requests, maxConcurrent int) int {
	if requests > maxConcurrent {
		return maxConcurrent
	}
	return 0
}

// Window has the requests of one search to one node.
type Window[T any] struct {
	active  int
	waiting []T
}

// Add reports whether a request can be sent under a [Limit]. If not, it waits for Next.
func (w *Window[T]) Add(request T, limit int) bool {
	if limit > 0 && w.active == limit {
		w.waiting = append(w.waiting, request)
		return false
	}
	w.active++
	return true
}

// Next ends a request and returns the one to send in its place, if any waits.
func (w *Window[T]) Next() (request T, ok bool) {
	if len(w.waiting) == 0 {
		w.active--
		return request, false
	}
	request, w.waiting = w.waiting[0], w.waiting[1:]
	return request, true
}

// FailsOver reports whether a shard that failed is requested from its next copy.
func FailsOver(copiesLeft int, timedOut bool) bool { return copiesLeft > 0 && !timedOut }

// Tick separates events that would be simultaneous; see the package documentation.
const Tick = time.Nanosecond

// Rejects reports whether a search pool rejects a task. queueLenAtSend is the queue length that the
// submitting worker saw before it took its next task.
func Rejects(queued, queueLenAtSend, queueSize int, forced bool) bool {
	return max(queueLenAtSend, queued) >= queueSize && !forced
}
