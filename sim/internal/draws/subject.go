package draws

import "strings"

// Stored results have subjects with this prefix, so it must not change.
const noEffectPrefix = "no effect: "

// NoEffectSubject returns the subject of the note that the fault at a [StepPath] could not start, or had
// no effect.
func NoEffectSubject(step string) string { return noEffectPrefix + step }

// NoEffectOf returns the argument of [NoEffectSubject], or false for any other subject.
func NoEffectOf(subject string) (step string, ok bool) {
	return strings.CutPrefix(subject, noEffectPrefix)
}
