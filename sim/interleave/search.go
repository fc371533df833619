package interleave

import (
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/wlmsim/wlmsim/sim/internal/gotest"
)

// explorer is what the schedules of a test share.
type explorer struct {
	Options
	test     testing.TB
	body     func(testing.TB)
	sites    *sites
	helpers  map[uintptr]string // the functions that call t.Helper, by the call
	watchdog watchdog
	result   result
	overview overview

	lastSteps int // of the last schedule, to allocate those of the next at once

	failedBefore bool // the test had already failed
	patient      bool // the clock does not move for goroutines that seem to wait busily
}

// result is what an exploration found.
type result struct {
	failure   *failure // nil: it passed
	schedules int
	covered   int // every schedule with up to this many deviations has run
	complete  bool
	warnings  []string
}

// maxRestarts is how often the search starts again because the body did something else under the
// same schedule. Lazy initialization explains a few such changes.
const maxRestarts = 3

const notRepeatable = "the body does not repeat itself under the same schedule: it keeps state between schedules " +
	"(create everything inside it), or depends on addresses, crypto/rand or the world outside"

// explore tries the default schedule, then the one to replay, if any, and then searches.
func (e *explorer) explore(replay schedule) result {
	// The first run also does what a process does only once, so a replay needs it too.
	if e.fails(follow(nil)) {
		return e.result
	}
	if replay != nil {
		p := follow(replay)
		if e.fails(p) {
			return e.result
		}
		outcome := "passes"
		if p.left > 0 {
			outcome = "belongs to another test, or the code has changed"
		}
		e.result.warnings = append(e.result.warnings, fmt.Sprintf("the schedule in %s %s; exploring as usual", gotest.ScheduleVariable, outcome))
	}
	for restarts := 0; !e.search(); restarts++ {
		if restarts == maxRestarts {
			e.result.failure = &failure{kind: unexplorable, text: notRepeatable}
			return e.result
		}
	}
	switch {
	case e.result.failure != nil:
		e.minimize()
	case !e.sites.sawPoint:
		e.result.failure = &failure{kind: unexplorable, text: "no preemption point was seen: the explored packages used no lock, channel " +
			"or typed atomic outside Setup. Check Options.Packages; function-style atomics such as atomic.AddInt32 do not count"}
	case e.result.complete && e.result.covered == 0:
		e.result.failure = &failure{kind: unexplorable, text: "there is only one schedule: no two goroutines could ever run at the same time"}
	}
	return e.result
}

// fails runs one schedule, and records its failure.
func (e *explorer) fails(s strategy) bool {
	e.result.schedules++
	e.result.failure = e.execute(s).failure
	return e.result.failure != nil
}

// candidate is a schedule that the systematic search has yet to run.
type candidate struct {
	schedule    schedule
	fingerprint uint64 // expected at its last deviation
}

// search alternates between the next schedule with the fewest deviations and a sampled one, until
// one fails or none is left. It reports false if the body did not repeat itself.
func (e *explorer) search() (repeatable bool) {
	e.result.schedules = 0
	random := rand.New(rand.NewPCG(uint64(crc32.ChecksumIEEE([]byte(e.test.Name()))), 0))
	queue, focus := []candidate{{}}, gotest.Focus()
	for len(queue) > 0 && e.result.schedules < e.Schedules {
		next := queue[0]
		queue = queue[1:]
		p := follow(next.schedule)
		if e.fails(p) {
			return true
		}
		if p.left > 0 || p.fingerprint != next.fingerprint {
			return false
		}
		for _, f := range p.forks {
			if len(queue) > e.Schedules { // the rest would never run
				break
			}
			for _, c := range f.choices[1:] {
				queue = append(queue, candidate{append(slices.Clip(next.schedule), deviation{f.at, c}), f.fingerprint})
			}
		}
		e.result.covered = len(next.schedule)
		samples := 1
		if len(next.schedule) == 0 && len(queue) > e.Schedules {
			samples = e.Schedules // single deviations would use up the budget on the first steps
		}
		for ; samples > 0 && len(queue) > 0 && e.result.schedules < e.Schedules; samples-- {
			if e.fails(sample(random, focus)) {
				return true
			}
		}
	}
	e.result.complete = len(queue) == 0
	if !e.result.complete {
		e.result.covered = len(queue[0].schedule) - 1
	}
	return true
}
