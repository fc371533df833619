package interleave

import (
	"fmt"
	"slices"
	"testing/synctest"
	"time"
)

// Bounds of one schedule.
const (
	maxSteps      = 50_000 // more are a livelock
	maxStreak     = 100    // steps in a row, after which a goroutine yields
	maxBusySteps  = 2_000  // steps in which no goroutine starts or wakes, after which the clock moves
	maxLateTicks  = 100    // moves of the clock after the body has returned
	windDownSteps = 2_000  // after a failure, for deferred calls and cleanup functions
)

// thread is a goroutine of the body.
type thread struct {
	*record
	name  choice
	order int // of its start
	steps int
	call  *site // the first operation of its current call into unexplored code

	selects map[*site]int // how often each select had several ready cases
}

// step is a choice that was made.
type step struct {
	choice
	by        *thread // nil: the clock
	op        byte
	site      *site
	preempted *site // where the previous thread stopped, if it could have continued
	cases     int   // of a select: how many were ready
	elapsed   time.Duration
	inSetup   bool
}

// execution runs one schedule. Only its controller touches it.
type execution struct {
	*explorer
	strategy strategy
	threads  []*thread // that have not ended, in the order of their starts
	current  *thread   // the last to run
	locks    locks
	began    time.Time
	setups   int // running calls of Setup
	races    int // reported before this schedule

	born, streak, busySteps, ticks, lateTicks int

	steps       []step
	taken       schedule
	fingerprint uint64
	failure     *failure
	log, logged []string // with the step and line, and without
	hurried     bool     // the clock has moved because of maxBusySteps
}

func (e *explorer) execute(s strategy) (x *execution) {
	x = &execution{explorer: e, strategy: s, locks: locks{}, races: dataRaces(), steps: make([]step, 0, e.lastSteps*5/4)}
	defer func() {
		e.lastSteps = len(x.steps)
		e.overview.add(x)
		if x.failure != nil {
			_ = recover() // the bubble objects to the goroutines that the failure left behind
			x.failure.log = x.log
		}
	}()
	hooks.WlmsimBubble(x.control)
	return x
}

// control is the controller: it runs the body step by step.
func (x *execution) control() {
	hooks.WlmsimControl()
	x.began = time.Now()
	t := newTB(x.test)
	go t.run(x.body)
	x.settle()
	x.current = x.threads[0]
	for x.failure == nil && len(x.steps) < maxSteps && x.step() {
	}
	if x.failure == nil && len(x.threads) > 0 {
		x.fail(x.stuck())
	}
	if x.failure == nil && !x.failedBefore && x.test.Failed() {
		x.fail(failure{kind: unexplorable, text: "the body has failed the t of the test: use the t that the body receives"})
	}
	if x.failure == nil {
		return
	}
	waiters := x.waiters()
	if x.failure.kind != fatalError { // after which a lock may be corrupt
		x.windDown()
		go t.cleanUp() // in case the body is blocked
		x.settle()
		x.windDown()
	}
	x.failure.text += x.stillWaiting(waiters)
	withoutRaceDetector(x.locks.releaseAll)
}

func (x *execution) windDown() {
	for n := 0; n < windDownSteps && x.step(); n++ {
	}
}

// fail records the first failure of the schedule.
func (x *execution) fail(f failure) {
	if x.failure == nil {
		f.schedule, f.steps, f.hurried = x.taken, x.steps, x.hurried
		x.failure = &f
	}
}

// settle waits until the running thread has parked, blocked or ended, and adopts new threads.
func (x *execution) settle() {
	synctest.Wait()
	for r := hooks.WlmsimAdopt(); r != nil; r = hooks.WlmsimAdopt() {
		t := &thread{record: r, name: choice{goroutineKind, x.born}, order: x.born}
		t.Skip = &x.sites.skip
		if x.born == 0 {
			t.name = theBody
		}
		x.born++
		x.threads = append(x.threads, t)
	}
	x.threads = slices.DeleteFunc(x.threads, func(t *thread) bool { return t.Ended })
}

func (x *execution) bodyReturned() bool {
	return len(x.threads) == 0 || x.threads[0].name != theBody
}

// step runs one thread to its next preemption point, or moves the clock. It reports false if
// neither is possible.
func (x *execution) step() bool {
	candidates := x.candidates()
	if len(candidates) == 0 {
		return false
	}
	choices := make([]choice, len(candidates))
	for i, t := range candidates {
		choices[i] = theClock
		if t != nil {
			choices[i] = t.name
		}
	}
	at := position{theClock, x.ticks + 1}
	if first := candidates[0]; first != nil {
		at = position{first.name, first.steps + 1}
	}
	f := fork{at: at, choices: choices}
	if t := x.current; t.Ready && t.Op != opWake && t.call != nil {
		f.last, f.line = t.name, t.call.line
	}
	picked := x.choose(f)
	s := step{choice: choices[picked], by: candidates[picked], inSetup: x.setups > 0}
	if picked > 0 && candidates[0] == x.current && x.current.Op != opWake {
		s.preempted = x.sites.of(x.current.record)
	}
	if s.by == nil {
		x.moveClock(s, picked == 0)
	} else {
		x.run(s)
	}
	if dataRaces() > x.races {
		x.fail(failure{kind: dataRace, text: "see the race detector's report above"})
	}
	return true
}

// candidates returns who can take the next step, the default first. nil is the clock.
func (x *execution) candidates() (candidates []*thread) {
	first := x.current.order
	if x.current.Op == opYield || x.streak >= maxStreak {
		first++
	}
	from := max(0, slices.IndexFunc(x.threads, func(t *thread) bool { return t.order >= first }))
	for i := range x.threads {
		if t := x.threads[(from+i)%len(x.threads)]; x.canRun(t) {
			candidates = append(candidates, t)
		}
	}
	if len(candidates) == 0 {
		if i := slices.IndexFunc(x.threads, func(t *thread) bool { return t.Ready && t.Op == opIdle }); i >= 0 {
			return []*thread{x.threads[i]}
		}
	}
	switch {
	case hooks.WlmsimNextTimer() == 0 || len(x.threads) == 0 || x.lateTicks >= maxLateTicks:
	case len(candidates) == 0:
		return []*thread{nil}
	case x.busySteps >= maxBusySteps && !x.patient:
		x.hurried = true
		return []*thread{nil}
	case x.EarlyTimers:
		return append(candidates, nil)
	case x.setups == 0:
		x.overview.timersWaited = true
	}
	return candidates
}

func (x *execution) canRun(t *thread) bool {
	return t.Ready && t.Op != opIdle && len(x.locks.awaitedBy(t)) == 0
}

// choose returns the index of the choice to make.
func (x *execution) choose(f fork) int {
	if len(f.choices) == 1 || x.setups > 0 || x.failure != nil {
		return 0
	}
	f.fingerprint = x.fingerprint
	picked := x.strategy.pick(f)
	if picked > 0 {
		x.taken = append(x.taken, deviation{f.at, f.choices[picked]})
	}
	return picked
}

func (x *execution) moveClock(s step, byDefault bool) {
	time.Sleep(time.Until(time.Unix(0, hooks.WlmsimNextTimer())))
	s.elapsed = time.Since(x.began)
	x.steps = append(x.steps, s)
	x.ticks++
	x.busySteps = 0
	if byDefault && (x.bodyReturned() || x.failure != nil) {
		x.lateTicks++
	}
	x.settle()
}

// run resumes a thread until it reaches a preemption point, blocks or ends.
func (x *execution) run(s step) {
	t := s.by
	s.op, s.site = t.Op, x.sites.of(t.record)
	x.steps = append(x.steps, s)
	x.fingerprint = (x.fingerprint+uint64(t.order))*fingerprintPrime + s.site.id
	t.steps++
	x.streak++
	x.busySteps++
	if t != x.current {
		x.current, x.streak = t, 0
	}
	if t.Op == opStart || t.Op == opTimer || t.Op == opWake {
		x.busySteps = 0
	}
	for more := true; more; more = t.Ready && x.continues(t) {
		x.watchdog.note(progress{x.result.schedules, len(x.steps), t.ID, x.taken})
		x.locks.apply(t, x.sites)
		t.Skip.All = x.setups > 0
		hooks.WlmsimResume(t.record)
		x.settle()
	}
}

const fingerprintPrime = 1099511628211 // of FNV

// continues handles the operation at which t has parked, and reports whether it belongs to t's
// current step.
func (x *execution) continues(t *thread) bool {
	switch t.Op {
	case opRequest:
		t.Value.(request)(x)
		return true
	case opSelect:
		x.pickCase(t)
		return true
	case opPanic, opFatal:
		t.Ready = false
		x.fail(x.crash(t))
		return false
	case opYield:
		return inCollector(t.Stack)
	case opWake, opIdle:
		return false
	}
	return !x.atPoint(t) && x.canRun(t)
}

// inCollector reports whether a stack is in runtime.GC, which yields as often as the heap requires.
func inCollector(pcs stack) bool {
	for f := range frames(pcs[:]) {
		if f.Function == "runtime.GC" {
			return true
		}
	}
	return false
}

// pickCase picks a ready case of a select. By default they take turns, since a loop may rely on
// each being taken eventually.
func (x *execution) pickCase(t *thread) {
	if t.selects == nil {
		t.selects = map[*site]int{}
	}
	at := x.sites.of(t.record)
	cases := make([]choice, t.N)
	for i := range cases {
		cases[i] = choice{caseKind, (t.selects[at]+i)%t.N + 1}
	}
	t.selects[at]++
	t.steps++
	picked := cases[x.choose(fork{at: position{t.name, t.steps}, choices: cases})]
	t.N = picked.number - 1
	x.steps = append(x.steps, step{choice: picked, by: t, op: opSelect, site: at, cases: len(cases), inSetup: x.setups > 0})
}

// atPoint reports whether another thread may run before t's operation.
func (x *execution) atPoint(t *thread) bool {
	if x.setups > 0 {
		return false
	}
	if t.Op == opUnlock || t.Op == opRUnlock { // only a TryLock can tell that the lock was still held
		return slices.ContainsFunc(x.threads, func(other *thread) bool { return other.Ready && other.Lock == t.Lock && tries(other) })
	}
	at := x.sites.of(t.record)
	if !at.point && t.Op == opOther {
		t.Skip.Hashes[t.Hash>>52] = t.Hash
	}
	if !at.point || at.continues(t.call) {
		return false
	}
	t.call = at
	x.sites.sawPoint = true
	return true
}

func (x *execution) crash(t *thread) failure {
	f := failure{kind: panicked, line: x.sites.of(t.record).line}
	if t.Op == opFatal {
		f.kind = fatalError
	}
	f.text = fmt.Sprintf("%v at %s: %v%s", t.name, f.line, t.Value, callers(t.Stack))
	return f
}
