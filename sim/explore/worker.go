package explore

import (
	"sync/atomic"

	"github.com/wlmsim/wlmsim/internal/preempt"
	"github.com/wlmsim/wlmsim/sim/internal/deadlock"
)

// worker has what the executions of one bubble reuse. It must be closed before the bubble ends.
type worker struct {
	// idle reaches the goroutines whose functions have returned. They are reused because a new
	// goroutine has to grow its stack first.
	idle    chan func()
	threads []*preempt.Thread // by thread; none for a whole cluster
	current atomic.Pointer[execution]
	watch   *deadlock.Watch // of its bubble
}

func (p *program) newWorker(watch *deadlock.Watch) *worker {
	w := &worker{idle: make(chan func()), watch: watch}
	if !p.alone {
		return w
	}
	for thread := range p.threads {
		hook := func(kind preempt.Op) {
			if x := w.current.Load(); x.watching.Load() {
				x.beforeOperation(thread, kind, preempt.Site())
			}
		}
		start := func(f func()) {
			w.current.Load().enqueue(func() {
				w.adopt(thread)
				f()
			})
		}
		w.threads = append(w.threads, preempt.NewThread(hook, start))
	}
	return w
}

// spawn calls f on another goroutine.
func (w *worker) spawn(f func()) {
	select {
	case w.idle <- f:
	default:
		go func() {
			for more := true; more; f, more = <-w.idle {
				f()
				preempt.Leave()
			}
		}()
	}
}

// adopt makes the locks and atomics of the calling goroutine preemption points of a thread.
func (w *worker) adopt(thread int) {
	if w.threads != nil {
		w.threads[thread].Enter()
	}
}

func (w *worker) close() {
	close(w.idle)
	for _, thread := range w.threads {
		thread.Close()
	}
}
