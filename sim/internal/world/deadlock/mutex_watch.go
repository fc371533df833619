package deadlock

import (
	"runtime"
	"runtime/metrics"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/internal/goruntime/bubble"
	"github.com/wlmsim/wlmsim/internal/goruntime/exact"
	"github.com/wlmsim/wlmsim/internal/goruntime/gotest"
	"github.com/wlmsim/wlmsim/internal/goruntime/stackdump"
	"github.com/wlmsim/wlmsim/internal/preempt"
)

const (
	// tick is the real time between two looks at the process. The watch measures time by counting ticks, and not
	// by reading the clock, so that a suspension of the process counts as one tick at most.
	tick = 100 * time.Millisecond
	// busyBytes is the allocation per tick above which something in the process is taken to be running.
	busyBytes = 400 << 10
	// patience is how long the report of a deadlock is delayed if a goroutine is running outside the simulation,
	// since that goroutine may hold the mutex. If the process allocates memory quickly, it seems to make progress,
	// and the report is delayed for as long as go test allows.
	patience = 30 * time.Second
	// maxGarbage is how many bytes the deterministic build may allocate during a [stall] before the watch starts a
	// garbage collection; see [collectGarbage]. It is high, because a collection that is still running when the
	// stall ends can change the course of a deterministic run.
	maxGarbage = 1 << 30
)

// mutexWatch decides from dumps of all stacks whether a bubble waits for a mutex that is never unlocked.
type mutexWatch struct {
	ticks int
	// lastBytes is how much the process allocated in the previous tick. It is averaged with the current tick, so
	// that a busy process does not seem idle because of a short pause.
	lastBytes uint64
	lastDump  int // the tick of the latest dump
	// gap is the number of ticks between two dumps while the process allocates little. It doubles after each dump,
	// up to [longestGap], and is reset when a new stall appears.
	gap int

	stall      *stall // the [stall] that the latest stack dump has shown, or nil
	stallBegan int    // the tick at which that stall first appeared
	garbage    uint64 // bytes allocated since stallBegan, or since the watch last started a collection
}

// afterTick is called once per tick, with the number of the bubble and the bytes that the process has allocated
// during the tick. It returns the bubble's [stall] once that counts as a deadlock, and otherwise nil.
func (m *mutexWatch) afterTick(id, bytes uint64) *stall {
	m.ticks++
	busy := bytes+m.lastBytes > 2*busyBytes
	m.lastBytes = bytes
	m.garbage += bytes

	// Dump the stacks as seldom as possible while the process is busy. A dump is slow, and a process that
	// allocates quickly is probably still simulating.
	gap := m.gap
	if busy {
		gap, m.gap = longestGap(), 0
	}
	isLastChance := gotest.IsAboutToTimeOut()
	if id == 0 || (m.ticks-m.lastDump < gap && !isLastChance) {
		return nil
	}
	m.lastDump, m.gap = m.ticks, min(max(2*m.gap, 1), longestGap())

	// Yield first, so that a goroutine whose timer has fired together with the tick can run and block again.
	// Otherwise the dump would show it as running.
	runtime.Gosched()
	previous := m.stall
	m.stall = stallIn(stackdump.All(), id)
	switch {
	case m.stall == nil:
		return nil
	case previous == nil || !slices.Equal(previous.blocked, m.stall.blocked):
		// This stall is new, so wait for another stack dump to confirm it. The mutex's holder may just be in a
		// short system call, such as a logger's write.
		m.stallBegan, m.gap, m.garbage = m.ticks, 1, 0
		return nil
	}

	if exact.Enabled && m.garbage > maxGarbage {
		m.garbage = 0
		go collectGarbage()
	}

	m.stall.holderMayRun = busy || len(m.stall.running) > 0
	isPatient := busy || m.ticks-m.stallBegan < int(patience/tick)
	if m.stall.holderMayRun && isPatient && !isLastChance {
		return nil
	}
	return m.stall
}

// collectGarbage frees what a busy goroutine allocates during a [stall]. The deterministic build collects only when
// the simulated clock moves, and a stall stops that clock. While a busy goroutine is running, the collection can
// take seconds, so the watch calls this function on a new goroutine.
func collectGarbage() { runtime.GC() }

// longestGap returns the most ticks that may pass between two stack dumps. That is a second's worth, and more if
// the process has many goroutines, as for a large cluster, because each dump then takes longer.
func longestGap() int {
	const goroutinesPerTick = 50
	return int(time.Second/tick) + runtime.NumGoroutine()/goroutinesPerTick
}

// allocated returns how many bytes the process has allocated.
func allocated() uint64 {
	sample := []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}}
	metrics.Read(sample)
	return sample[0].Value.Uint64()
}

// stall is a moment at which a goroutine of a bubble waits for a mutex, and no goroutine of any bubble can run.
type stall struct {
	blocked []bubble.Goroutine // all goroutines of the bubble
	// running lists the goroutines that are running outside all bubbles. One of them may really belong to a
	// bubble: Go takes a goroutine out of its bubble while it assists the garbage collector.
	running      []bubble.Goroutine
	holderMayRun bool
}

// stallIn returns the stall of the bubble with the given id, or nil if the dump shows none. There is no stall
// while a goroutine of any bubble can run, because the holder of the mutex may be in another bubble, such as that
// of a parallel test.
func stallIn(dump []stackdump.Goroutine, id uint64) *stall {
	var s stall
	for _, dumped := range dump {
		g := bubble.Goroutine(dumped.Summary)
		switch {
		case dumped.Bubble != 0 && active(g):
			return nil
		case dumped.Bubble == id:
			s.blocked = append(s.blocked, g)
		case active(g) && !isIdleOutside(dumped):
			s.running = append(s.running, g)
		}
	}
	if !slices.ContainsFunc(s.blocked, waitsForMutex) {
		return nil
	}
	return &s
}

// isIdleOutside reports whether a goroutine outside the bubbles only waits, or watches a bubble. A system call
// counts as waiting, because many processes have a goroutine that is in one for ever, for example to receive
// signals.
func isIdleOutside(g stackdump.Goroutine) bool {
	return hasPrefix(g.State, "IO wait", "syscall", "trace reader") ||
		g.Calls("internal/poll.runtime_Semacquire") || // It waits for another reader or writer of its file.
		g.Calls(module+"sim/internal/world/deadlock.RunUntil") ||
		g.Calls(module+"sim/internal/world/deadlock.collectGarbage")
}

// cause describes the deadlock. If the holder could instead be a slow goroutine outside the simulation, the text
// says so.
func (s *stall) cause() string {
	const cause = "a mutex is never unlocked, or is held across a wait"
	// Only the nodes' mutexes, which come from package preempt/sync, record their holder. No goroutine outside the
	// simulation waits while it holds one of those, so mention a sleeping holder outside the simulation only if a
	// goroutine waits for another kind of mutex.
	hasUnknownHolder := func(g bubble.Goroutine) bool {
		_, known := preempt.HolderFor(g.ID)
		return waitsForMutex(g) && !known
	}
	switch {
	case s.holderMayRun:
		return cause + "; a holder may still be running outside the simulation"
	case slices.ContainsFunc(s.blocked, hasUnknownHolder):
		return cause + "; a holder outside the simulation that sleeps or waits for I/O looks the same"
	}
	return cause
}

// runningLines returns a line for each goroutine that is running outside the simulation, and so may hold the
// mutex. The format is that of [Error.Waiters].
func (s *stall) runningLines() (lines string) {
	for _, g := range s.running {
		lines += "\nrunning outside the simulation: " + position(g.At, g.Line)
	}
	return lines
}
