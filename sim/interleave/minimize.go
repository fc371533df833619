package interleave

import "slices"

// Bounds of a minimization. Each failing schedule may leave goroutines behind.
const (
	maxMinimizeSchedules = 1_000
	maxMinimizeSteps     = 1_000_000
)

// minimize removes deviations from the failing schedule while it fails in the same way: first
// many at once, and then one by one.
func (e *explorer) minimize() {
	best := e.result.failure
	if best.kind == dataRace || best.kind == unexplorable { // each is reported once
		return
	}
	e.watchdog.keep(e.result)
	// The default schedule has passed before.
	if e.execute(follow(nil)).failure != nil || !best.sameAs(e.execute(follow(best.schedule)).failure) {
		e.result.warnings = append(e.result.warnings, "the failure may not replay, because "+notRepeatable)
		return
	}
	schedules, steps := 0, 0
	for size := (len(best.schedule) + 1) / 2; size > 0; {
		before := len(best.schedule)
		for end := before; end > 0 && schedules < maxMinimizeSchedules && steps < maxMinimizeSteps; end = min(end-size, len(best.schedule)) {
			x := e.execute(follow(slices.Concat(best.schedule[:max(0, end-size)], best.schedule[end:])))
			schedules++
			steps += len(x.steps)
			if best.sameAs(x.failure) {
				best = x.failure
			}
		}
		if len(best.schedule) == before {
			size /= 2
		}
	}
	e.result.failure = best
}
