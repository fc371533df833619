package check

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// maxNamedWrites bounds the writes that the message of history_linearizable names.
const maxNamedWrites = 5

// writesAround returns the writes to a group whose effect culprit could have seen, in the order of their
// requests. The culprit is the first operation that cannot be linearized, such as a read that returns a deleted
// group.
//
// The result has the writes that overlap it, and the earlier ones that no successful write has certainly
// replaced. A write with an unknown outcome overlaps everything after it. One that failed counts too, since the
// bug can be that it took effect.
func writesAround(name string, all []Operation, culprit *Operation) (writes []*groupOperation) {
	replacedBefore := time.Duration(-1)
	for i := range all {
		o := &all[i]
		if o == culprit || o.Command == nil || nameOf(o.Command) != name || o.Call > culprit.Return {
			continue
		}
		writes = append(writes, &groupOperation{Operation: o, outcome: outcomeOf(o), returned: o.Group})
		if o.Err == nil && o.Return < culprit.Call {
			replacedBefore = max(replacedBefore, o.Call)
		}
	}
	slices.SortStableFunc(writes, func(a, b *groupOperation) int { return cmp.Compare(a.Call, b.Call) })
	return slices.DeleteFunc(writes, func(s *groupOperation) bool {
		return s.outcome != outcomeUnknown && s.Return < replacedBefore
	})
}

// describeWrites returns the lines that follow the culprit in a message. Of too many writes, it leaves out those
// with an unknown outcome first, then the failed ones, and then the latest, so that the write which the culprit had
// to see stays.
func describeWrites(writes []*groupOperation, timeText func(time.Duration) string) string {
	if len(writes) == 0 {
		return "\nno write to the group precedes or overlaps it"
	}
	omitted := max(0, len(writes)-maxNamedWrites)
	for range omitted {
		i := slices.IndexFunc(writes, func(s *groupOperation) bool { return s.outcome == outcomeUnknown })
		if i < 0 {
			i = slices.IndexFunc(writes, func(s *groupOperation) bool { return s.Err != nil })
		}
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
