package scenario

import "fmt"

// This file supports scenarios in which the seed draws a step's times from ranges, or its node from several. It
// has what the parser, the player and the reports share about them.
//
// [WidthsOf] gives the ranges of a step. [NoEffectSubject] identifies the note that says that a fault had no
// effect, so that a summary of many seeds can count those notes. [ThreeDots] explains a range that is easily
// misread.

const untriedAdvice = "add seeds, or narrow the range"

// NeverEffective returns the message for a fault that took effect with no seed. why is one seed's reason.
func NeverEffective(why string) string {
	return fmt.Sprintf("this fault never took effect; %s\n%s", untriedAdvice, why)
}

// NeverChecked returns the message for an expectation that no seed has checked. why is one seed's reason.
func NeverChecked(name, why string) string {
	return fmt.Sprintf("no seed checked %q; %s\n%s", name, untriedAdvice, why)
}
