package load

import (
	"context"
	"sync"

	"github.com/wlmsim/wlmsim/internal/minheap"
)

// worker is a goroutine that carries out requests of a simulated open load. One worker
// leads: it waits for the next arrival and carries that out itself. Under overload most
// requests are throttled at once, and then need no other goroutine. Before the leader
// waits for anything else, it hands over to an idle worker or a new one. An idle worker
// is faster, since its stack has already grown.
type worker struct {
	*workerPool
	leads bool      // used only by the worker itself
	turn  chan bool // true: lead from now on; false: end

	base, led context.Context // led is base with this worker as a value
}

// workerPool has the workers of a round.
type workerPool struct {
	*round
	workers sync.WaitGroup

	// Used only by the leader.
	next      Planned
	more      bool // next is valid
	inTransit minheap.Heap[Request]

	mu   sync.Mutex
	over bool
	idle []*worker // the most recent last
}

// maxIdle bounds the idle workers.
const maxIdle = 256

func (l *round) runWorkers() {
	p := &workerPool{round: l}
	p.next, p.more = l.plan.Next()
	p.startLeader()
	p.workers.Wait()
}

func (p *workerPool) startLeader() {
	w := &worker{workerPool: p, leads: true, turn: make(chan bool, 1)}
	p.workers.Go(w.run)
}

// lookAhead sends searches until it is known which arrives next, since one can overtake
// another. It returns false at the end of the load.
func (p *workerPool) lookAhead() bool {
	for p.more && (len(p.inTransit) == 0 || p.from()+p.next.At < p.inTransit[0].At) {
		r := p.send(p.next, p.from()+p.next.At)
		p.inTransit.Push(r.Arrives, r.Number, r)
		p.next, p.more = p.plan.Next()
	}
	return len(p.inTransit) > 0 && p.ctx.Err() == nil
}

func (w *worker) run() {
	var r Request
	for w.lookAhead() {
		r = w.inTransit.Pop().Value
		w.sleepUntil(r.Arrives)
		if !w.Inline {
			w.handOver()
		}
		w.complete(&r, w)
		if !w.leads && !w.rest() {
			return
		}
	}
	w.dismiss()
}

type leaderKey struct{}

// leading returns a context that tells [Admitted] about w, if w leads. It is reused, since
// most requests of a load have the same base. w may be nil.
func (w *worker) leading(ctx context.Context) context.Context {
	if w == nil || !w.leads {
		return ctx
	}
	if ctx != w.base {
		w.base, w.led = ctx, context.WithValue(ctx, leaderKey{}, w)
	}
	return w.led
}

// Admitted tells the runner that the attempt with this context is about to wait.
func Admitted(ctx context.Context) {
	w, _ := ctx.Value(leaderKey{}).(*worker)
	w.handOver()
}

// rest waits until the worker leads again. It returns false if it is no longer needed.
func (w *worker) rest() bool {
	w.mu.Lock()
	if w.over || len(w.idle) >= maxIdle {
		w.mu.Unlock()
		return false
	}
	w.idle = append(w.idle, w)
	w.mu.Unlock()
	w.leads = <-w.turn
	return w.leads
}

// handOver makes another worker lead if w leads. w may be nil.
func (w *worker) handOver() {
	if w == nil || !w.leads {
		return
	}
	w.leads = false
	if next := w.idleWorker(); next != nil {
		next.turn <- true // does not block: the channel has room for one value
		return
	}
	w.startLeader()
}

// idleWorker removes the most recent idle worker, or returns nil.
func (p *workerPool) idleWorker() *worker {
	p.mu.Lock()
	defer p.mu.Unlock()
	last := len(p.idle) - 1
	if last < 0 {
		return nil
	}
	w := p.idle[last]
	p.idle = p.idle[:last]
	return w
}

// dismiss ends the idle workers.
func (p *workerPool) dismiss() {
	p.mu.Lock()
	p.over = true
	p.mu.Unlock()
	for w := p.idleWorker(); w != nil; w = p.idleWorker() {
		w.turn <- false
	}
}
