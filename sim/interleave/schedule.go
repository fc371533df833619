package interleave

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

// choice is what can come next: a goroutine, the clock, or a ready case of a select.
type choice struct {
	kind   string
	number int
}

const (
	goroutineKind = "g"
	caseKind      = "case"
	seedKind      = "seed"
	fineKind      = "fine" // the seed of a fine schedule
)

var (
	theBody  = choice{kind: "body"}
	theClock = choice{kind: "clock"}
)

func (c choice) isSeed() bool { return c.kind == seedKind || c.kind == fineKind }

func (c choice) String() string {
	if c.number == 0 {
		return c.kind
	}
	return c.kind + strconv.Itoa(c.number)
}

// position is the nth step of a goroutine or the clock. Unlike a step's number in the whole
// schedule, it keeps its meaning when minimization removes an earlier deviation.
type position struct {
	of  choice
	nth int
}

// deviation makes another choice than the default. One whose choice is a seed has no position: it
// changes the random numbers of the whole schedule, and may make it fine.
type deviation struct {
	at      position
	instead choice
}

// schedule lists the deviations from the default schedule.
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
	}
	return strings.Join(words, " ")
}

var deviationSyntax = regexp.MustCompile(`^(body|clock|g)(\d{0,9})#(\d{1,9}):(body|clock|g|case)(\d{0,9})$|^(seed|fine)(\d{1,9})$`)

// parseSchedule accepts what [schedule.String] returns. An empty text gives nil.
func parseSchedule(text string) (s schedule, err error) {
	if text == defaultSchedule {
		return schedule{}, nil
	}
	number := func(digits string) int {
		n, _ := strconv.Atoi(digits) // 0 if there are none
		return n
	}
	for word := range strings.FieldsSeq(text) {
		m := deviationSyntax.FindStringSubmatch(word)
		if m == nil {
			return nil, fmt.Errorf("%q is not a deviation such as g1#3:g2; if the schedule belongs to another test, select that test with -run", word)
		}
		d := deviation{position{choice{m[1], number(m[2])}, number(m[3])}, choice{m[4], number(m[5])}}
		if m[6] != "" {
			d.instead = choice{m[6], number(m[7])}
		}
		s = append(s, d)
	}
	return s, nil
}
