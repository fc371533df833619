package check

import (
	"fmt"
	"slices"
	"time"
)

// maxNamedWrites bounds the writes that the message of history_linearizable names.
const maxNamedWrites = 5

// writesAround returns the writes whose effect an operation could have seen, in the order of their requests.
// Those are the writes that overlap it, and the earlier ones that no successful write has certainly replaced. A
// write with an unknown outcome overlaps everything after it. One that failed has no effect to see.
func writesAround(history []groupOperation, culprit *groupOperation) (writes []*groupOperation) {
	replacedBefore := time.Duration(-1)
	for i := range history {
		if s := &history[i]; s.Command != nil && s.outcome == succeeded && s.Return < culprit.Call {
			replacedBefore = max(replacedBefore, s.Call)
		}
	}
	for i := range history {
		s := &history[i]
		if s == culprit || s.Command == nil || s.Call > culprit.Return {
			continue
		}
		if s.outcome == outcomeUnknown || s.outcome == succeeded && s.Return >= replacedBefore {
			writes = append(writes, s)
		}
	}
	return writes
}

// describeWrites returns the lines that follow the culprit in a message. Of too many writes, it leaves out those
// with an unknown outcome first, and then the latest, so that the write which the culprit had to see stays.
func describeWrites(writes []*groupOperation, timeText func(time.Duration) string) string {
	if len(writes) == 0 {
		return "\nno write to the group has succeeded or is pending by then"
	}
	omitted := max(0, len(writes)-maxNamedWrites)
	for range omitted {
		i := slices.IndexFunc(writes, func(s *groupOperation) bool { return s.outcome == outcomeUnknown })
		if i < 0 {
			i = len(writes) - 1
		}
		writes = slices.Delete(writes, i, i+1)
	}
	text := "\nthe writes that directly precede or overlap it:"
	for _, s := range writes {
		text += "\n" + s.describe(timeText)
	}
	if omitted > 0 {
		text += fmt.Sprintf("\nand %d more", omitted)
	}
	return text
}
