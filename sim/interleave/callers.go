package interleave

import (
	"fmt"
	"maps"
	"runtime"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/internal/goruntime/stackframe"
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
// requests in flight. That stack has none of the user's code, so a report names the cleanup instead of a line.
func (s *site) awaitsResponsesInCleanup() bool {
	i := slices.IndexFunc(s.frames, func(f runtime.Frame) bool { return f.Function == ownPackage+".(*tb).cleanUp" })
	awaits := func(f runtime.Frame) bool { return strings.HasSuffix(f.Function, ".AwaitRequests") }
	return i > 0 && slices.ContainsFunc(s.frames[:i], awaits) && !slices.ContainsFunc(s.frames[:i], isUserCode)
}

// caller says where a log message or a failed assertion comes from.
type caller struct {
	// line is the innermost source line, in the user's code or in wlmsim, whose function has not called t.Helper.
	// Two failed assertions count as the same failure if they have the same line.
	line string
	// shownLine is the source line that a report shows. It equals line, unless line is in package simtest. It is
	// then the line of the user's code that called into simtest, or "" if the stack has no such line.
	shownLine string
}

// isSimtest reports whether the message comes from package simtest with none of the user's code on the stack, as
// when it checks a node's invariants.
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

	// If this is a deferred call that runs because of a panic or FailNow, the stack still has the function that
	// panicked or failed. That function is not the caller, so drop its frames and all outer ones.
	unwinds := func(f runtime.Frame) bool { return f.Function == "runtime.gopanic" || f.Function == "runtime.Goexit" }
	if i := slices.IndexFunc(all, unwinds); i >= 0 {
		all = all[:i]
	}
	if users, found := e.frameOutsideHelpers(all, isUserCode); found {
		return caller{line: line, shownLine: stackframe.LineOf(users)}
	}
	return caller{line: line}
}

// frameOutsideHelpers returns the innermost eligible frame whose function has not called t.Helper. If every
// eligible function has called it, the result is the outermost eligible frame.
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

// withFaultAsCall corrects the stack of a panic such as a nil dereference, so that it names the right line.
// Package runtime treats each entry of a stack as a return address, and looks up the instruction before that
// address. But the entry that follows sigpanic is the address of the faulting instruction itself, and the previous
// instruction can belong to another line. Adding 1 to that entry compensates.
func withFaultAsCall(pcs stack) stack {
	for i, pc := range pcs[:len(pcs)-1] {
		// FuncForPC may return a function that was inlined. Looking up its entry address gives the function into
		// which it was inlined.
		if f := runtime.FuncForPC(pc); f != nil && runtime.FuncForPC(f.Entry()).Name() == "runtime.sigpanic" {
			pcs[i+1]++
		}
	}
	return pcs
}

func isUserCode(f runtime.Frame) bool { return stackframe.OriginOf(f).IsUsers() }

// isWlmsimCode reports whether a frame is in wlmsim's own code. This package does not count, because it calls the
// test body, and so is on the body's stack in every test.
func isWlmsimCode(f runtime.Frame) bool {
	return stackframe.OriginOf(f) == stackframe.Wlmsim && stackframe.PackageOf(f.Function) != ownPackage
}
