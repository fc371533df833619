//go:build unix

package surroundings_test

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
)

// verdict is how a test of testdata/races must end.
type verdict struct {
	test, outcome, reason string
	needsHooks            bool
}

var verdicts = []verdict{
	{"TestCorrectRun", "PASS", "", false},
	{"TestBuggyRun", "FAIL", "permits_bounded failed", false},
	{"TestCorrectExplore", "PASS", "", false},
	{"TestCorrectExploreOfACluster", "PASS", "", false},
	{"TestBuggyExplore", "FAIL", "failed: never first == 429 and second == 429", false},
	{"TestCorrectNode", "PASS", "no failure found", true},
	{"TestBuggyNode", "FAIL", "permits_bounded failed", true},
	{"TestCorrectInterleave", "PASS", "no failure found", true},
	{"TestBuggyInterleave", "FAIL", "both were admitted", true},
}

// assertIn checks each run of the test in the output of a test binary.
func (v verdict) assertIn(t *testing.T, out string) {
	t.Helper()
	own := outputByTest(out)[v.test]
	runs := strings.Count(own, "=== RUN   "+v.test+"\n")
	require.Positive(t, runs, "%s has not run:\n%s", v.test, out)
	assert.Equal(t, runs, strings.Count(own, "--- "+v.outcome+": "+v.test+" "), own)
	assert.GreaterOrEqual(t, strings.Count(own, v.reason), runs, "want %q in:\n%s", v.reason, own)
}

// allSurroundings begins with those that run without WLMSIM_SOAK.
func allSurroundings() []surroundings {
	const ms = time.Millisecond
	all := []surroundings{
		{name: "alone"},
		{name: "spinning goroutine", env: []string{"BUSY=spinning"}},
		{
			name: "all but a busy goroutine", slowTest: true, env: []string{"GOGC=10"},
			flags: []string{"-test.cpu=1,8", "-test.shuffle=on"}, stoppedFor: 300 * ms, runsFor: 300 * ms,
		},
		{name: "allocating goroutine", env: []string{"BUSY=allocating"}},
		{name: "slow test", slowTest: true},
		{name: "GOGC", env: []string{"GOGC=10"}},
		{name: "cpu", flags: []string{"-test.cpu=1,8"}},
		{name: "shuffled twice", flags: []string{"-test.count=2", "-test.shuffle=on"}},
		{name: "often stopped", stoppedFor: 300 * ms, runsFor: 50 * ms},
		{name: "stopped for longer than a hang", stoppedFor: 11 * time.Second, runsFor: 300 * ms, stoppedOnce: true},
		{
			name: "all", slowTest: true, env: []string{"GOGC=10", "BUSY=allocating"},
			flags: []string{"-test.cpu=1,8", "-test.count=2", "-test.shuffle=on"}, stoppedFor: 300 * ms, runsFor: time.Second,
		},
	}
	return all[:testenv.Iterations(3, len(all))]
}

func TestUsersModule(t *testing.T) {
	if testing.Short() {
		t.Skip("builds test binaries")
	}
	builds := []build{deterministic, normal, withoutHooks}
	for _, b := range builds[:testenv.Iterations(2, len(builds))] {
		t.Run(string(b), func(t *testing.T) {
			t.Parallel()
			binary := compile(t, b)
			t.Run("verdicts", func(t *testing.T) { testVerdicts(t, b, binary) })
			t.Run("cases", func(t *testing.T) { testCases(t, b, binary) })
		})
	}
}

var traceHash = regexp.MustCompile(`trace hash: \w+`)

func testVerdicts(t *testing.T, b build, binary string) {
	pattern := "Correct|Buggy"
	if b == withoutHooks {
		pattern = "(Correct|Buggy)(Run|Explore)"
	}
	hashes := map[string]bool{}
	for _, s := range allSurroundings() {
		t.Run(s.name, func(t *testing.T) {
			out := s.run(t, binary, pattern)
			for _, v := range verdicts {
				if b != withoutHooks || !v.needsHooks {
					v.assertIn(t, out)
				}
			}

			for _, hash := range traceHash.FindAllString(out, -1) {
				hashes[hash] = true
			}
			if b == deterministic {
				require.Len(t, hashes, 1, "the seed is not exact")
			}
		})
	}
}

// testCases runs the tests that need surroundings of their own.
func testCases(t *testing.T, b build, binary string) {
	const mayBeRunning = "a holder may still be running outside the simulation"
	timeout := surroundings{flags: []string{"-test.timeout=30s"}}
	// The wait takes three fifths of this. The rest must be enough for an overloaded machine.
	longTimeout := surroundings{flags: []string{"-test.timeout=90s"}}
	longStop := surroundings{stoppedFor: 35 * time.Second, runsFor: 2 * time.Second, stoppedOnce: true}
	allocating := func(how string) surroundings {
		return surroundings{env: []string{"BUSY=" + how}, flags: []string{"-test.timeout=50s"}}
	}
	rows := []struct {
		name, test, outcome, reason string
		surroundings                surroundings
		quick                       bool // It takes little CPU time.
	}{
		{"zero T", "TestExploreWithAZeroT", "PASS", "", surroundings{}, true},
		{"long wait", "TestExploreAfterALongWait", "PASS", "", longTimeout, b == deterministic},
		{"slow explorations", "TestEndlessExplorations", "FAIL", "go test was about to time out", timeout, false},
		{"running holder", "TestRunningHolder", "PASS", "", surroundings{}, false},
		{"allocating holder", "TestAllocatingHolder", "PASS", "", surroundings{}, false},
		{"stopped holder", "TestRunningHolder", "PASS", "", longStop, false},
		{"starved step", "TestSlowStep", "PASS", "", surroundings{stoppedFor: time.Second, runsFor: 50 * time.Millisecond}, false},
		{"deadlock", "TestDeadlock", "FAIL", "sleeps or waits for I/O looks the same", surroundings{}, true},
		{"deadlock and sleeps", "TestDeadlock", "FAIL", mayBeRunning, allocating("allocating between sleeps"), b == normal},
		{"deadlock and spinning", "TestDeadlock", "FAIL", mayBeRunning, surroundings{env: []string{"BUSY=spinning"}}, false},
		{"deadlock and allocating", "TestDeadlock", "FAIL", mayBeRunning, allocating("allocating"), false},
	}
	for _, row := range rows {
		lacksHooks := b == withoutHooks && row.test == "TestSlowStep"
		if lacksHooks || (!row.quick && !testenv.Soak()) {
			continue
		}
		t.Run(row.name, func(t *testing.T) {
			t.Parallel()
			out := row.surroundings.run(t, binary, "^"+row.test+"$")
			verdict{test: row.test, outcome: row.outcome, reason: row.reason}.assertIn(t, out)
		})
	}
}
