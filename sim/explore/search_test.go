package explore

import (
	"fmt"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

// model is a program of independent threads. A thread is a list of instructions, each with the
// grain of a preemption before it. The first one begins a step.
type model [][]grain

// idle reports whether an instruction is a whole step, other than the first.
func (m model) idle(thread, i int) bool {
	return i > 0 && m[thread][i] == atSteps && (i+1 == len(m[thread]) || m[thread][i+1] == atSteps)
}

// effects returns an interleaving without its idle instructions.
func (m model) effects(interleaving string) (kept string) {
	done := make([]int, len(m))
	for _, digit := range interleaving {
		thread := int(digit - '0')
		if !m.idle(thread, done[thread]) {
			kept += string(digit)
		}
		done[thread]++
	}
	return kept
}

// execute executes a schedule, and returns the threads of the instructions as well.
func (m model) execute(t require.TestingT, o *order, markIdle bool) (taken []move, forks []fork, interleaving string) {
	done := make([]int, len(m))
	for last, stopped := noThread, noThread; ; {
		var f fork
		for thread := range m {
			if done[thread] < len(m[thread]) && thread != stopped {
				f.ready |= 1 << thread
			}
		}
		if f.ready == 0 {
			return taken, forks, interleaving
		}
		next, err := o.choose(len(taken), f.ready, last)
		require.NoError(t, err)
		last, stopped = int(next.thread), noThread
		if markIdle && next.listed {
			next.idle = m.idle(last, done[last])
		}
		for stopped == noThread {
			interleaving += strconv.Itoa(last)
			done[last]++
			if done[last] == len(m[last]) || m[last][done[last]] == atSteps {
				break
			}
			op := operation{thread: last, nth: done[last], grain: m[last][done[last]]}
			if next.listed {
				f.operations = append(f.operations, op)
			}
			if next.stop != nil && *next.stop == op {
				stopped = last
			}
		}
		taken, forks = append(taken, next), append(forks, f)
	}
}

// enumerate adds every interleaving of the instructions to all, with its cost.
func (m model) enumerate(all map[string]cost, prefix string, last int, spent cost) {
	ended := true
	for thread := range m {
		if len(m[thread]) == 0 {
			continue
		}
		ended = false
		c := spent
		if last != noThread && thread != last && len(m[last]) > 0 {
			c = cost{preemptions: c.preemptions + 1, grain: max(c.grain, m[last][0])}
		}
		rest := slices.Clone(m)
		rest[thread] = rest[thread][1:]
		rest.enumerate(all, prefix+strconv.Itoa(thread), thread, c)
	}
	if ended {
		all[prefix] = spent
	}
}

// Schedules with fewer preemptions come first, and those that are left out are reported.
func TestEveryScheduleWithinTheBoundsIsExecutedOnce(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		instruction := rapid.SampledFrom([]grain{atSteps, atLocks, anywhere})
		m := model(rapid.SliceOfN(rapid.SliceOfN(instruction, 1, 3), 1, 3).Draw(t, "threads"))
		limits := rapid.SliceOfN(rapid.SampledFrom([]int{0, 1, 2, 3, unbounded}), 3, 3).Draw(t, "bounds")
		slices.Sort(limits)
		slices.Reverse(limits)
		size := rapid.IntRange(1, 10).Draw(t, "batch")
		left := map[string]cost{}
		m.enumerate(left, "", noThread, cost{})

		todo, fewest := newOrders(bounds(limits)), 0
		for next := todo.next(size); len(next) > 0; next = todo.next(size) {
			for i := range next {
				taken, forks, interleaving := m.execute(t, &next[i], false)
				todo.branch(taken, forks, next[i].prefix)
				c, ok := left[interleaving]
				require.True(t, ok, "executed twice: %s", interleaving)
				require.LessOrEqual(t, c.preemptions, limits[c.grain])
				require.GreaterOrEqual(t, c.preemptions, fewest)
				fewest = c.preemptions
				delete(left, interleaving)
			}
		}
		namedLeft := false
		for interleaving, c := range left {
			require.Greater(t, c.preemptions, limits[c.grain], "not executed: %s", interleaving)
			require.NotZero(t, todo.beyond)
			namedLeft = namedLeft || c.grain == atSteps
		}
		require.Equal(t, namedLeft, todo.beyond[atSteps])
	})
}

func TestPruningAfterIdleStepsLosesNoInterleavingOfOperations(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		instruction := rapid.SampledFrom([]grain{atSteps, atSteps, atLocks, anywhere})
		m := model(rapid.SliceOfN(rapid.SliceOfN(instruction, 3, 6), 2, 2).Draw(t, "threads"))
		limits := rapid.SampledFrom([]bounds{{2, 2, 1}, {3, 3, 2}}).Draw(t, "bounds")
		todo, executed := newOrders(limits), map[string]bool{}
		for next := todo.next(1); len(next) > 0; next = todo.next(1) {
			taken, forks, interleaving := m.execute(t, &next[0], true)
			todo.branch(taken, forks, next[0].prefix)
			executed[m.effects(interleaving)] = true
		}
		all := map[string]cost{}
		m.enumerate(all, "", noThread, cost{})
		for interleaving, c := range all {
			require.True(t, !limits.allow(c) || executed[m.effects(interleaving)], interleaving)
		}
	})
}

func TestAScheduleThatNoLongerFitsIsAnError(t *testing.T) {
	o := &order{steps: []move{{thread: 0}, {thread: 1}}, prefix: 1, next: move{thread: 2}}
	_, err := o.choose(0, 1<<1, noThread)
	require.ErrorIs(t, err, errDiverged)
	_, err = o.choose(1, 1<<1, noThread)
	require.ErrorIs(t, err, errDiverged)
	next, err := o.choose(2, 1<<1, 2)
	require.NoError(t, err)
	require.Equal(t, "1", fmt.Sprint(next.thread))
}
