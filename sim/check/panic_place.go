package check

import (
	"fmt"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"

	"github.com/wlmsim/wlmsim/internal/goruntime/stackframe"
)

// panickedIn returns the place of a panic, as ", in dir/file.go:line", or "" if it finds none.
// stack is the stack trace taken in the deferred function that recovered.
//
// The place is the innermost line of the user's own code. If the stack has no such line, it is the innermost line
// in a library that the user has chosen, or else the innermost line outside the standard library. If the user's
// line has called wlmsim or a library, and the panic was raised there, the mistake can be on either side. The line
// that raised the panic then follows in parentheses.
func panickedIn(stack string) string {
	frames := slices.DeleteFunc(framesBelowPanic(stack), func(f runtime.Frame) bool { return stackframe.OriginOf(f) == stackframe.Standard })
	if len(frames) == 0 {
		return ""
	}
	place := slices.IndexFunc(frames, func(f runtime.Frame) bool { return stackframe.OriginOf(f) == stackframe.User })
	if place < 0 {
		// Fall back to the innermost line in a library that the user has chosen. The user's own plugin can count as
		// a library too; see [stackframe.Library].
		place = slices.IndexFunc(frames, func(f runtime.Frame) bool { return stackframe.OriginOf(f).IsUsers() })
	}
	if place > 0 {
		return fmt.Sprintf(", in %s (raised at %s)", stackframe.LineOf(frames[place]), stackframe.LineOf(frames[0]))
	}
	return ", in " + stackframe.LineOf(frames[0])
}

// stackFrame matches the two lines of a call in a stack trace: the function with its arguments, and
// the file with its line. It does not match the final "created by", which has no arguments.
var stackFrame = regexp.MustCompile(`(?m)^(\S+)\(.*\)\n\t(.+):(\d+)(?: .*)?$`)

// framesBelowPanic returns the calls that led to the first panic in a stack trace, innermost first. A trace has
// several panics if a deferred function panics again, as that of sync.OnceFunc does. The first panic is then the
// last one in the text.
func framesBelowPanic(stack string) (frames []runtime.Frame) {
	at := strings.LastIndex(stack, "\npanic(")
	if at < 0 {
		return nil
	}
	for _, match := range stackFrame.FindAllStringSubmatch(stack[at:], -1) {
		line, _ := strconv.Atoi(match[3]) // The pattern allows only digits.
		frames = append(frames, runtime.Frame{Function: match[1], File: match[2], Line: line})
	}
	return frames
}
