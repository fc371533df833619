package campaign

import (
	"os"
	"syscall"
	"time"
)

// grace is how long a worker has to respond to a signal, by writing its findings or a goroutine dump. After that it
// gets the next signal, and in the end it is killed.
const grace = 5 * time.Second

// stopper ends a worker in stages, so that the worker can still report what it knows. SIGTERM asks for its
// findings, SIGQUIT for its goroutines, and SIGKILL ends it. The worker has [grace] to respond to each.
type stopper struct {
	process *os.Process
	// deadline fires when the current run times out. Once a signal has been sent, it fires [grace] after that
	// signal.
	deadline *time.Timer
	// next is the signal to send if the worker is still running [grace] after the previous signal. It is 0 until the
	// first signal has been sent.
	next syscall.Signal
}

// isStopping reports whether the worker has been sent a signal.
func (s *stopper) isStopping() bool { return s.next != 0 }

// allow restarts the worker's timeout, so that it expires after limit. It does nothing if the worker is already
// being stopped.
func (s *stopper) allow(limit time.Duration) {
	if !s.isStopping() {
		s.deadline.Reset(limit)
	}
}

// interrupt asks for the worker's findings, unless it has been asked already. If it does not respond, it is killed
// without a goroutine dump, which nobody needs after an interrupt.
func (s *stopper) interrupt() {
	if !s.isStopping() {
		s.send(syscall.SIGTERM)
	}
	s.next = syscall.SIGKILL
}

// timeOut asks for the worker's findings, and later for its goroutines. A worker that cannot have findings yet is
// asked only for its goroutines. It may not have installed its signal handler, in which case SIGTERM would end it
// without a dump.
func (s *stopper) timeOut(mayHaveFindings bool) {
	if !mayHaveFindings {
		s.send(syscall.SIGQUIT)
		return
	}
	s.send(syscall.SIGTERM)
	s.next = syscall.SIGQUIT
}

// dismiss kills the worker at once, because no further result is needed from it.
func (s *stopper) dismiss() { s.send(syscall.SIGKILL) }

// escalate sends the next signal to a worker that is still running [grace] after the previous signal.
func (s *stopper) escalate() { s.send(s.next) }

func (s *stopper) send(signal syscall.Signal) {
	// Kill the worker if the signal cannot be sent. Either it has ended already, or this is Windows, which can only
	// kill.
	if s.process.Signal(signal) != nil {
		_ = s.process.Kill()
	}
	s.next = syscall.SIGKILL
	s.deadline.Reset(grace)
}
