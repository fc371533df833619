package limitersuite

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/goruntime/gotest"
	"github.com/wlmsim/wlmsim/sim/interleave"
	"github.com/wlmsim/wlmsim/sim/node"
)

// CaseVariable is the environment variable with the one case to replay.
const CaseVariable = "WLMSIM_CASE"

// Config describes a limiter and the effort to spend on it. simtest.LimiterOptions explains the options.
type Config struct {
	Plugin      func(ctx context.Context, node string) node.Plugin
	Seed        uint64
	HoldsBack   bool
	Effort      float64
	Reset       func(ctx context.Context)
	IgnoreLeaks []string
}

// These bounds are in the steps of package interleave, except for the first.
const (
	schedulesPerCase = 60        // Most races between three goroutines have fewer distinct schedules.
	maxCaseWork      = 25_000    // No further schedule of a case starts after this many steps.
	maxScheduleSteps = 1_500_000 // A limiter with a ticker takes many steps while the suite waits for it.
	shrinkingSteps   = 1_000_000
)

// suite has the state that outlives a case.
type suite struct {
	Config
	cases      gotest.Cases // cases is the t of each exploration.
	firstState *cluster.State
	habits     habits
	// hurries is true while the limiter's fast tickers may be suspended in long pauses; see tickers.go.
	hurries bool
	// See recovery.go for these two.
	capacities map[bucketKind]int
	shortfall  *shortfall
	current    *ledger // current is the ledger of the running schedule.

	tried            map[testCase]bool
	schedules, steps int
	untimed          bool // untimed is true if the denials and waits of a schedule could not be judged.
	shortened        int  // shortened counts the pauses that took too many steps, and ended early.
	shortestSeries   int  // shortestSeries is the fewest repetitions after which a moment has ended early, or 0.
	warnings         []string
}

// Run puts a limiter through the suite. It ends the test at the first failure, and otherwise logs what it has tried.
func Run(t testing.TB, c Config) {
	t.Helper()
	replayed := testCase(os.Getenv(CaseVariable))
	if err := replayed.validate(); err != nil {
		t.Fatalf("simtest: %v", err)
	}
	s := &suite{Config: c, firstState: firstState(), capacities: map[bucketKind]int{}, tried: map[testCase]bool{}}
	s.cases = gotest.Cases{TB: t, Mark: s.mark}
	s.learnHabits()

	if replayed != "" {
		if f := s.explore(replayed, false, math.MaxInt); f != nil {
			s.fail(replayed, f)
		}
		gotest.Warn(t, "only the case in "+CaseVariable+" has run, and it passes: unset that variable to run the whole suite")
		return
	}
	s.runParts()
	for _, warning := range slices.Concat(s.warnings, s.cases.SourceWarnings()) {
		gotest.Warn(t, warning)
	}
	t.Log(s.summary())
}

// runParts tries the fixed cases of each part, and generates more until the part has used up its budget. The small
// fixed cases of all parts come first, because their failures are the easiest to read.
func (s *suite) runParts() {
	s.cases.Helper()
	spent := make([]int, len(parts))
	try := func(part int, cases ...testCase) {
		s.cases.Helper()
		before := s.steps
		for _, c := range cases {
			s.try(c)
		}
		spent[part] += s.steps - before
	}
	for i, p := range parts {
		try(i, p.fixed...)
	}
	for i, p := range parts {
		try(i, p.large...)
		random, budget := rand.New(rand.NewPCG(s.Seed, uint64(i))), float64(p.steps)*cmp.Or(s.Effort, 1)
		for float64(spent[i]) < budget {
			try(i, p.generate(random, int(10*float64(spent[i])/budget)))
		}
	}
}

// try runs a case, unless it has run already, and ends the test if it fails.
func (s *suite) try(c testCase) {
	s.cases.Helper()
	if s.tried[c] {
		s.steps++ // A part must end even if no new case is left.
		return
	}
	s.tried[c] = true
	if f := s.exploreBesideTickers(c); f != nil {
		s.fail(s.shrink(c, f))
	}
	if variant, ok := s.withSlowTimers(c); ok {
		s.try(variant)
	}
}

// explore runs a case under many schedules, for about maxWork steps. It returns nil if all of them pass.
func (s *suite) explore(c testCase, hurried bool, maxWork int) *gotest.CaseFailure {
	s.cases.Helper()
	// The waiters that one exploration notes are probed only in the next, or its schedules would not repeat.
	noted, toProbe := forgottenWaiters{}, forgottenWaiters(nil)
	play := func(t testing.TB) {
		d := s.newCase(t)
		d.hurried, d.noted, d.toProbe = hurried, noted, toProbe
		d.play(c)
	}
	s.shortfall = nil
	f := s.exploreBody(maxWork, play)
	for f == nil && s.shortfall != nil {
		s.measureCapacity(c, s.shortfall)
		s.shortfall = nil
		f = s.exploreBody(maxWork, play)
	}
	if f == nil && len(noted) > 0 {
		noted, toProbe = forgottenWaiters{}, noted
		f = s.exploreBody(maxWork, play)
	}
	return f
}

func (s *suite) exploreBody(maxWork int, body func(testing.TB)) *gotest.CaseFailure {
	s.cases.Helper()
	s.cases.MaxWork = maxWork
	interleave.Test(&s.cases, interleave.Options{Schedules: schedulesPerCase, MaxSteps: maxScheduleSteps, IgnoreLeaks: s.IgnoreLeaks}, body)
	last := s.cases.Last
	s.schedules, s.steps = s.schedules+last.Schedules, s.steps+last.Steps
	for _, warning := range last.Warnings {
		// Warnings of one kind differ only in the details that follow their first line.
		kind, _, _ := strings.Cut(warning, "\n")
		if !slices.ContainsFunc(s.warnings, func(known string) bool { return strings.HasPrefix(known, kind) }) {
			s.warnings = append(s.warnings, warning)
		}
	}
	return last.Failure
}

// newCase prepares one schedule of a case.
func (s *suite) newCase(t testing.TB) *driver {
	d := newDriver(t, s)
	s.current = &d.ledger
	if s.Reset != nil {
		interleave.Setup(func() { s.Reset(t.Context()) })
		d.scheduler.Spare() // The goroutines of a store outside the node survive a crash.
	}
	return d
}

// position is how far a schedule had come when it failed.
type position struct {
	ledger *ledger
	events int
}

//go:norace
func (s *suite) mark() any { return position{s.current, s.current.events} }

// shrink returns the smallest case that it finds to fail, beginning with a case that has just failed.
func (s *suite) shrink(c testCase, f *gotest.CaseFailure) (testCase, *gotest.CaseFailure) {
	end := s.steps + shrinkingSteps
	// If even the empty case fails now, the limiter may have kept state from the failed case, so no rerun is trusted.
	if f.Endless || f.Unexplorable || s.explore("", false, maxCaseWork) != nil {
		return c, f
	}
	for candidates := c.smaller(); len(candidates) > 0 && s.steps < end && !f.Endless; {
		if smaller := s.explore(candidates[0], false, maxCaseWork); smaller != nil {
			c, f = candidates[0], smaller
			candidates = c.smaller()
		} else {
			candidates = candidates[1:]
		}
	}
	return c, f
}

// summary says what a passing suite has tried, and what it has not.
func (s *suite) summary() string {
	var tried []string
	for _, p := range parts {
		tried = append(tried, p.tries)
	}
	gaps := "fairness, throughput, memory and limits across several nodes"
	if s.shortened > 0 {
		gaps = "the longest searches and waits (the plugin's timers fire too often), " + gaps
	}
	if gotest.Setting("-race") == "" {
		gaps = "data races (to detect them, run go test with -race), " + gaps
	}
	sizes := "Sizes: up to " + Sizes()
	if s.shortestSeries > 0 {
		sizes += fmt.Sprintf(", but in some cases only %d, because the plugin takes many steps", s.shortestSeries)
	}
	lines := []string{
		fmt.Sprintf("no failure found in %d cases and %d schedules (goroutine interleavings), with seed %d.", len(s.tried), s.schedules, s.Seed),
		"Tried: " + strings.Join(tried, ", ") + ".",
		sizes + ". If your queue or cache is larger, make it smaller for this test.",
		"Not checked: " + gaps + ".",
	}
	if s.HoldsBack {
		lines = append(lines, "Because of HoldsBack, the limiter was allowed to deny or delay a search while its bucket had room.")
	} else if s.untimed {
		lines = append(lines, "Denials and waits were not checked in the schedules in which a goroutine kept running without blocking.")
	}
	return strings.Join(lines, "\n")
}
