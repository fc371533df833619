package interleave

import "slices"

// A pause is a series of turns that one goroutine loses. The default order is round-robin, so keeping a goroutine
// paused takes another deviation each time that its turn comes. The goroutine takes no step meanwhile, so all
// those deviations have the same [position]. This file merges them into one: "g1#3:g2 g1#3:g2 g1#3:g2 g1#3:g2"
// becomes "g1#3:g2*4".

// longPause is the number of turns that a goroutine must lose in a row for its pause to count as long. A schedule
// can write a long pause as one deviation with a count, such as "g1#3:g2*4".
const longPause = fewDeviations + 1

// compact returns an equivalent of a recorded schedule, in which the deviations of each long pause are merged as
// far as [mergeLeading] can merge them. Merging is safe even if the deviations of two pauses alternate, because a
// replay depends only on the order of the deviations that have the same position.
func (s schedule) compact() (compacted schedule) {
	remaining := s.byPosition()
	alreadyMerged := map[position]int{}
	for _, d := range s {
		if alreadyMerged[d.at] > 0 {
			alreadyMerged[d.at]--
			continue
		}
		merged := mergeLeading(remaining[d.at])
		compacted = append(compacted, merged)
		alreadyMerged[d.at] = merged.repeats
		remaining[d.at] = remaining[d.at][merged.repeats+1:]
	}
	return compacted
}

func (s schedule) byPosition() map[position]schedule {
	groups := map[position]schedule{}
	for _, d := range s {
		groups[d.at] = append(groups[d.at], d)
	}
	return groups
}

// mergeLeading returns one deviation that stands for the first deviations of s, which must all have the same
// position. It merges the longer of two series: the leading deviations that all choose the same goroutine, or
// those that all choose whichever goroutine is next. If both series are shorter than longPause, it returns the
// first deviation unchanged.
func mergeLeading(s schedule) deviation {
	merged := s[0]
	same, next := 0, 0
	for same < len(s) && s[same].instead == merged.instead {
		same++
	}
	for next < len(s) && s[next].isNext {
		next++
	}
	if max(same, next) < longPause {
		return merged
	}
	if next > same {
		merged.instead = theNext
	}
	merged.repeats = max(same, next) - 1
	return merged
}

// cost measures how hard a schedule is to follow. It is the number of deviations, but a deviation with a count,
// such as "g1#3:g2*4", counts as two.
func (s schedule) cost() int {
	cost := len(s)
	for _, d := range s {
		cost += min(d.repeats, 1)
	}
	return cost
}

// isLongPause reports whether the deviations in s, which must all have the same position, add up to a long pause
// (see [longPause]).
func (s schedule) isLongPause() bool {
	return len(s) >= longPause || slices.ContainsFunc(s, func(d deviation) bool { return d.repeats > 0 })
}

// withOtherPauses returns three variants of a schedule, or nil if it has no long pause. In the first variant, each
// long pause lasts a single turn. In the other two, each lasts as long as a random schedule could make it. The
// second variant gives all the lost turns of a pause to one goroutine, and the third gives each to whichever
// goroutine is next.
func (s schedule) withOtherPauses() []schedule {
	groups := s.byPosition()
	var short, long, longWithNext schedule
	replaced := map[position]bool{}
	for _, d := range s {
		group := groups[d.at]
		switch {
		case !group.isLongPause():
			short, long, longWithNext = append(short, d), append(long, d), append(longWithNext, d)
		case !replaced[d.at]:
			replaced[d.at] = true
			longest := slices.MaxFunc(group, func(a, b deviation) int { return a.repeats - b.repeats })
			short = append(short, deviation{at: d.at, instead: d.instead})
			long = append(long, deviation{at: d.at, instead: longest.instead, repeats: maxSampledChoicePoints})
			longWithNext = append(longWithNext, deviation{at: d.at, instead: theNext, repeats: maxSampledChoicePoints})
		}
	}
	if len(replaced) == 0 {
		return nil
	}
	return []schedule{short, long, longWithNext}
}
