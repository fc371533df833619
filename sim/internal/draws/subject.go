package draws

import "strings"

const (
	rangePrefix    = "range: "
	noEffectPrefix = "no effect: "
)

// RangeSubject returns the subject of the note that a key, such as steps.boom.at, was drawn from a range.
func RangeSubject(key, timeRange string) string { return rangePrefix + key + "=" + timeRange }

// RangeOf returns the arguments of [RangeSubject], or false for any other subject.
func RangeOf(subject string) (key, timeRange string, ok bool) {
	assignment, ok := strings.CutPrefix(subject, rangePrefix)
	key, timeRange, _ = strings.Cut(assignment, "=")
	return key, timeRange, ok
}

// NoEffectSubject returns the subject of the note that the fault at a [StepPath] could not start, or had
// no effect.
func NoEffectSubject(step string) string { return noEffectPrefix + step }

// NoEffectOf returns the argument of [NoEffectSubject], or false for any other subject.
func NoEffectOf(subject string) (step string, ok bool) {
	return strings.CutPrefix(subject, noEffectPrefix)
}
