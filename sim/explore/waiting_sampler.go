package explore

// waitingSampler chooses a random schedule of a whole cluster in which time passes between actions.
//
// With a [sampler] alone, an actor that has not begun is always ready, so until every actor has
// begun, only an election step or the stall advances the clock. Without those, no search would end
// before the next one begins, and no crashed node would be replaced. This chooser therefore
// postpones actions. While only postponed actions are ready, the cluster is idle, and the chooser
// either waits (see [execution.canWait]) or begins one of them.
type waitingSampler struct {
	*sampler
	// postponeRate is the probability that an action is postponed until the cluster is idle. waitRate is the
	// probability of one more wait while the cluster is idle. Both are chosen at random for each schedule, so that
	// some schedules perform every action alone and others mix overlaps with gaps.
	postponeRate, waitRate float64
	// startOf holds the step until which an actor's next action is postponed, or [promptly] or [whenIdle]. The
	// action can begin earlier if the cluster is idle. An actor has no entry until it is parked before that action.
	startOf map[int]int
}

const (
	// promptly, in [waitingSampler.startOf], marks an action that is not postponed. Its actor competes with the
	// other threads by priority.
	promptly = -1
	// whenIdle, in [waitingSampler.startOf], marks an action that begins only when the cluster is idle.
	whenIdle = maxSteps
)

const (
	// minPostponeRate is the lower bound of [waitingSampler.postponeRate]. With a rate near 0, hardly any action
	// would be postponed, and the schedules would be like those of a plain [sampler].
	minPostponeRate = 0.25
	// minWaitRate and maxWaitRate bound [waitingSampler.waitRate]. A failover takes several waits in a row, so a
	// wait must be likely. It must not be certain, or a timer that fires again and again would use up the
	// schedule's steps.
	minWaitRate, maxWaitRate = 0.5, 0.95
	// maxStartDelay is the most steps by which an action is delayed, unless it waits for an idle cluster. One
	// update takes about this many steps, so a fault or a search can hit any part of an update.
	maxStartDelay = 40
	// stallRate is the probability of taking the stall (see [stallThreadName]) whenever the cluster is idle. In an
	// idle cluster the stall delays no request, so it can last for its full duration without causing a timeout. The
	// nodes need such a long stall to load new auto-tagging rules. A schedule can stall only once, so with a higher
	// rate it would rarely still have its stall at the later idle moments.
	stallRate = 0.3
)

// newWaitingSampler returns the chooser of the nth schedule in which time passes between actions.
func (ex *explorer) newWaitingSampler(n int) *waitingSampler {
	// Seed the sampler with ^n, so that its random numbers differ from those of every plain [sampler], whose n is
	// never negative.
	s := &waitingSampler{sampler: ex.newSampler(^n), startOf: map[int]int{}}
	s.postponeRate = s.drawBetween(minPostponeRate, 1)
	s.waitRate = s.drawBetween(minWaitRate, maxWaitRate)
	return s
}

func (s *waitingSampler) drawBetween(low, high float64) float64 {
	return low + (high-low)*s.random.Float64()
}

// choose implements [chooser].
func (s *waitingSampler) choose(c choice) (move, error) {
	next, err := s.chooseMove(c)
	delete(s.startOf, int(next.thread))
	return next, err
}

func (s *waitingSampler) chooseMove(c choice) (move, error) {
	// Keep the thread [timeThreadName] from competing with the other threads. Its election steps would be used up
	// in the first steps, and make most requests time out. The thread runs only when the cluster is idle, as a wait
	// below. If the schedule has an election step left, that wait is taken as an election step.
	c.ready &^= 1 << s.timeThread
	var stall uint64
	if s.stallThread != noThread {
		stall = c.ready & (1 << s.stallThread)
	}

	due, postponed := s.splitActors(c)
	idle := c.ready&^stall == postponed
	switch {
	case due != 0:
		c.ready = due
	case !idle:
		c.ready &^= postponed
	case stall != 0 && s.random.Float64() < stallRate:
		return move{thread: uint8(s.stallThread)}, nil
	case c.canWait && s.random.Float64() < s.waitRate:
		return move{thread: uint8(s.timeThread)}, nil
	}
	return s.sampler.choose(c)
}

// splitActors returns the set of the actors whose next action must begin now, and the set of those
// whose next action is still postponed.
func (s *waitingSampler) splitActors(c choice) (due, postponed uint64) {
	for set := c.beforeAction; set != 0; set &= set - 1 {
		actor := lowestThread(set)
		start, drawn := s.startOf[actor]
		if !drawn {
			start = s.drawStart(c.step)
			s.startOf[actor] = start
		}

		switch {
		case start == promptly:
		case start <= c.step:
			due |= 1 << actor
		default:
			postponed |= 1 << actor
		}
	}
	return due, postponed
}

// drawStart chooses at random when an action begins, and returns a value for [waitingSampler.startOf]. step is the
// earliest step at which the action could begin.
func (s *waitingSampler) drawStart(step int) int {
	switch {
	case s.random.Float64() < s.postponeRate:
		return whenIdle
	case s.random.IntN(2) == 0:
		return promptly
	}
	return step + 1 + s.random.IntN(maxStartDelay)
}
