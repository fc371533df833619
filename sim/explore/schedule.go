package explore

import (
	"cmp"
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

// maxSteps is the maximum number of steps in any schedule. It bounds the memory that [ParseSchedule]
// allocates for a short text such as "first×999999999".
const maxSteps = 100_000

// Schedule is one interleaving of threads. A step is one thread's turn to run. Each element
// stands for one step, and holds the name of the thread. An element such as
// "first@wlm/permits.go:94" also interrupts the thread, just before the lock or atomic
// operation at that line. The package comment has the full syntax.
type Schedule []string

// entry is one word of a schedule's text, split into its parts. For example,
// "first×3@wlm/permits.go:94" gives three steps to the thread "first". The third step is interrupted
// before the lock or atomic operation at that line.
type entry struct {
	// thread is the name of the thread that runs, such as "first" in "first×3".
	thread string
	// count is how many steps in a row the thread gets, such as "3" in "first×3". The field is
	// empty if the word gives no number, which means one step.
	count string
	// suffix is the part of the word that asks for an interruption, such as
	// "@wlm/permits.go:94" in "first×3@wlm/permits.go:94". The field is empty if the word asks
	// for no interruption.
	suffix string
	// The field woken names the thread to interrupt, if that is not the running thread. For
	// example, the field is "update" in "applier@update:applier/applier.go:196". There, the
	// thread "applier" runs and wakes the thread "update", which is then interrupted.
	woken string
	// site is the source position at which a thread is to be interrupted, such as
	// "wlm/permits.go:94". That line has a lock or atomic operation.
	site string
	// nth is the number after "#", as in "first@wlm/permits.go:94#2". That example interrupts
	// the thread the second time that the thread reaches line 94 in one step. Without "#", nth
	// is 1.
	nth int
}

var entrySyntax = regexp.MustCompile(`^([A-Za-z_]\w*(?:>[a-z]\d+)?(?:\.[a-z]+)?(?:\.[2-9])?)` +
	`(?:[×*]([1-9]\d*))?` +
	`(@(?:([A-Za-z_]\w*):)?([^:@#]+:\d+)(?:#([1-9]\d{0,5}))?)?$`)

func parseEntry(word string) (e entry, ok bool) {
	m := entrySyntax.FindStringSubmatch(word)
	if m == nil {
		return entry{}, false
	}
	// Atoi fails only if the word has no "#N". nth is then 0, and becomes 1 below.
	nth, _ := strconv.Atoi(m[6])
	return entry{thread: m[1], count: m[2], suffix: m[3], woken: m[4], site: m[5], nth: max(1, nth)}, true
}

// ParseSchedule parses the text of a schedule, such as [Schedule.String] returns. It fails
// if an entry is malformed or there are more than [maxSteps] steps.
func ParseSchedule(text string) (Schedule, error) {
	var s Schedule
	for i, word := range strings.Fields(text) {
		e, ok := parseEntry(word)
		if !ok {
			return nil, fmt.Errorf(
				"schedule: entry %d is %q: want THREAD or THREAD×STEPS, optionally followed by @FILE:LINE", i+1, word)
		}
		steps, err := strconv.Atoi(cmp.Or(e.count, "1"))
		if err != nil || steps > maxSteps-len(s) {
			return nil, fmt.Errorf("schedule: with entry %d, %q, it has more than %d steps", i+1, word, maxSteps)
		}
		for range steps {
			s = append(s, e.thread)
		}
		s[len(s)-1] += e.suffix
	}
	return s, nil
}

// String formats the schedule. It joins consecutive steps of one thread into one entry,
// such as "first×3".
func (s Schedule) String() string {
	var entries []string
	steps := 0
	for i, step := range s {
		steps++
		thread, _, interrupted := strings.Cut(step, "@")
		if !interrupted && i+1 < len(s) && (s[i+1] == thread || strings.HasPrefix(s[i+1], thread+"@")) {
			continue
		}
		if steps > 1 {
			step = thread + "×" + strconv.Itoa(steps) + step[len(thread):]
		}
		entries = append(entries, step)
		steps = 0
	}
	return strings.Join(entries, " ")
}
