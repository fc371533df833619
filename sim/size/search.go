package size

import (
	"cmp"
	"context"
	"math"
	"slices"

	"github.com/wlmsim/wlmsim/sim/result"
)

// Answer searches for a limit, with up to parallel simulations at once, and explains it. done,
// which may be nil, is called after each run, never concurrently.
func (q *Question) Answer(ctx context.Context, parallel int, done func()) (*result.Result, error) {
	if done == nil {
		done = func() {}
	}
	s := &limitSearch{ctx: ctx, parallel: min(parallel, q.maxConcurrentRuns()), afterRun: done}
	if err := s.find(q); err != nil {
		return nil, err
	}
	return explain(&s.finding, s.finding.offer())
}

// finding is what a search found out about the file as it is.
type finding struct {
	q *Question // It is the question that was answered, which can be [Question].ownLimits.

	candidates []candidate // They are sorted as in the table, and the last has no limit.
	best       int         // It is the index of the chosen candidate, which may miss the goals.
	sample     sample      // It is how much of the file each candidate simulated.
	// wantsLargest is true if the limit protects a victim. The best limit is then the largest
	// that meets the goals, and otherwise the smallest.
	wantsLargest bool
	// allUp is the choice with all nodes up. It is only set under [Options].Down.
	allUp   *candidate
	retests []retest
}

func (f *finding) chosen() *candidate { return &f.candidates[f.best] }

func (f *finding) unlimited() *candidate { return &f.candidates[len(f.candidates)-1] }

// limitSearch holds the state of one call to [Question.Answer], and fills in its finding.
type limitSearch struct {
	finding
	ctx      context.Context
	parallel int
	afterRun func()
}

// find chooses a candidate, and then repeats the choice under each variant of the file.
func (s *limitSearch) find(q *Question) error {
	if err := s.chooseQuestion(q); err != nil {
		return err
	}
	q = s.q
	if err := s.runTable(q.sample); err != nil {
		return err
	}
	if s.sample.period != nil && len(q.goals) > 0 && !q.countDecides() {
		if err := s.confirmOnWholeTrace(); err != nil {
			return err
		}
	}
	if len(q.goals) == 0 || len(q.axes) == 0 || !s.chosen().Meets || s.chosen().Free {
		return nil
	}
	return s.retestVariants()
}

// chooseQuestion sizes the victim's own group if the victim meets its goals without any help.
func (s *limitSearch) chooseQuestion(q *Question) (err error) {
	if s.q = q.ownLimits; s.q != nil {
		unlimited := slices.Clone(s.q.candidates[len(s.q.candidates)-1:])
		if err = s.run(unlimited, variant{sample: s.q.sample}); unlimited[0].Meets {
			return err
		}
	}
	s.q = q
	return err
}

// runTable runs the candidates and chooses one. The one without a limit runs first, because its
// result decides whether to look for the largest limit or the smallest.
func (s *limitSearch) runTable(sample sample) (err error) {
	q, v, last := s.q, variant{sample: sample}, len(s.q.candidates)-1
	limited, unlimited := slices.Clone(q.candidates[:last]), slices.Clone(q.candidates[last:])
	if err := s.run(unlimited, v); err != nil {
		return err
	}
	s.sample = sample
	s.wantsLargest = q.goals.any(goal.protects) && !(unlimited[0].Meets && q.goals.any(s.endangeredByLowLimit))
	if q.options.Down != "" && len(q.goals) > 0 && last > 0 && q.onlyNodeLimitsVary() && !s.wantsLargest {
		up, err := s.chooseUnder(variant{sample: sample, allUp: true})
		if err != nil {
			return err
		}
		if up.Meets {
			v.floor, s.allUp = up, up
		}
	}
	if q.bisect {
		limited, err = s.bisect(v)
	} else {
		err = s.run(limited, v)
	}
	if err != nil {
		return err
	}
	s.candidates = append(limited, unlimited...)
	s.best = s.choose(s.candidates[:max(1, len(limited))])
	return nil
}

// endangeredByLowLimit reports whether too low a limit on a sized group can make a goal fail.
func (s *limitSearch) endangeredByLowLimit(g goal) bool {
	for _, group := range s.q.file.Groups {
		if g.needsPermits() && s.q.sizesGroup(group.Name) && s.q.count.reachOf(&g.subject, group.Name).all > 0 {
			return true
		}
	}
	return false
}

// confirmOnWholeTrace simulates the chosen candidate on the whole trace. Unless it meets the goals
// both there and in the sample, the table is run again on the whole trace.
func (s *limitSearch) confirmOnWholeTrace() error {
	whole, again := sample{runs: 1, long: true}, []candidate{*s.chosen()}
	if err := s.run(again, variant{sample: whole}); err != nil || again[0].Meets && s.chosen().Meets {
		return err
	}
	return s.runTable(whole)
}

// choose returns the index of the smallest or largest candidate that meets the goals. If none
// does, it returns the one that comes closest.
func (s *limitSearch) choose(limited []candidate) int {
	order := make([]int, len(limited))
	for i := range order {
		order[i] = i
	}
	if s.wantsLargest {
		slices.Reverse(order)
	}
	for _, i := range order {
		if limited[i].Meets {
			return i
		}
	}
	distance := func(i int) (sum float64) {
		if limited[i].ineffective != nil {
			return math.Inf(1)
		}
		for _, g := range s.q.goals {
			sum += g.distance(limited[i].total(g))
		}
		return sum
	}
	return slices.MinFunc(order, func(a, b int) int { return cmp.Compare(distance(a), distance(b)) })
}
