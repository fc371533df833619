package gotest

import (
	"fmt"
	"go/token"
	"os"
	"path"
	"regexp"
	"runtime/debug"
	"strings"
	"testing"
)

// ScheduleVariable is the environment variable with the schedule to replay.
const ScheduleVariable = "WLMSIM_SCHEDULE"

// FocusVariable is the environment variable in which make check-patch lists the files that a patch has changed, so
// that package interleave can concentrate on them. Spaces separate the files, and each has only its last
// directory, as in "wlm/owner.go".
const FocusVariable = "WLMSIM_FOCUS"

// FocusOn returns the value of [FocusVariable] for changed files. It lists only Go code, without tests.
func FocusOn(files []string) string {
	var names []string
	for _, file := range files {
		if strings.HasSuffix(file, ".go") && !strings.HasSuffix(file, "_test.go") {
			names = append(names, path.Base(path.Dir(file))+"/"+path.Base(file))
		}
	}
	return strings.Join(names, " ")
}

// Focus returns the files in [FocusVariable].
func Focus() []string { return strings.Fields(os.Getenv(FocusVariable)) }

// Pattern returns the -run pattern for one test, quoted for a shell. A framework such as Ginkgo gives its tests names
// that go test does not know. A pattern with such a name would run nothing and pass, so the pattern for it matches
// every test.
func Pattern(test string) string {
	parts := strings.Split(test, "/")
	if !token.IsIdentifier(parts[0]) || !testName.MatchString("."+parts[0]) {
		return "."
	}
	for i, part := range parts {
		parts[i] = "^" + regexp.QuoteMeta(part) + "$"
	}
	return "'" + strings.ReplaceAll(strings.Join(parts, "/"), "'", `'\''`) + "'"
}

// Package returns the import path of the package under test, or "." if it has none.
func Package() string {
	if path := importPath(); path != "" && path != filesPackage {
		return path
	}
	return "."
}

// importPath returns the path under which the package under test was compiled, or "" outside a test.
func importPath() string {
	info, ok := debug.ReadBuildInfo()
	if !ok || !testing.Testing() {
		return ""
	}
	return strings.TrimSuffix(info.Path, ".test") // The test of a main package has no such suffix.
}

// BuildFlags returns the flags -race and -tags, if this binary was built with them. They select the source files of
// a build.
func BuildFlags() (flags []string) {
	if Setting("-race") != "" {
		flags = append(flags, "-race")
	}
	if tags := Setting("-tags"); tags != "" {
		flags = append(flags, "-tags", tags)
	}
	return flags
}

// Warning marks an argument of a test's Logf as a warning, so that package interleave can tell
// it from the rest of the log.
type Warning struct {
	Text    string // the whole line of the log
	Message string // the same without the label "warning", which interleave adds itself
}

// String returns the text.
func (w Warning) String() string { return w.Text }

// Warn logs a warning. Without -v, go test hides the log of a passing test, so Warn then also writes to
// standard error. That output is visible if go test is run without package arguments.
func Warn(t testing.TB, warning string) {
	t.Helper()
	t.Log("warning: " + warning)
	if !testing.Verbose() {
		fmt.Fprintf(os.Stderr, "%s: warning: %s\n", t.Name(), warning)
	}
}

// LimiterUse marks an argument of a test's Logf as saying whether a schedule has called a node's limiter. A single
// schedule may well not call it, so package interleave waits until all schedules have run before it warns of an
// unused limiter.
type LimiterUse struct {
	Called        bool
	FailOnWarning bool
}

// UnusedLimiter is the message of the warning about a limiter that was never called.
const UnusedLimiter = "the plugin's limiter was never called: it needs WLM enabled, a search in a group with a node_limit, " +
	"and a user or role if the group sets by; under 3.10, a cluster's first limit applies late"

// String returns the line for the log of one schedule.
func (u LimiterUse) String() string {
	if u.Called {
		return "the plugin's limiter was called"
	}
	return "warning: " + UnusedLimiter
}

// Finding marks an argument of a test's Logf as something that a schedule has found. Package interleave
// shows the first finding of each kind, even if no other schedule has it.
type Finding struct{ Kind, Text string }

// String returns the text.
func (f Finding) String() string { return f.Text }

// Caveat marks an argument of a test's Logf as a note on what a pass does not prove, such as an invariant that was
// not checked. Package interleave leaves it out of the report of a failure.
type Caveat string

// DenialTracer is implemented by the t that interleave.Test passes to its body. Package simtest uses it to judge
// and show the denials of a plugin's limiter. Its methods are not steps of the schedule.
type DenialTracer interface {
	// ClockRanEarly reports whether the clock has advanced in this schedule while a goroutine could run.
	ClockRanEarly() bool
	// DeniedNeedlessly records that the search with this ID was denied a free permit.
	DeniedNeedlessly(id string)
}

// SearchNamer is implemented by the t that interleave.Test passes to its body. Package simtest uses it so that a
// failure report can say which search a goroutine serves.
type SearchNamer interface {
	// NameSearch records that the goroutine which the caller has started last serves the search with this ID.
	// It is not a step of the schedule.
	NameSearch(id string)
}
