package scenario

import "fmt"

// This file has the messages for a fault or an expectation that every seed has missed. That can happen if the seed
// draws a step's times from ranges, or its node from several.

const untriedAdvice = "add seeds, or narrow the range"

// NeverEffective returns the message for a fault that took effect with no seed. why is one seed's reason.
func NeverEffective(why string) string {
	return fmt.Sprintf("this fault never took effect; %s\n%s", untriedAdvice, why)
}

// NeverChecked returns the message for an expectation that no seed has checked. why is one seed's reason.
func NeverChecked(name, why string) string {
	return fmt.Sprintf("no seed checked %q; %s\n%s", name, untriedAdvice, why)
}
