package interleave

import (
	"fmt"
	"maps"
	"runtime"
	"slices"

	"github.com/wlmsim/wlmsim/sim/internal/origin"
)

// callers returns the stack frames that led to the function containing the site, innermost first.
func (s *site) callers() []runtime.Frame {
	return s.frames[slices.Index(s.frames, s.caller)+1:]
}

// listFrames formats some outer frames of the site's stack as lines such as "called by queue.Pop at
// queue/pop.go:7", where "called by" is the label. Each line begins with a line break.
//
// It leaves out the standard library and this package. Once the stack has reached a function of the
// user, it also leaves out wlmsim, because some twenty functions of a node lead to a plugin.
func (s *site) listFrames(label string, outer []runtime.Frame) (text string) {
	reachedUser := slices.ContainsFunc(s.frames[:len(s.frames)-len(outer)], isUserCode)
	for _, f := range outer {
		reachedUser = reachedUser || isUserCode(f)
		if isUserCode(f) || (!reachedUser && isWlmsimCode(f)) {
			text += fmt.Sprintf("\n    %s %s at %s", label, shortName(f.Function), origin.LineOf(f))
		}
	}
	return text
}

// isInNodeCleanup reports whether the site is in the cleanup function of a simtest.Node, which awaits the requests
// and checks the invariants, and not in a plugin that this has called. The user has written no line of such a stack.
func (s *site) isInNodeCleanup() bool {
	i := slices.IndexFunc(s.frames, func(f runtime.Frame) bool { return f.Function == ownPackage+".(*tb).cleanUp" })
	return i > 0 && origin.PackageOf(s.frames[i-1].Function) == simtestPackage && !slices.ContainsFunc(s.frames[:i], isUserCode)
}

// caller says where a log message or a failed assertion comes from.
type caller struct {
	// line tells one failure from another. It is the innermost line, of the user or of wlmsim, whose function has
	// not called t.Helper.
	line string
	// usersLine is the line that a report shows, which is chosen in the same way among the user's lines. It is ""
	// if no function of the user has made the call.
	usersLine string
}

// isWlmsim reports whether wlmsim has made the call on its own, as when a simtest.Node checks its invariants.
func (c caller) isWlmsim() bool { return c.usersLine == "" && c.line != "" }

func (e *explorer) callerOf(pcs stack) caller {
	all := slices.Collect(frames(pcs[:]))
	line := e.lineOutsideHelpers(all, func(f runtime.Frame) bool { return isUserCode(f) || isWlmsimCode(f) })

	// A deferred call runs on top of the function that has panicked or called FailNow, which is not its caller.
	unwinds := func(f runtime.Frame) bool { return f.Function == "runtime.gopanic" || f.Function == "runtime.Goexit" }
	if i := slices.IndexFunc(all, unwinds); i >= 0 && slices.ContainsFunc(all[:i], isWlmsimCode) {
		all = all[:i]
	}
	return caller{line: line, usersLine: e.lineOutsideHelpers(all, isUserCode)}
}

// lineOutsideHelpers returns the line of the innermost eligible frame whose function has not called t.Helper. If
// all have, it returns that of the outermost.
func (e *explorer) lineOutsideHelpers(all []runtime.Frame, eligible func(runtime.Frame) bool) (line string) {
	helpers := slices.Collect(maps.Values(e.helpers))
	for _, f := range all {
		if eligible(f) {
			line = origin.LineOf(f)
			if !slices.Contains(helpers, f.Function) {
				break
			}
		}
	}
	return line
}

// panicLine returns the line to show for a panic at the site. That is the site's own line, unless it is in
// a closure of the standard library that the compiler has named after its caller; see [origin.Of].
func (s *site) panicLine() string {
	if i := slices.IndexFunc(s.frames, isUserCode); i >= 0 && origin.Of(s.caller) == origin.Standard {
		return origin.LineOf(s.frames[i])
	}
	return s.line
}

// withFaultAsCall corrects the stack of a panic such as a nil dereference. Package runtime takes each
// entry for a return address, and looks up the instruction before it. But the entry below sigpanic is the
// faulting instruction itself, and the one before that can belong to another line.
func withFaultAsCall(pcs stack) stack {
	for i, pc := range pcs[:len(pcs)-1] {
		// The function at pc may be inlined. The one at its entry is the function that contains it.
		if f := runtime.FuncForPC(pc); f != nil && runtime.FuncForPC(f.Entry()).Name() == "runtime.sigpanic" {
			pcs[i+1]++
		}
	}
	return pcs
}

func isUserCode(f runtime.Frame) bool { return origin.Of(f).IsUsers() }

// isWlmsimCode reports whether a frame is wlmsim's, and not in this package, which calls every body.
func isWlmsimCode(f runtime.Frame) bool {
	return origin.Of(f) == origin.Wlmsim && origin.PackageOf(f.Function) != ownPackage
}
