package world

import (
	"cmp"
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/sim/internal/player"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// sleeps delays the goroutines of one node instance for injected faults. It is safe for concurrent use.
type sleeps struct {
	end   func() // end wakes all goroutines, and makes later sleeps return at once.
	ended <-chan struct{}

	mu         sync.Mutex
	lastWakeUp time.Time // lastWakeUp is when the last call of sleepAwaited is due to return.
	endless    int       // endless counts the calls of sleepAwaited that are too long for any run.
}

func newSleeps() *sleeps {
	ended := make(chan struct{})
	return &sleeps{ended: ended, end: sync.OnceFunc(func() { close(ended) })}
}

func (s *sleeps) sleep(d time.Duration) {
	select {
	case <-time.After(d):
	case <-s.ended:
	}
}

// sleepAwaited sleeps for d, and makes the end of the run wait for that sleep. If d is longer than any run
// can last, the sleep is only counted; see [world.delayedBeyondTheRun]. Do not use it for "cluster.delays".
// Those stay in force until the very end, so waiting for them could prolong a run forever.
func (s *sleeps) sleepAwaited(d time.Duration) {
	s.mu.Lock()
	if d >= scenario.MaxRunLength {
		s.endless++
		defer s.endEndless()
	} else if wakeUp := time.Now().Add(d); wakeUp.After(s.lastWakeUp) {
		s.lastWakeUp = wakeUp
	}
	s.mu.Unlock()
	s.sleep(d)
}

func (s *sleeps) endEndless() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.endless--
}

func (s *sleeps) awaitedUntil() time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.lastWakeUp
}

func (s *sleeps) outlastingTheRun() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.endless
}

// delayedBeyondTheRun returns how many goroutines a step has put to sleep for longer than any run lasts,
// and the first node that has one.
func (w *world) delayedBeyondTheRun() (goroutines int, node string) {
	for _, inc := range running(w.everyMember()) {
		if n := inc.sleeps.outlastingTheRun(); n > 0 {
			goroutines += n
			node = cmp.Or(node, inc.m.name)
		}
	}
	return goroutines, node
}

// endDelays wakes every goroutine that sleeps in an injected delay, at a named point in a node's code or in a slow
// disk write. It does not end holds or shorten slow shard searches.
func (w *world) endDelays() {
	for _, inc := range running(w.everyMember()) {
		inc.sleeps.end()
	}
}

// afterDelays returns t, or [world.DelayedUntil] if that is later.
func (w *world) afterDelays(t time.Time) time.Time {
	if until := w.DelayedUntil(); until.After(t) {
		return until
	}
	return t
}

var _ player.Delayer = (*world)(nil)

// DelayedUntil implements [player.Delayer].
func (w *world) DelayedUntil() (last time.Time) {
	for _, inc := range running(w.everyMember()) {
		if until := inc.sleeps.awaitedUntil(); until.After(last) {
			last = until
		}
	}
	return last
}
