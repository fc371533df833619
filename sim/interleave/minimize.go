package interleave

import (
	"slices"
	"time"
)

// Bounds of each phase of a minimization. Each failing schedule may leave goroutines behind.
const (
	maxMinimizeSchedules = 1_000
	maxMinimizeSteps     = 1_000_000
	maxMinimizeTime      = 4 * time.Second
)

// fewDeviations are easy to follow. Until there are so few, another kind of failure will do.
const fewDeviations = 3

const mayNotReplay = "the failure may not replay, because "

// minimizer looks for schedules that fail with fewer deviations.
type minimizer struct {
	*explorer
	best *failure

	// What the current phase has used.
	schedules, steps int
	began            time.Time
}

// minimize replaces the failure with the simplest that it finds.
func (e *explorer) minimize() {
	m := minimizer{explorer: e, best: e.result.failure}
	if m.best.kind == dataRace || m.best.kind == unexplorable { // each is reported once
		return
	}
	e.watchdog.keep(e.result)
	byDefault := follow(nil) // which has passed before
	if m.best.intermittent || e.execute(byDefault).failure != nil || !m.best.sameAs(e.execute(follow(m.best.schedule)).failure) {
		if e.overview.addressRange == nil { // Otherwise warnOfAddresses has given the reason.
			e.result.warnings = append(e.result.warnings, mayNotReplay+notRepeatable)
		}
		return
	}
	m.beginPhase()
	m.removeDeviations()
	m.beginPhase()
	m.trySingleDeviations(nil, byDefault.choicePoints)
	if s := m.best.schedule; len(s) > 2 && s[0].instead.kind == fineKind {
		seeded := follow(s[:1])
		if x := e.execute(seeded); x.failure != nil && m.accepts(x.failure) {
			m.best = x.failure
		}
		m.beginPhase()
		m.trySingleDeviations(s[:1], seeded.choicePoints)
	}
	e.result.failure = m.best
	e.traceFailure()
}

// warnOfAddresses warns if the failure may depend on addresses. A repetition in this process may get
// the same ones, and so says nothing about a replay.
func (e *explorer) warnOfAddresses() {
	if kind := e.result.failure.kind; e.overview.addressRange != nil && kind != unexplorable && kind != skipped {
		e.result.warnings = append(e.result.warnings, mayNotReplay+e.overview.addressOrder())
	}
}

// traceFailure runs the failing schedule once more, to learn which steps race with the preempted ones.
func (e *explorer) traceFailure() {
	f := e.result.failure
	if f.kind == dataRace || !slices.ContainsFunc(f.steps, func(s step) bool { return s.resumes }) {
		return
	}
	e.watchdog.keep(e.result)
	traced := follow(f.schedule)
	traced.trace = newTrace()
	again := e.execute(traced).failure
	if again != nil && (f.sameAs(again) || again.kind == dataRace) {
		traced.trace.markRaces(again.steps)
		e.result.failure = again
	}
}

// trySingleDeviations tries each choice at the forks of a schedule that has at most a seed. One
// deviation elsewhere may do the work of those that are left.
func (m *minimizer) trySingleDeviations(seed schedule, choicePoints []choicePoint) {
	for _, f := range choicePoints {
		for _, c := range f.choices[1:] {
			m.try(append(slices.Clip(seed), deviation{f.at, c}))
		}
	}
}

func (m *minimizer) beginPhase() {
	m.schedules = 0
	m.steps = 0
	m.began = time.Now()
}

// removeDeviations tries short prefixes, since a sample goes on deviating long after the damage is
// done. It then removes many deviations at once, and then fewer and fewer, from the end.
func (m *minimizer) removeDeviations() {
	for n := 1; n < len(m.best.schedule); n *= 2 {
		m.try(m.best.schedule[:n])
	}
	for size := (len(m.best.schedule) + 1) / 2; size > 0; {
		before := len(m.best.schedule)
		for end := before; end > 0; end = min(end-size, len(m.best.schedule)) {
			m.try(slices.Concat(m.best.schedule[:max(0, end-size)], m.best.schedule[end:]))
		}
		if len(m.best.schedule) == before {
			size /= 2
		}
	}
}

func (m *minimizer) try(s schedule) {
	if len(s) >= len(m.best.schedule) || m.best.kind == dataRace ||
		m.schedules >= maxMinimizeSchedules || m.steps >= maxMinimizeSteps || time.Since(m.began) >= maxMinimizeTime {
		return
	}
	x := m.execute(follow(s))
	m.schedules++
	m.steps += len(x.steps)
	if x.failure != nil && m.accepts(x.failure) {
		m.best = x.failure
		m.watchdog.keep(result{failure: m.best, schedules: m.result.schedules, warnings: m.result.warnings})
	}
}

// accepts reports whether a failure with fewer deviations can replace the best one. A data race
// must, since it is reported only once. One that may be a false alarm must not.
func (m *minimizer) accepts(f *failure) bool {
	if f.betterPace() != usual && m.best.betterPace() == usual {
		return false
	}
	return f.kind == dataRace || m.best.sameAs(f) || len(m.best.schedule) > fewDeviations && f.kind != unexplorable
}
