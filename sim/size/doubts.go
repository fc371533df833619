package size

import (
	"slices"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

// doubtWarnings repeats the doubts of wlmsim import, each with its effect on this answer. More load needs a higher
// limit if the goal is to throttle few searches, but a lower limit if the goal is to protect other searches.
func (e *explanation) doubtWarnings() (all sentences) {
	ofTooLittle, ofTooMuch := "the limit may be too low", "the limit may be too high"
	switch {
	case e.offer.values == nil || !e.q.axes.anyLimit():
		ofTooLittle, ofTooMuch = "these results may be too optimistic", "these results may be too pessimistic"
	case e.wantsLargest:
		ofTooLittle, ofTooMuch = ofTooMuch, ofTooLittle
	}
	for _, d := range e.q.imported().Doubts {
		all.add("Warning: %s.", d.Describe(ofTooLittle, ofTooMuch))
	}
	return all
}

// mayHaveTooLittleLoad reports whether the import doubts that it has read all load. No assumption is then a worst case.
func (q *Question) mayHaveTooLittleLoad() bool {
	return slices.ContainsFunc(q.imported().Doubts, func(d scenario.Doubt) bool { return d.TooLittleLoadIf != "" })
}

// mayHaveTooMuchLoad reports whether the import may have read more load than there was. That can outweigh the
// searches that the log lacks.
func (q *Question) mayHaveTooMuchLoad() bool {
	return slices.ContainsFunc(q.imported().Doubts, func(d scenario.Doubt) bool { return d.TooMuchLoadIf != "" })
}
