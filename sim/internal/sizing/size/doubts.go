package size

import (
	"slices"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

// doubtWarnings returns a warning for each guess of wlmsim import that the log could not confirm
// ([scenario.Doubt]). The warning says how a wrong guess would affect this answer, which depends on the goal. More
// load needs a higher limit if the goal is to throttle few searches, but a lower limit if the goal is to protect
// other searches.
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

// mayHaveTooMuchLoad reports whether a wrong guess of the import could have given the scenario too many or too long
// searches. The recommended limit may then be too high, even if other searches are missing from the log.
func (q *Question) mayHaveTooMuchLoad() bool {
	return slices.ContainsFunc(q.imported().Doubts, func(d scenario.Doubt) bool { return d.TooMuchLoadIf != "" })
}

// mayOnlyHaveTooLittleLoad reports whether the import has doubts, and each of them can only have hidden load.
func (q *Question) mayOnlyHaveTooLittleLoad() bool {
	hidesLoad := func(d scenario.Doubt) bool { return d.TooLittleLoadIf != "" }
	return slices.ContainsFunc(q.imported().Doubts, hidesLoad) && !q.mayHaveTooMuchLoad()
}
