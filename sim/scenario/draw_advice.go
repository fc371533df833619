package scenario

import "fmt"

// This file has the messages for a fault or an expectation that every seed has missed. That can happen if the seed
// draws a step's times from ranges, or its node from several.

// One seed cannot tell whether another draw would work. So each message has advice for both cases.

// NeverEffective returns the message for a fault that took effect with no seed. why is one seed's reason.
func NeverEffective(why string) string {
	return "this fault never took effect\n" + why + "\n" +
		"if that is so for all its times and nodes, move the step, or set allow_no_effect: true on it\n" + untriedAdvice
}

// NeverChecked returns the message for an expectation that no seed has checked. why is one seed's reason.
func NeverChecked(name, why string) string {
	return fmt.Sprintf("no seed checked %q\n%s\n", name, why) +
		"if that is so for all times and nodes, move the step that it is about, or delete the expectation\n" + untriedAdvice
}

const untriedAdvice = "otherwise add seeds, or narrow the range"
