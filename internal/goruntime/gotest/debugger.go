package gotest

import (
	"os"
	"regexp"
	"slices"
	"strings"
)

var (
	tracerLine = regexp.MustCompile(`(?m)^TracerPid:\s*(\d+)$`)
	// debuggerName matches the process names of debuggers. Tools such as strace trace a process too, but have no
	// breakpoints.
	debuggerName = regexp.MustCompile(`^(dlv|gdb|lldb)`)
)

// UnderDebugger reports whether a debugger controls this process. Only on Linux can it know that. On other systems
// it assumes a debugger if the binary was built without optimizations, as debuggers do, and was not started by go
// test.
func UnderDebugger() bool {
	status, _ := os.ReadFile("/proc/self/status") // Only Linux has this file. Elsewhere, status stays empty.
	tracer := tracerLine.FindSubmatch(status)
	if tracer == nil {
		flags := strings.Fields(strings.ReplaceAll(Setting("-gcflags"), "=", " "))
		return slices.Contains(flags, "-N") && testMainSource() == nil
	}
	// Read the name of the process that traces this one. Without a tracer, its ID is 0, which no process has, so
	// the name stays empty.
	name, _ := os.ReadFile("/proc/" + string(tracer[1]) + "/comm")
	return debuggerName.Match(name)
}
