package interleave

import (
	"fmt"
	"maps"
	"runtime"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/sim/internal/stackframe"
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
			text += fmt.Sprintf("\n    %s %s at %s", label, shortName(f.Function), stackframe.LineOf(f))
		}
	}
	return text
}

// awaitsResponsesInCleanup reports whether the site is where the cleanup function of a simtest.Node waits for the
// requests in flight. The user has written no line of such a stack.
func (s *site) awaitsResponsesInCleanup() bool {
	i := slices.IndexFunc(s.frames, func(f runtime.Frame) bool { return f.Function == ownPackage+".(*tb).cleanUp" })
	awaits := func(f runtime.Frame) bool { return strings.HasSuffix(f.Function, ".AwaitRequests") }
	return i > 0 && slices.ContainsFunc(s.frames[:i], awaits) && !slices.ContainsFunc(s.frames[:i], isUserCode)
}

// caller says where a log message or a failed assertion comes from.
type caller struct {
	// line tells one failure from another. It is the innermost line, of the user or of wlmsim, whose function has
	// not called t.Helper.
	line string
	// shownLine is the line for a report. If line is in package simtest, this is the user's line that has led there.
	// It is "" if there is none.
	shownLine string
}

// isSimtest reports whether package simtest has made the call on its own, as when it checks a node's invariants.
func (c caller) isSimtest() bool { return c.shownLine == "" && c.line != "" }

func (e *explorer) callerOf(pcs stack) caller {
	all := slices.Collect(frames(pcs[:]))
	from, found := e.frameOutsideHelpers(all, func(f runtime.Frame) bool { return isUserCode(f) || isWlmsimCode(f) })
	if !found {
		return caller{}
	}
	line := stackframe.LineOf(from)
	if isUserCode(from) || stackframe.PackageOf(from.Function) != simtestPackage {
		return caller{line: line, shownLine: line}
	}

	// A deferred call runs on top of the function that has panicked or called FailNow, which is not its caller.
	unwinds := func(f runtime.Frame) bool { return f.Function == "runtime.gopanic" || f.Function == "runtime.Goexit" }
	if i := slices.IndexFunc(all, unwinds); i >= 0 {
		all = all[:i]
	}
	if users, found := e.frameOutsideHelpers(all, isUserCode); found {
		return caller{line: line, shownLine: stackframe.LineOf(users)}
	}
	return caller{line: line}
}

// frameOutsideHelpers returns the innermost eligible frame whose function has not called t.Helper. If all have, it
// returns the outermost.
func (e *explorer) frameOutsideHelpers(all []runtime.Frame, eligible func(runtime.Frame) bool) (last runtime.Frame, found bool) {
	helpers := slices.Collect(maps.Values(e.helpers))
	for _, f := range all {
		if eligible(f) {
			last, found = f, true
			if !slices.Contains(helpers, f.Function) {
				break
			}
		}
	}
	return last, found
}

// panicLine returns the line to show for a panic at the site. That is the site's own line, unless it is in
// a closure of the standard library that the compiler has named after its caller; see [stackframe.OriginOf].
func (s *site) panicLine() string {
	if i := slices.IndexFunc(s.frames, isUserCode); i >= 0 && stackframe.OriginOf(s.caller) == stackframe.Standard {
		return stackframe.LineOf(s.frames[i])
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

func isUserCode(f runtime.Frame) bool { return stackframe.OriginOf(f).IsUsers() }

// isWlmsimCode reports whether a frame is wlmsim's, and not in this package, which calls every body.
func isWlmsimCode(f runtime.Frame) bool {
	return stackframe.OriginOf(f) == stackframe.Wlmsim && stackframe.PackageOf(f.Function) != ownPackage
}
