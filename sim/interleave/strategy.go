package interleave

import (
	"math/rand/v2"
	"slices"
)

// strategy picks one of several choices, of which the first is the default.
type strategy interface {
	pick(f fork) int
}

// fork is a step with several choices.
type fork struct {
	at          position // of the default
	choices     []choice
	fingerprint uint64 // of the steps before it
}

// follower follows a schedule, as far as it fits.
type follower struct {
	pending     map[position][]choice
	left        int    // deviations that were not made
	fingerprint uint64 // at the last deviation
	forks       []fork // after the last deviation
}

func follow(s schedule) *follower {
	p := &follower{pending: map[position][]choice{}, left: len(s)}
	for _, d := range s {
		p.pending[d.at] = append(p.pending[d.at], d.instead)
	}
	return p
}

func (p *follower) pick(f fork) int {
	if p.left == 0 {
		p.forks = append(p.forks, f)
		return 0
	}
	for n, wanted := range p.pending[f.at] {
		if i := slices.Index(f.choices, wanted); i > 0 {
			p.pending[f.at] = p.pending[f.at][n+1:]
			p.left--
			p.fingerprint = f.fingerprint
			return i
		}
	}
	return 0
}

// maxSampledForks ends the sampled part of a schedule. Priorities can starve a goroutine, which
// would look like a livelock; the default schedule is fair.
const maxSampledForks = 5_000

// sampler picks the choice with the highest random priority. The others keep theirs, so that a
// long delay is much more likely than in a random walk.
type sampler struct {
	random     *rand.Rand
	priorities map[choice]float64
	inertia    float64 // the probability that the picked choice keeps its priority too
	forks      int
}

func sample(random *rand.Rand) *sampler {
	inertias := []float64{0, 0.5, 0.9}
	return &sampler{random: random, priorities: map[choice]float64{}, inertia: inertias[random.IntN(len(inertias))]}
}

func (s *sampler) pick(f fork) (best int) {
	s.forks++
	if s.forks > maxSampledForks {
		return 0
	}
	if f.choices[0].kind == caseKind {
		return s.random.IntN(len(f.choices))
	}
	highest := 0.0
	for i, c := range f.choices {
		priority, drawn := s.priorities[c]
		if !drawn {
			priority = s.random.Float64()
			s.priorities[c] = priority
		}
		if priority > highest {
			best, highest = i, priority
		}
	}
	if s.random.Float64() >= s.inertia {
		delete(s.priorities, f.choices[best])
	}
	return best
}
