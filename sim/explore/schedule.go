package explore

import (
	"cmp"
	"fmt"
	"regexp"
	"strconv"
	"strings"
)

// MaxSteps is the maximum number of steps in any schedule.
const MaxSteps = 100_000

// Schedule lists, for each step, the name of the thread that takes it. If the step stops
// early, just before a lock or atomic operation, that operation's position follows the name,
// as in "first@wlm/permits.go:94". The package comment has the syntax.
type Schedule []string

// entry is one word of a schedule's text, split into its parts. The examples below are for
// the word "applier×6@update:applier/applier.go:196#2".
type entry struct {
	thread string // thread takes the steps: "applier".
	count  string // count is the number of steps: "6". It is empty for a single step.
	suffix string // suffix is the text from @ on, which the remaining fields split up.
	woken  string // woken names the thread to stop, if that is not the one above: "update".
	site   string // site is the lock or atomic operation to stop before: "applier/applier.go:196".
	nth    int    // nth selects the nth time that the step reaches site: 2.
}

var entrySyntax = regexp.MustCompile(`^([A-Za-z_]\w*(?:>[a-z]\d+)?(?:\.[a-z]+)?(?:\.[2-9])?)` +
	`(?:[×*]([1-9]\d*))?` +
	`(@(?:([A-Za-z_]\w*):)?([^:@#]+:\d+)(?:#([1-9]\d{0,5}))?)?$`)

func parseEntry(word string) (e entry, ok bool) {
	m := entrySyntax.FindStringSubmatch(word)
	if m == nil {
		return entry{}, false
	}
	// Atoi fails only if #N is absent, which means the first operation.
	nth, _ := strconv.Atoi(m[6])
	return entry{thread: m[1], count: m[2], suffix: m[3], woken: m[4], site: m[5], nth: max(1, nth)}, true
}

// ParseSchedule parses the text of a schedule, such as [Schedule.String] returns. It fails
// if an entry is malformed or there are more than [MaxSteps] steps.
func ParseSchedule(text string) (Schedule, error) {
	var s Schedule
	for i, word := range strings.Fields(text) {
		e, ok := parseEntry(word)
		if !ok {
			return nil, fmt.Errorf("schedule: entry %d is %q: want THREAD or THREAD×STEPS, optionally followed by @FILE:LINE", i+1, word)
		}
		steps, err := strconv.Atoi(cmp.Or(e.count, "1"))
		if err != nil || steps > MaxSteps-len(s) {
			return nil, fmt.Errorf("schedule: with entry %d, %q, it has more than %d steps", i+1, word, MaxSteps)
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
		thread, _, stops := strings.Cut(step, "@")
		if !stops && i+1 < len(s) && (s[i+1] == thread || strings.HasPrefix(s[i+1], thread+"@")) {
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
