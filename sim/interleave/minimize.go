package interleave

import "slices"

// Bounds of a minimization. Each failing schedule may leave goroutines behind.
const (
	maxMinimizeSchedules = 1_000
	maxMinimizeSteps     = 1_000_000
)

// minimizer looks for schedules that fail in the same way with fewer deviations.
type minimizer struct {
	*explorer
	best             *failure
	schedules, steps int // used so far
}

// minimize replaces the failure with the simplest that it finds.
func (e *explorer) minimize() {
	m := minimizer{explorer: e, best: e.result.failure}
	if m.best.kind == dataRace || m.best.kind == unexplorable { // each is reported once
		return
	}
	e.watchdog.keep(e.result)
	byDefault := follow(nil) // which has passed before
	if e.execute(byDefault).failure != nil || !m.best.sameAs(e.execute(follow(m.best.schedule)).failure) {
		e.result.warnings = append(e.result.warnings, "the failure may not replay, because "+notRepeatable)
		return
	}
	m.removeDeviations()
	for _, f := range byDefault.forks { // one deviation elsewhere may do the work of those that are left
		for _, c := range f.choices[1:] {
			m.try(schedule{{f.at, c}})
		}
	}
	e.result.failure = m.best
}

// removeDeviations removes many at once, and then fewer and fewer, from the end.
func (m *minimizer) removeDeviations() {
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
	if len(s) >= len(m.best.schedule) || m.schedules >= maxMinimizeSchedules || m.steps >= maxMinimizeSteps {
		return
	}
	x := m.execute(follow(s))
	m.schedules++
	m.steps += len(x.steps)
	if m.best.sameAs(x.failure) {
		m.best = x.failure
	}
}
