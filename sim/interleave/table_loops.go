package interleave

// action identifies what a step did, so that its repetitions can be recognized. The site includes the
// callers, so calls of one function from different lines are different actions. Every move of the clock
// is the zero action.
type action struct {
	site *site
	op   byte
	took selectCase
}

func (s step) action() action { return action{s.site, s.op, s.took} }

// startsGoroutine reports whether s is the first step of its goroutine.
func (s step) startsGoroutine() bool { return s.op == opStart || s.op == opTimer || s.op == opStopped }

// spawnedByLoops finds the goroutines that are really the iterations of one loop, and maps each to the site at
// which it starts. Two kinds qualify. One is every goroutine that a timer starts, as when an AfterFunc sets itself
// again. The other is every goroutine from a site that starts more than maxOccurrences goroutines.
func spawnedByLoops(steps []step) map[*thread]*site {
	starts := map[*site]int{}
	for _, s := range steps {
		if s.startsGoroutine() {
			starts[s.site]++
		}
	}
	spawned := map[*thread]*site{}
	for _, s := range steps {
		if s.startsGoroutine() && (s.op != opStart || starts[s.site] > maxOccurrences) {
			spawned[s.by] = s.site
		}
	}
	return spawned
}

// loopStep is the key by which [collapseLoops] recognizes a repetition: an action, and the goroutine that took it.
// The goroutines that [spawnedByLoops] maps to one site count as a single goroutine. For them, by is nil and
// spawnedAt is that site.
type loopStep struct {
	action
	by        *thread
	spawnedAt *site
}

// collapseLoops replaces the middle iterations of long loops with "…" rows, and then calls [markEssential] on the
// remaining rows. steps has all steps of the schedule, including those that rows leaves out.
//
// A stretch is a series of rows in which nothing new happens: no row is pinned, and each shows an action that its
// goroutine has taken before. Of an action that repeats loopThreshold times within one stretch, only the last row
// remains. A goroutine that polls thus keeps its first iteration, and its last one before each event. A goroutine
// that serves requests from one select keeps all its iterations if something new happens between them, such as the
// first send of another goroutine.
func collapseLoops(rows []row, steps []step) []row {
	spawned := spawnedByLoops(steps)
	keep := make([]bool, len(rows))
	seen := map[loopStep]bool{}
	stretch := map[loopStep][]int{}
	for i, r := range rows {
		keep[i] = true
		if r.step == nil {
			clear(stretch)
			continue
		}

		key := loopStep{action: r.step.action(), by: r.step.by}
		if at, isSpawned := spawned[key.by]; isSpawned {
			key.by, key.spawnedAt = nil, at
		}
		if r.pinned || !seen[key] {
			seen[key] = true
			clear(stretch)
			continue
		}

		stretch[key] = append(stretch[key], i)
		if repeats := stretch[key]; len(repeats) >= loopThreshold {
			for _, earlier := range repeats[len(repeats)-loopThreshold : len(repeats)-1] {
				keep[earlier] = false
			}
		}
	}
	return markEssential(withGaps(rows, keep))
}

// markEssential protects the rows of each action that appears in at most maxOccurrences rows, so that they stay
// when the table is shortened. Even after [collapseLoops], an action can appear more often: many goroutines may
// run the same code, or a loop may be preempted too often to be collapsed.
func markEssential(rows []row) []row {
	occurrences := map[action]int{}
	for _, r := range rows {
		if r.step != nil {
			occurrences[r.step.action()]++
		}
	}
	for i, r := range rows {
		rows[i].essential = r.step != nil && occurrences[r.step.action()] <= maxOccurrences
	}
	return rows
}
