package node

import (
	"slices"
	"sync"

	"github.com/wlmsim/wlmsim/cluster"
)

// maxQueued limits the number of cluster state changes in the leader's queue, because each costs two
// goroutines. For comparison, the longest queue recorded on a real OpenSearch cluster had 75 changes.
const maxQueued = 1000

var errQueueFull = cluster.Errorf(cluster.TooMany,
	"%d changes are queued on the cluster manager: nothing was changed; find the node that lags, or try again later",
	maxQueued)

// taskQueue makes the leader's tasks run one at a time. The zero value is an empty queue.
type taskQueue struct {
	mu      sync.Mutex
	turns   []turn // turns has one channel per task, in queue order. Only the first channel is closed.
	closed  bool
	running sync.WaitGroup
}

// turn is a channel that is closed when its task is first in the queue, and so may run.
type turn chan struct{}

// submit appends a task to the queue, and starts it at once in a goroutine. The task must do nothing
// until its turn channel is closed, but may give up and return before that. It stays in the queue until
// it returns.
func (q *taskQueue) submit(task func(turn)) error {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.closed {
		return errClosed
	}
	if len(q.turns) >= maxQueued {
		return errQueueFull
	}
	t := q.insertLocked(len(q.turns))
	q.running.Go(func() {
		defer q.remove(t)
		task(t)
	})
	return nil
}

// runNext is like submit, but its task goes ahead of all that wait, even if the queue is full. The
// task runs in the caller's goroutine.
func (q *taskQueue) runNext(task func(turn)) {
	q.mu.Lock()
	t := q.insertLocked(min(1, len(q.turns)))
	q.mu.Unlock()
	defer q.remove(t)
	task(t)
}

func (q *taskQueue) insertLocked(position int) turn {
	t := make(turn)
	q.turns = slices.Insert(q.turns, position, t)
	if position == 0 {
		close(t)
	}
	return t
}

func (q *taskQueue) remove(t turn) {
	q.mu.Lock()
	defer q.mu.Unlock()
	position := slices.Index(q.turns, t)
	q.turns = slices.Delete(q.turns, position, position+1)
	if position == 0 && len(q.turns) > 0 {
		close(q.turns[0])
	}
}

func (q *taskQueue) length() int {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.turns)
}

// close makes submit fail from now on, and waits for the submitted tasks.
func (q *taskQueue) close() {
	q.mu.Lock()
	q.closed = true
	q.mu.Unlock()
	q.running.Wait()
}
