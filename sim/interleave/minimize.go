package interleave

import (
	"slices"
	"time"
)

// These constants limit each phase of the search for a simpler failing schedule. Besides taking time,
// every failing attempt may leave blocked goroutines behind.
const (
	maxMinimizeSchedules = 1_000
	maxMinimizeSteps     = 1_000_000
	maxMinimizeTime      = 4 * time.Second
)

// fewDeviations is how many deviations from the default order a reader can easily follow. While the
// failing schedule has more, minimization accepts a simpler schedule even if it fails in a different
// way.
const fewDeviations = 3

const mayNotReplay = "the failure may not replay, because "

// minimizer simplifies a failing schedule: it looks for one that fails with fewer deviations from the
// default order.
type minimizer struct {
	*explorer
	best *failure

	// These fields measure the schedules, steps and time that the current phase of minimization has
	// used.
	schedules, steps int
	began            time.Time
}

// minimize replaces the exploration's failure with that of the simplest failing schedule it can find.
// If the failure does not repeat, minimize keeps it, and the user is warned.
func (e *explorer) minimize() {
	m := minimizer{explorer: e, best: e.result.failure}
	// Do not minimize these failures, because a rerun cannot reproduce them. For example, the race detector
	// reports each race only once.
	if m.best.kind == dataRace || m.best.kind == unexplorable {
		return
	}
	e.watchdog.keep(e.result)

	// Minimization needs repeatable results: the default schedule must still pass, and the failed
	// schedule must fail in the same way again.
	byDefault := newReplayer(nil)
	repeatable := !m.best.intermittent &&
		e.execute(byDefault).failure == nil &&
		m.best.sameAs(e.execute(newReplayer(m.best.schedule)).failure)
	if !repeatable {
		// Warn that the failure may not replay, unless the user has had a more specific warning. warnOfAddresses
		// has given one if the test ranges over a map with pointer keys. The search has given one if it has
		// noticed that the steps differ between runs.
		if e.observations.addressOrderedLoop == nil && !e.observations.unrepeatable {
			e.result.warnings = append(e.result.warnings, mayNotReplay+notRepeatable)
		}
		return
	}

	m.beginPhase()
	m.tryPausesAlone()
	m.beginPhase()
	m.removeDeviations()
	m.beginPhase()
	m.trySingleDeviations(nil, byDefault.choicePoints)

	// The failure of a fine schedule may depend on its seed, so try the single deviations again with that seed. A
	// seed plus one deviation has a [schedule.cost] of 2, so this can only simplify a schedule that costs more.
	if s := m.best.schedule; s.cost() > 2 && s[0].instead.kind == fineKind {
		seeded := newReplayer(s[:1])
		if x := e.execute(seeded); x.failure != nil && m.accepts(x.failure) {
			m.best = x.failure
		}
		m.beginPhase()
		m.trySingleDeviations(s[:1], seeded.choicePoints)
	}

	e.result.failure = m.best
	e.traceFailure()
}

// warnOfAddresses warns that the failure may not replay if the test ranges over a map whose order
// depends on memory addresses. It warns even if reruns fail too, because a new process may get other
// addresses than this one.
func (e *explorer) warnOfAddresses() {
	if kind := e.result.failure.kind; e.observations.addressOrderedLoop != nil && kind != unexplorable && kind != skipped {
		e.result.warnings = append(e.result.warnings, mayNotReplay+e.observations.addressOrder())
	}
}

// traceFailure reruns the failing schedule and records which objects each step accesses. That
// identifies the steps that conflict with a preempted goroutine, which a shortened report must still
// show.
func (e *explorer) traceFailure() {
	f := e.result.failure
	if f.kind == dataRace || !slices.ContainsFunc(f.steps, func(s step) bool { return s.resumes }) {
		return
	}
	e.watchdog.keep(e.result)
	traced := newReplayer(f.schedule)
	traced.trace = newTrace()
	again := e.execute(traced).failure
	if again != nil && (f.sameAs(again) || again.kind == dataRace) {
		traced.trace.markRaces(again.steps)
		e.result.failure = again
	}
}

// trySingleDeviations tries every schedule that deviates from the default order at exactly one of the
// given choice points. One well-placed preemption can often replace several. The argument seed is
// empty, or holds the random seed with which each schedule begins.
func (m *minimizer) trySingleDeviations(seed schedule, choicePoints []choicePoint) {
	for _, decision := range choicePoints {
		for _, c := range decision.choices[1:] {
			m.try(append(slices.Clip(seed), deviation{at: decision.at, instead: c}))
		}
	}
}

// tryPausesAlone tries each long pause of the failing schedule (see [longPause]) as a schedule of its own. Often
// the pause alone causes the failure, and the other deviations are only a detour on the way to it.
// [minimizer.removeDeviations] can fail to remove such a detour piece by piece.
func (m *minimizer) tryPausesAlone() {
	groups := m.best.schedule.byPosition()
	for _, d := range m.best.schedule {
		if group := groups[d.at]; group.isLongPause() {
			m.try(group)
		}
		delete(groups, d.at)
	}
}

func (m *minimizer) beginPhase() {
	m.schedules = 0
	m.steps = 0
	m.began = time.Now()
}

// removeDeviations shortens the failing schedule, which is a list of deviations from the default order.
// It first tries short prefixes, because a random schedule keeps deviating long after it has triggered
// the bug. It then deletes chunks from the end backwards, and halves the chunk size whenever none can
// go.
func (m *minimizer) removeDeviations() {
	for n := 1; n < len(m.best.schedule); n *= 2 {
		m.try(m.best.schedule[:n])
	}
	// Pass the unchanged schedule to try. It is no improvement itself, but try also runs variants of it in which a
	// paused goroutine loses fewer or more turns.
	m.try(m.best.schedule)
	for size := (len(m.best.schedule) + 1) / 2; size > 0; {
		before := len(m.best.schedule)
		for end := before; end > 0 && !m.outOfBudget(); end = min(end-size, len(m.best.schedule)) {
			m.try(slices.Concat(m.best.schedule[:max(0, end-size)], m.best.schedule[end:]))
		}
		if len(m.best.schedule) == before {
			size /= 2
		}
	}
}

// try runs a schedule, and keeps its failure if that is simpler than the best one so far.
func (m *minimizer) try(s schedule) {
	if x := m.attempt(s); x != nil && m.accepts(x.failure) {
		m.keep(x.failure)
		return
	}
	// Also try s with shorter and longer pauses. Once other deviations are removed, a paused goroutine may have to
	// lose more or fewer turns for the bug to show. But a longer pause can starve correct code, and so cause a new
	// failure. A variant therefore counts only if it has the same failure as before, without reaching
	// Options.MaxSteps, or if it has a data race.
	for _, variant := range s.withOtherPauses() {
		x := m.attempt(variant)
		if x == nil {
			continue
		}
		isSame := m.best.sameAs(x.failure) && x.countedSteps() < m.MaxSteps
		if (isSame || x.failure.kind == dataRace) && m.accepts(x.failure) {
			m.keep(x.failure)
		}
	}
}

// attempt runs a schedule if it is simpler than the simplest failing schedule so far, and the budget allows
// another run. Once a data race has been found, it runs nothing. It returns nil unless the run has failed with a
// simpler schedule, or with a data race.
func (m *minimizer) attempt(s schedule) *execution {
	best := m.best.schedule.cost()
	if s.cost() >= best || m.best.kind == dataRace || m.outOfBudget() {
		return nil
	}
	x := m.execute(newReplayer(s))
	m.schedules++
	m.steps += len(x.steps)
	if x.failure == nil || (x.failure.kind != dataRace && x.failure.schedule.cost() >= best) {
		return nil
	}
	return x
}

func (m *minimizer) outOfBudget() bool {
	outOfTime := time.Since(m.began) >= maxMinimizeTime || m.pastCutoff()
	return m.schedules >= maxMinimizeSchedules || m.steps >= maxMinimizeSteps || outOfTime
}

func (m *minimizer) keep(f *failure) {
	m.best = f
	m.watchdog.keep(result{failure: f, schedules: m.result.schedules, warnings: m.result.warnings})
}

// accepts reports whether f, the failure of a simpler schedule, can replace the best failure so far. A
// data race always can, because the race detector will not report it again. A failure that may only be
// due to when the virtual clock advanced never replaces one that is free of that doubt.
func (m *minimizer) accepts(f *failure) bool {
	if f.retryClockPolicy() != defaultClock && m.best.retryClockPolicy() == defaultClock {
		return false
	}
	return f.kind == dataRace || m.best.sameAs(f) || len(m.best.schedule) > fewDeviations && f.kind != unexplorable
}
