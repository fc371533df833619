package interleave

import (
	"cmp"
	"fmt"
	"os"
	"testing"
	"testing/synctest"

	"github.com/wlmsim/wlmsim/sim/internal/gotest"
)

// Options bound an exploration. The zero value suits most tests.
type Options struct {
	// Schedules is the maximum number of schedules. 0: 10,000.
	Schedules int
	// Packages are the import paths of the code to explore; "path/..." includes the packages below
	// path. A call into any other package is at most one step until it blocks.
	// nil: everything but the standard library and, of a simtest.Node, what surrounds its throttle,
	// applier and coordinator.
	Packages []string
	// EarlyTimers lets the clock move although goroutines can run, so that a deadline, an
	// AfterFunc or a timer that a goroutine waits for can expire at any step. A sleep then no longer
	// orders goroutines.
	EarlyTimers bool
}

const defaultSchedules = 10_000

const noOverlay = `interleave needs its hooks in the Go runtime: run go test -overlay "$(wlmsim overlay)"
If you did, see whether wlmsim overlay warns about this Go version, and whether it is the same version of wlmsim as this package.`

// Test runs body under many schedules, and ends the test at the first one that fails. It also fails
// if there is nothing to explore.
//
// The body's t belongs to one schedule: so do its log, context, cleanup functions, temporary
// directories and environment variables. Any goroutine may call its Fatal and FailNow. A pass logs
// what every schedule has logged. A Skip skips the test in the first schedule, and fails it later.
func Test(t testing.TB, o Options, body func(t testing.TB)) {
	t.Helper()
	if hooks == nil {
		t.Fatal(noOverlay)
	}
	if o.Schedules < 0 {
		t.Fatalf("Options.Schedules is %d: want a positive number, or 0 for %d", o.Schedules, defaultSchedules)
	}
	o.Schedules = cmp.Or(o.Schedules, defaultSchedules)
	replay, err := parseSchedule(os.Getenv(gotest.ScheduleVariable))
	if err != nil {
		t.Fatalf("%s: %v", gotest.ScheduleVariable, err)
	}
	// If a body that uses the wrong t created this channel, closing it would end the process.
	t.Context().Done()

	explore := func(patient bool) (*overview, result) {
		e := &explorer{Options: o, test: t, body: body, sites: newSites(o.Packages), helpers: map[uintptr]string{}, failedBefore: t.Failed(), patient: patient}
		return &e.overview, e.watchdog.watch(func() result { return e.explore(replay) })
	}
	seen, r := explore(false)
	if f := r.failure; f != nil && f.hurried && f.kind != dataRace { // long work can look like busy waiting
		if seenAgain, again := explore(true); again.failure == nil || again.failure.kind != livelock {
			seen, r = seenAgain, again
		}
	}
	for _, warning := range r.warnings {
		warn(t, warning)
	}
	switch {
	case r.failure == nil:
		for _, warning := range checkSources(o.Packages) {
			warn(t, warning)
		}
		seen.report(t)
		t.Log(r.coverage())
	case r.failure.kind == skipped && r.schedules == 1:
		t.Skip(r.failure.text)
	default:
		t.Fatal(r.report(t.Name()))
	}
}

// warn also writes to standard error, which go test shows of a passing test if it names no package.
func warn(t testing.TB, warning string) {
	t.Helper()
	t.Log("warning: " + warning)
	if !testing.Verbose() {
		fmt.Fprintf(os.Stderr, "%s: warning: %s\n", t.Name(), warning)
	}
}

// Setup calls f and waits until all other goroutines are blocked, without exploring either: they
// follow the default schedule, which saves the schedules for the race that the test is about.
// Outside the body of a [Test], it only calls f.
func Setup(f func()) {
	if !tell(func(x *execution) { x.setups++ }) {
		f()
		return
	}
	defer tell(func(x *execution) { x.setups-- })
	f()
	synctest.Wait()
}
