package interleave

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

// choice is one option of a scheduling decision: run a goroutine ("g2"), advance the virtual clock
// ("clock"), or take a ready case of a select ("case1"). A schedule's random seed ("seed7") is a choice
// too.
type choice struct {
	kind   string
	number int
}

const (
	goroutineKind = "g"
	caseKind      = "case"
	seedKind      = "seed"
	// fineKind marks a random seed that also makes the schedule fine, which adds preemption points at
	// standard library calls.
	fineKind = "fine"
)

var (
	theBody  = choice{kind: "body"}
	theClock = choice{kind: "clock"}
	// theNext stands for whichever choice follows the default one in round-robin order.
	theNext = choice{kind: "next"}
)

func (c choice) isSeed() bool { return c.kind == seedKind || c.kind == fineKind }

func (c choice) String() string {
	if c.number == 0 {
		return c.kind
	}
	return c.kind + strconv.Itoa(c.number)
}

// position identifies the nth step of one goroutine or of the clock, such as "g1#3". Unlike an index
// into the whole schedule, a position stays valid when minimization reorders other goroutines' steps.
type position struct {
	of  choice
	nth int
}

// deviation is a departure from the default round-robin order. For example, "g1#3:g2" runs goroutine g2
// where g1 would have taken its third step. A random seed such as "seed7" is stored as a deviation
// without a position, because it applies to the whole schedule.
type deviation struct {
	at      position
	instead choice
	// repeats is how many more times the deviation applies after the first: "g1#3:g2*50" has 49 repeats. A
	// deviation can apply again because the paused goroutine takes no step, and so has the same position at its
	// next turn.
	repeats int
	// isNext is true if the recorded choice was the one that follows the default in round-robin order.
	// [schedule.compact] can then write it as theNext.
	isNext bool
}

// schedule identifies an interleaving by listing where it deviates from the default round-robin order.
type schedule []deviation

const defaultSchedule = "default"

func (s schedule) String() string {
	if len(s) == 0 {
		return defaultSchedule
	}
	words := make([]string, len(s))
	for i, d := range s {
		words[i] = fmt.Sprintf("%v#%d:%v", d.at.of, d.at.nth, d.instead)
		if d.instead.isSeed() {
			words[i] = d.instead.String()
		}
		if d.repeats > 0 {
			words[i] += fmt.Sprintf("*%d", d.repeats+1)
		}
	}
	return strings.Join(words, " ")
}

var deviationSyntax = regexp.MustCompile(
	`^(body|clock|g)(\d{0,9})#(\d{1,9}):(body|clock|g|case|next)(\d{0,9})(?:\*([1-9]\d{0,8}))?$|` +
		`^(seed|fine)(\d{1,9})$`)

// parseSchedule accepts what [schedule.String] returns. An empty text gives nil.
func parseSchedule(text string) (s schedule, err error) {
	if text == defaultSchedule {
		return schedule{}, nil
	}
	number := func(digits string) int {
		n, _ := strconv.Atoi(digits) // A name without digits, such as "body", gets the number 0.
		return n
	}
	for word := range strings.FieldsSeq(text) {
		m := deviationSyntax.FindStringSubmatch(word)
		if m == nil {
			return nil, fmt.Errorf("%q is not a deviation such as g1#3:g2; if the schedule belongs to another test, select that test with -run",
				word)
		}
		d := deviation{
			at:      position{choice{m[1], number(m[2])}, number(m[3])},
			instead: choice{m[4], number(m[5])},
			repeats: max(0, number(m[6])-1),
		}
		if m[7] != "" {
			d.instead = choice{m[7], number(m[8])}
		}
		s = append(s, d)
	}
	return s, nil
}
