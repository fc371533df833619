package scenario

import "strings"

// Stored results have subjects with this prefix, so it must not change.
const noEffectPrefix = "no effect: "

// NoEffectSubject returns the Subject for a result's note that a step's fault could not start, or had no effect.
// step is the step's [StepPath].
func NoEffectSubject(step string) string { return noEffectPrefix + step }

// NoEffectOf is the inverse of [NoEffectSubject]: it returns the path of the step. ok is false for any other
// subject.
func NoEffectOf(subject string) (step string, ok bool) {
	return strings.CutPrefix(subject, noEffectPrefix)
}
