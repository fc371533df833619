package interleave

import (
	"slices"

	"github.com/wlmsim/wlmsim/sim/internal/origin"
)

// pluginSearch enumerates the schedules with one preemption in a plugin. In a simtest.Node, nine in ten steps
// are the node's, so with a small budget the other strategies reach those schedules only by chance.
//
// One deviation is often too little for such a race. The preempted goroutine resumes at its next turn, when
// another search may have passed only from one of the node's goroutines to the next. So this search also
// pauses the goroutine for as long as others can run, and then tries each shorter pause that changes the order
// of the user's steps. It draws no random numbers, so what it finds does not depend on the test's name.
type pluginSearch struct {
	// queues holds the schedules that have yet to run, by kind.
	queues [pauseKinds][]pauseCandidate
	// expanded has the sites for which schedules have been queued. The default schedule does not reach all of
	// a plugin's code, so the first schedule that reaches a site adds those for that site.
	expanded map[*site]bool
}

// pauseKind says when a paused goroutine resumes. The kinds are tried in this order.
type pauseKind int

const (
	// untilAllBlock lasts until no other goroutine can run.
	untilAllBlock pauseKind = iota
	// untilNextTurn is a single deviation, which can also be another case of a select.
	untilNextTurn
	// untilOneBlocks lasts until a goroutine that has taken a step of the user blocks or ends.
	untilOneBlocks
	// untilMidCall holds a goroutine before it enters the plugin, and resumes it between two steps of another
	// goroutine there. It finds the races whose preempted goroutine is by default the second to arrive.
	untilMidCall
	pauseKinds
)

// These limits matter if a goroutine spins while it waits for the paused one.
const (
	// maxPauseSteps ends such a pause. So does a tenth of Options.MaxSteps, or it could look like a livelock.
	maxPauseSteps = 1_000
	// maxPauseRounds limits the shorter pauses to those that end in the first rounds of the other goroutine's loop.
	maxPauseRounds = 3
)

// pause keeps a goroutine from running. It begins at the step with the index from in execution.steps, and
// ends at the index to, or earlier if no other goroutine can run.
type pause struct {
	goroutine choice
	from, to  int
}

// longestPause returns a pause that lasts until no other goroutine can run, unless one spins.
func (e *explorer) longestPause(goroutine choice, from int) pause {
	return pause{goroutine, from, from + min(maxPauseSteps, e.MaxSteps/10)}
}

// pauseCandidate is a schedule that the plugin search has yet to run. Its pauses, if it has any, follow each
// other, and its last deviation begins the first.
type pauseCandidate struct {
	candidate
	pauses []pause
	// entersPlugin is true if the previous step of the first paused goroutine was not the user's.
	entersPlugin bool
}

// newPluginSearch returns a search that is already finished unless the test has a plugin and sets
// Options.Schedules. The default budget is large enough for the other strategies.
func (e *explorer) newPluginSearch() *pluginSearch {
	s := &pluginSearch{expanded: map[*site]bool{}}
	if steps := e.observations.first.steps; !e.defaultBudget && startsNode(steps) && hasPluginStep(steps) {
		s.queues[untilNextTurn] = []pauseCandidate{{}} // This is the default schedule.
	}
	return s
}

// nextKind returns the first kind of which a schedule is left, or pauseKinds.
func (s *pluginSearch) nextKind() (kind pauseKind) {
	for kind < pauseKinds && len(s.queues[kind]) == 0 {
		kind++
	}
	return kind
}

func (s *pluginSearch) finished() bool { return s.nextKind() == pauseKinds }

// next runs one schedule. The result is nil unless the test body did not repeat its earlier steps.
func (s *pluginSearch) next(e *explorer) *divergence {
	kind := s.nextKind()
	next := s.queues[kind][0]
	s.queues[kind] = s.queues[kind][1:]

	p := &pauser{replayer: newReplayer(next.schedule), pauses: slices.Clone(next.pauses)}
	x, passed := e.run(p)
	if !passed {
		return nil
	}
	if p.left > 0 || p.fingerprint != next.fingerprint {
		return &divergence{next.parent, x.stepSites()}
	}
	if kind == untilAllBlock {
		s.shorten(next, x)
	}
	s.expand(x, p.choicePoints)
	return nil
}

// expand queues the pauses at those of the user's steps whose sites are new. The decisions must follow the
// last deviation of x.
func (s *pluginSearch) expand(x *execution, decisions []choicePoint) {
	decisions = slices.DeleteFunc(decisions, func(d choicePoint) bool {
		return !x.steps[d.step].isUsers() || s.expanded[x.steps[d.step].site]
	})
	parent := x.stepSites()
	for _, d := range decisions {
		s.expanded[x.steps[d.step].site] = true
		for i, instead := range d.choices[1:] {
			extended := append(slices.Clip(x.deviations), deviation{at: d.at, instead: instead})
			c := pauseCandidate{candidate: candidate{extended, d.fingerprint, parent}}
			kind := untilNextTurn
			// All other goroutines run during the longest pause, so it begins with only one of them. It moves
			// the clock only at its beginning.
			if instead == theClock || (i == 0 && instead.kind != caseKind) {
				kind = untilAllBlock
				c.pauses = []pause{x.longestPause(d.choices[0], d.step)}
				c.entersPlugin = !continuesUsersCode(x.steps, d.step)
			}
			s.queues[kind] = append(s.queues[kind], c)
		}
	}
}

// shorten queues the pauses that begin like the longest, which x has run, and end earlier.
func (s *pluginSearch) shorten(longest pauseCandidate, x *execution) {
	add := func(kind pauseKind, pauses ...pause) {
		s.queues[kind] = append(s.queues[kind], pauseCandidate{candidate: longest.candidate, pauses: pauses})
	}
	if outlastedTurn := len(x.deviations) > len(longest.schedule); outlastedTurn {
		add(untilNextTurn)
	}

	paused, from := longest.pauses[0].goroutine, longest.pauses[0].from
	steps := x.steps
	type round struct {
		by *thread
		at *site
	}
	rounds := map[round]int{}

	previous := -1 // previous is the index of the user's latest step during the pause.
	for i := from; i < len(steps) && steps[i].choice != paused; i++ {
		at := round{steps[i].by, steps[i].site}
		rounds[at]++
		if !steps[i].isUsers() || steps[i].op == opSelect || rounds[at] > maxPauseRounds {
			continue
		}

		if previous >= 0 {
			// The pause ends as soon as the goroutine of the previous step blocks. Waiting until this step
			// could hide an excess permit, since the node stops counting a permit before it calls release.
			isOther := func(other step) bool { return other.by != steps[previous].by }
			if n := slices.IndexFunc(steps[previous:i+1], isOther); n >= 0 {
				add(untilOneBlocks, pause{paused, from, previous + n})
			} else if longest.entersPlugin {
				add(untilMidCall, pause{paused, from, i})
				add(untilMidCall, pause{paused, from, i}, x.longestPause(steps[i].choice, i))
			}
		}
		previous = i
	}
}

// isUsers reports whether a step is the plugin's, or one with which the test can interfere with it, such as
// a cancellation. Like [pluginRows], it goes by what a step is not, because the stack of a plugin's own
// goroutine or timer does not show that it belongs to the plugin.
func (s step) isUsers() bool {
	switch {
	case s.site == nil:
		return false
	case s.site.inPlugin:
		return true
	case s.atSimtestCall():
		return slices.Contains(directCalls, s.site.callee)
	}
	managesClients := s.op == opStart || (s.site.isInWaitGroup() && s.site.inTestFile())
	return !managesClients && origin.Of(s.site.caller) != origin.Wlmsim
}

// continuesUsersCode reports whether the step before steps[i] is the user's, and by the same goroutine.
func continuesUsersCode(steps []step, i int) bool {
	return i > 0 && steps[i-1].by == steps[i].by && steps[i-1].isUsers()
}

// pauser is the strategy that runs a [pauseCandidate].
type pauser struct {
	*replayer
	// pauses lists the candidate's pauses that have not ended.
	pauses []pause
	// steps points to the steps of the running schedule.
	steps *[]step
}

func (p *pauser) pick(decision choicePoint) int {
	// Only the steps show whether a pause has ended, because no decision is made if only its goroutine can run.
	p.pauses = slices.DeleteFunc(p.pauses, func(current pause) bool {
		resumes := func(s step) bool { return s.choice == current.goroutine }
		return current.from < decision.step && slices.ContainsFunc((*p.steps)[current.from:], resumes)
	})
	if p.left > 0 || len(p.pauses) == 0 {
		return p.replayer.pick(decision)
	}

	current := p.pauses[0]
	paused := slices.Index(decision.choices, current.goroutine)
	other := slices.IndexFunc(decision.choices, func(c choice) bool { return c != current.goroutine && c != theClock })
	switch {
	case paused < 0: // It waits for a lock, or this is the decision of a select.
		return 0
	case other < 0 || decision.step >= current.to || decision.fair:
		return paused
	}
	return other
}
