package limitersuite_test

import (
	"context"
	"fmt"
	"math"
	"os"
	"regexp"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/applier"
	"github.com/wlmsim/wlmsim/internal/goruntime/exact"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/simtest"
	"github.com/wlmsim/wlmsim/sim/simtest/internal/limitersuite"
	"github.com/wlmsim/wlmsim/wlm"
)

func TestMain(m *testing.M) {
	testenv.UseOneProcessor()
	m.Run()
}

// recorder is a test that records its log, and why it ended.
type recorder struct {
	testing.TB
	failure, log string
}

func (r *recorder) Log(args ...any)                   { r.log += fmt.Sprintln(args...) }
func (r *recorder) Fatalf(format string, args ...any) { r.Fatal(fmt.Sprintf(format, args...)) }

func (r *recorder) Fatal(args ...any) {
	r.failure = fmt.Sprint(args...)
	runtime.Goexit()
}

func record(t testing.TB, p plugin, o simtest.LimiterOptions) *recorder {
	r := &recorder{TB: t}
	var test sync.WaitGroup
	test.Go(func() { simtest.TestLimiter(r, p, o) })
	test.Wait()
	return r
}

func needOverlay(t testing.TB) {
	t.Helper()
	if !exact.Enabled {
		t.Skip("needs the overlay: make test")
	}
}

// runCase runs one case, as a replay command does.
func runCase(t *testing.T, text string, d design, bug string) *recorder {
	needOverlay(t)
	t.Setenv(limitersuite.CaseVariable, text)
	p, o := d(bug)
	return record(t, p, o)
}

// runSuite runs the whole suite, with a fifth of the usual effort except in a soak.
func runSuite(t *testing.T, d design, bug string) *recorder {
	needOverlay(t)
	if testing.Short() {
		t.Skip("slow")
	}
	t.Setenv(simtest.SeedVariable, fmt.Sprint(testenv.Seed(t)))
	p, o := d(bug)
	o.Effort = float64(testenv.Iterations(1, 5)) / 5
	return record(t, p, o)
}

// bugs has at least one bug for each rule, and a case that shows it. The same design without the bug is its twin.
var bugs = []struct {
	rule         int
	design       design
	bug, showsIn string
	detail       string
}{
	{1, queueing, "checks and then acts", "race search+search", `holds 2 under a limit of 1(?s:.*)preempted before .*\(in Acquire\)`},
	{1, besideATicker(sweeping), "uses a removed count", "search end race search+slow_timer", "holds 2 under a limit of 1"},
	{1, resizing, "resizes without a lock", "limit:3 search limit:1 race search+stale", "was lowered from 3 to 1(?s:.*)in this order of steps"},
	{2, queueing, "keeps a cancelled permit", "limit:2 search abort", "had room"},
	{2, polling, "keeps the permit of a waiter", "limit:1", "waited for over 1s although group g had room"},
	{2, queueing, "keeps a cancelled permit", "search abort", "so a permit is lost"},
	{2, adapting, "never grows", "limit:5", "grants only 1 of 5 permits"},
	{3, queueing, "denies the second search", "limit:2", "search 2 was denied although group g had room(?s:.*)HoldsBack"},
	{3, resizing, "ignores a raised limit", "search end limit:2", "was raised from 1 to 2"},
	{4, queueing, "never wakes", "search search end", "search 2 was denied although group g had room"},
	{4, adapting, "never wakes", "search search end", "search 2 was not woken"},
	{4, besideATicker(adapting), "checks and then waits", "search race end+search", "search 2 was not woken"},
	{5, queueing, "keeps a place", "search search search+cancel*9 cancel wait:3s", "although the queue was empty"},
	{5, queueing, "keeps a place", "search search+timeout*10 timeout", "still happened after a long pause"},
	{6, queueing, "ignores the context", "search search cancel", "after its context ended\n"},
	{7, storing, "never expires", "search crash", "grants only 0 of 1 permits(?s:.*)the node crashes"},
	{8, queueing, "needs a user", "search:nobody", `panic: .*index out of range(?s:.*)search 1 \(anonymous\) calls Acquire for group g with limit 1\n\n`},
	{8, queueing, "fails at a deletion", "search delete", `listener "mine" returned an error: the group is in use`},
	{8, flushing, "flushes to nobody", "search search race", "goroutine leak(?s:.*)in this order of steps"},
	{8, queueing, "stays locked", "search search", `has not returned(?s:.*)blocked in Mutex.Lock at \S*limiters_test.go`},
	{8, queueing, "leaves a goroutine", "search", "goroutine leak: the plugin's context has ended(?s:.*)IgnoreLeaks"},
}

func TestEachRuleFailsABugAndPassesItsTwin(t *testing.T) {
	covered := map[int]bool{}
	for _, row := range bugs {
		covered[row.rule] = true
		t.Run(row.bug, func(t *testing.T) {
			if strings.Contains(row.showsIn, "slow_timer") && testing.Short() {
				t.Skip("slow")
			}
			failure := runCase(t, row.showsIn, row.design, row.bug).failure
			assert.Regexp(t, fmt.Sprintf("^broken rule %d: ", row.rule), failure)
			assert.Regexp(t, row.detail, failure)

			twin := runCase(t, row.showsIn, row.design, "")
			assert.Empty(t, twin.failure)
			assert.Contains(t, twin.log, "warning: only the case in WLMSIM_CASE has run")
		})
	}
	assert.Len(t, covered, len(limitersuite.Contract()))
}

// These pairs need care because a second limit, a store or a busy goroutine could pass for the bug, or hide it.
func TestBugIsToldFromItsTwinInDifficultCompany(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	for _, row := range []struct {
		name         string
		design       design
		bug, showsIn string
		want         string
	}{
		{"second limit and a ticker", besideATicker(capped(queueing)), "keeps a cancelled permit", "limit:5 search other abort", "rule 2: (?s:.*)only 3 of 4"},
		{"second limit and a store", capped(storing), "never expires", "limit:2 search crash", "rule 7: (?s:.*)only 1 of 2"},
		{"spinner", besideASpinner(queueing), "keeps a cancelled permit", "search abort", "rule 2: "},
		{"long wait and a ticker", besideATicker(rationing), "never wakes", "search search search end", "rule 4: (?s:.*)still waits"},
	} {
		t.Run(row.name, func(t *testing.T) {
			assert.Regexp(t, row.want, runCase(t, row.showsIn, row.design, row.bug).failure)
			assert.Empty(t, runCase(t, row.showsIn, row.design, "").failure)
		})
	}
}

func TestUnusualButSoundLimiterPasses(t *testing.T) {
	named := func(ctx context.Context, _ time.Duration) bool {
		_, known := wlm.PrincipalFrom(ctx)
		return known
	}
	promising := func(_ context.Context, sinceLastGrant time.Duration) bool { return sinceLastGrant < time.Second }
	always := func(context.Context, time.Duration) bool { return true }
	for _, row := range []struct {
		name   string
		design design
		steps  string
	}{
		{"wait for a token", pacing, "search end search"},
		{"queue for named users", choosy(named), "search:nobody search cancel"},
		{"queue behind young searches", choosy(promising), "search search cancel"},
		{"queue that closes after a timeout", closing, "search search timeout"},
		{"long timeouts beside a ticker", besideATicker(choosy(always)), "search search+timeout*300"},
		{"leases that a timer renews", renewing, "search crash"},
	} {
		t.Run(row.name, func(t *testing.T) {
			if strings.Contains(row.name, "ticker") && testing.Short() {
				t.Skip("slow")
			}
			assert.Empty(t, runCase(t, row.steps, row.design, "").failure)
		})
	}
}

var replayCommand = regexp.MustCompile(`\nreplay: WLMSIM_CASE='(.+)' WLMSIM_SCHEDULE='(.+)' go test .* -run '\^Test.*$`)

func TestSuiteFindsEachBugAndReplaysIt(t *testing.T) {
	for _, row := range bugs {
		t.Run(row.bug, func(t *testing.T) {
			failure := runSuite(t, row.design, row.bug).failure
			command := replayCommand.FindStringSubmatch(failure)
			require.NotNil(t, command, failure)
			assert.Less(t, strings.Count(failure, "\n"), 60, failure)

			t.Setenv(simtest.ScheduleVariable, command[2])
			again := runCase(t, command[1], row.design, row.bug).failure
			beforeTable := func(report string) string { return strings.Split(report, "it failed in this order")[0] }
			assert.Equal(t, beforeTable(failure), beforeTable(again))
		})
	}
}

// A racing case meets this bug first.
func TestSequentialBugIsReportedWithoutARace(t *testing.T) {
	failure := runSuite(t, resizing, "ignores a raised limit").failure
	assert.Regexp(t, `^broken rule 3: .*\n.*\nThe limit of group g was raised from 1 to 2: search 1 has read the old limit`, failure)
	assert.Contains(t, failure, "WLMSIM_CASE='search limit:2'")
	assert.NotContains(t, failure, "order of steps")
	assert.NotContains(t, failure, "HoldsBack")
}

func TestHoldsBackIsSuggestedForALimitThatIsAdoptedSlowly(t *testing.T) {
	withoutOption := func(bug string) (plugin, simtest.LimiterOptions) {
		p, _ := adapting(bug)
		return p, simtest.LimiterOptions{}
	}
	assert.Regexp(t, `raised from 1 to 3.*\n.*HoldsBack`, runCase(t, "search limit:3 search wait:3s", withoutOption, "").failure)
	assert.Empty(t, runCase(t, "search limit:3 search wait:3s", adapting, "").failure)
}

func TestPassNamesTheSizesThatHideABug(t *testing.T) {
	r := runSuite(t, longQueue(1000), "keeps a place")
	require.Empty(t, r.failure)
	assert.Contains(t, r.log, "\nSizes: up to "+limitersuite.Sizes()+". If your queue or cache is larger, make it smaller")
	assert.Regexp(t, "^broken rule 5: ", runSuite(t, longQueue(300), "keeps a place").failure)
}

func TestPassSaysThatAPollingLimiterGotShorterSeries(t *testing.T) {
	r := runSuite(t, polling, "")
	require.Empty(t, r.failure)
	assert.Regexp(t, `in a row, but in some cases only \d+,`, r.log)
}

func TestSuitePassesSoundLimiters(t *testing.T) {
	for _, row := range []struct {
		name   string
		design design
	}{
		{"queue", queueing},
		{"adaptive queue", adapting},
		{"rate limiter", pacing},
		{"leases", storing},
		{"janitor beside a ticker", besideATicker(sweeping)},
		{"limiter that counts ticks", countingTicks},
	} {
		t.Run(row.name, func(t *testing.T) {
			r := runSuite(t, row.design, "")
			require.Empty(t, r.failure)
			assert.Regexp(t, `^no failure found in \d+ cases and \d+ schedules`, r.log)
			assert.LessOrEqual(t, strings.Count(r.log, "\n"), 5, r.log)
			if row.name != "janitor beside a ticker" { // Only some of its cases get every tick.
				assert.Equal(t, strings.Contains(row.name, "ticks"), strings.Contains(r.log, "the longest searches"), r.log)
			}
		})
	}
}

// The order in which a plugin's goroutines end must not take the schedules of a case, nor the ticks its budget.
func TestGoroutinesOfAPluginCostFewCases(t *testing.T) {
	cases := func(d design) (n int) {
		r := runSuite(t, d, "")
		_, err := fmt.Sscanf(r.log, "no failure found in %d cases", &n)
		require.NoError(t, err, r.failure)
		return n
	}
	assert.Greater(t, cases(besideATicker(flushing)), cases(queueing)/5)
}

// This limiter takes other steps each time, because it keeps state outside the plugin's function.
func TestPassKeepsTheWarningsOfInterleave(t *testing.T) {
	unrepeatable := func(string) (plugin, simtest.LimiterOptions) {
		created := 0
		return func(context.Context, string) simtest.Plugin {
			q := newQueue("")
			created++
			var calls atomic.Int64
			extraSteps := created % 3
			return simtest.Plugin{Limiter: limiterFunc(func(ctx context.Context, b wlm.Bucket, limit int) (func(), bool) {
				for range extraSteps {
					calls.Add(1)
				}
				return q.Acquire(ctx, b, limit)
			})}
		}, simtest.LimiterOptions{}
	}
	r := runSuite(t, unrepeatable, "")
	require.Empty(t, r.failure)
	assert.Equal(t, 1, strings.Count(r.log, "warning: only random schedules are tried"), r.log)
}

func TestHangIsAFailureWithItsEvents(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes ten seconds")
	}
	outside := make(chan struct{})
	hanging := func(string) (plugin, simtest.LimiterOptions) {
		return func(context.Context, string) simtest.Plugin {
			return simtest.Plugin{Limiter: limiterFunc(func(context.Context, wlm.Bucket, int) (func(), bool) {
				<-outside
				return nil, false
			})}
		}, simtest.LimiterOptions{}
	}
	failure := runCase(t, "search", hanging, "").failure
	assert.Regexp(t, `(?s)^broken rule 8: .*hang: .*"The test body" is one case.*search 1 calls Acquire.*\nreplay: WLMSIM_CASE=`, failure)
}

func TestWorkerFromOutsideBreaksNoRule(t *testing.T) {
	jobs := make(chan chan struct{}, 1)
	go func() {
		select {
		case done := <-jobs:
			close(done)
		case <-t.Context().Done():
		}
	}()
	asking := func(string) (plugin, simtest.LimiterOptions) {
		return func(context.Context, string) simtest.Plugin {
			done := make(chan struct{})
			select {
			case jobs <- done:
				<-done
			default:
			}
			return simtest.Plugin{Limiter: newQueue("")}
		}, simtest.LimiterOptions{}
	}
	failure := runCase(t, "search", asking, "").failure
	assert.Regexp(t, `(?s)^cannot explore: .*LimiterOptions.Reset`, failure)
}

func TestMisuseGetsAClearError(t *testing.T) {
	sound, _ := queueing("")
	returning := func(p simtest.Plugin) plugin { return func(context.Context, string) simtest.Plugin { return p } }
	for _, row := range []struct {
		name            string
		plugin          plugin
		effort          float64
		variable, value string
		starts          bool
		want            string
	}{
		{name: "no plugin", want: "needs a function that returns the plugin"},
		{name: "negative effort", plugin: sound, effort: -1, want: "Effort is -1"},
		{name: "endless effort", plugin: sound, effort: math.Inf(1), want: "Effort is +Inf"},
		{name: "seed", plugin: sound, variable: simtest.SeedVariable, value: "x", want: `WLMSIM_SEED is "x"`},
		{name: "word", plugin: sound, variable: limitersuite.CaseVariable, value: "search serch", want: `unknown step "serch"`},
		{name: "count", plugin: sound, variable: limitersuite.CaseVariable, value: "search*x", want: `unknown step "search*x"`},
		{name: "no limiter", plugin: returning(simtest.Plugin{}), starts: true, want: "the plugin has no Limiter"},
		{name: "listener", plugin: returning(simtest.Plugin{Limiter: newQueue(""), Listeners: make([]applier.Listener, 1)}),
			starts: true, want: "listener 1 of the plugin needs a Change function"},
	} {
		t.Run(row.name, func(t *testing.T) {
			if row.starts {
				needOverlay(t)
			}
			if row.variable != "" {
				t.Setenv(row.variable, row.value)
			}
			failure := record(t, row.plugin, simtest.LimiterOptions{Effort: row.effort}).failure
			assert.Contains(t, failure, row.want)
			assert.NotContains(t, failure, "\n")
		})
	}
}

func TestMissingTestMainIsExplained(t *testing.T) {
	if exact.Enabled || strings.Contains(os.Getenv("GOFLAGS"), "-overlay") {
		t.Skip("needs a normal build: make test-plain")
	}
	p, o := queueing("")
	assert.Contains(t, record(t, p, o).failure, "func TestMain(m *testing.M) { interleave.Main(m) }")
}

func TestManualHasTheSizes(t *testing.T) {
	for _, page := range []string{"go-races.md", "reference/go-tests.md"} {
		text, err := os.ReadFile("../../../../docs/" + page)
		require.NoError(t, err)
		assert.Contains(t, string(text), limitersuite.Sizes(), page)
	}
}

func TestGuideHasTheContract(t *testing.T) {
	guide, err := os.ReadFile("../../../../docs/go-races.md")
	require.NoError(t, err)
	var list string
	for i, rule := range limitersuite.Contract() {
		list += fmt.Sprintf("%d. %s\n", i+1, rule)
	}
	assert.Contains(t, strings.ReplaceAll(string(guide), "`", ""), "\n\n"+list+"\n")
}
