package campaign_test

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"github.com/wlmsim/wlmsim/internal/goruntime/bubble"
	"github.com/wlmsim/wlmsim/internal/goruntime/exact"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/campaign"
	"github.com/wlmsim/wlmsim/sim/internal/report/progresstext"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// faultVariable names the environment variable that injects a fault into a worker. "panic 3" makes
// it panic on seed 3. "panic 3 PATH" does so only once: the worker creates PATH as a marker. "global panic" does so
// on each seed that follows another in its process.
const faultVariable = "CAMPAIGN_TEST_HARM"

const everyTime = "/"

// TestMain runs the test binary as a worker if faultVariable is set.
func TestMain(m *testing.M) {
	if fault, ok := os.LookupEnv(faultVariable); ok {
		fakeWorker(strings.Fields(fault+" "+everyTime), os.Args[1:])
		return
	}
	goleak.VerifyTestMain(m)
}

// fakeWorker stands in for the wlmsim command. The elements of fault are its kind, seed and marker path.
func fakeWorker(fault, args []string) {
	flags := flag.NewFlagSet("", flag.ExitOnError)
	seed, seeds, shard := flags.Uint64("seed", 0, ""), flags.String("seeds", "", ""), flags.String("shard", "", "")
	profile, out, journal := flags.String("profile", "", ""), flags.String("out", "", ""), flags.String("journal", "", "")
	_, _, _ = flags.String("format", "", ""), flags.Int("jobs", 1, ""), flags.Bool("exit-with-parent", false, "")
	_ = flags.Parse(args[2:])
	first, last, every := *seed, *seed, uint64(1)
	if *seeds != "" {
		fmt.Sscanf(*seeds+" "+*shard, "%d..%d 0/%d", &first, &last, &every)
	}
	for s := first; s <= last; s += every {
		r := &result.Result{File: args[1], Profile: *profile, Seed: s, Verdict: check.Passed, TraceHash: "same", Repeat: "again"}
		if *journal != "" {
			_ = os.WriteFile(*journal, []byte("first second×2"), 0o666)
		}
		if fault[1] == fmt.Sprint(s) {
			if os.Mkdir(fault[2], 0o777) == nil || fault[2] == everyTime {
				do(fault[0], r)
			}
		}
		if fault[0] == "global" && s != first {
			do(fault[1], r)
		}
		if *out != "" {
			writeHistory(*out, r, fault[0])
		}
		_ = json.NewEncoder(os.Stdout).Encode(r)
	}
}

func do(fault string, r *result.Result) {
	switch fault {
	case "fail":
		r.Verdict, r.TraceHash = check.Failed, "failed"
		r.Checks = []result.Check{{Name: "injected", Verdict: check.Failed, Message: "no"}}
	case "deadlock":
		do("fail", r)
		r.Checks[0].Name = "deadlock"
	case "drift":
		do("fail", r)
		r.TraceHash = fmt.Sprint(os.Getpid())
	case "panic":
		panic("injected")
	case "hang":
		outside := make(chan struct{})
		time.AfterFunc(time.Hour, func() {}) // Without a timer, a build without cgo would report a deadlock.
		_ = bubble.Run(func() { <-outside }) // Waiting on an outside channel stops the simulated clock.
	case "advance":
		reportSlowly(progresstext.Report{At: time.Second, PlannedEnd: 10 * time.Hour}, time.Second)
	case "stall":
		reportSlowly(progresstext.Report{At: time.Second, PlannedEnd: 10 * time.Hour}, 0)
	case "overrun":
		reportSlowly(progresstext.Report{At: time.Second, Awaiting: "a search"}, time.Second)
	case "refuse":
		fmt.Fprintln(os.Stderr, "wlmsim: no such thread")
		os.Exit(2)
	case "endless": // It runs until SIGTERM, then reports a partial result.
		terminated := make(chan os.Signal, 1)
		signal.Notify(terminated, syscall.SIGTERM)
		<-terminated
		r.Exploration = &result.Exploration{Schedules: 7}
	}
}

// writeHistory writes a history of one event. With the fault "differ", the event depends on the
// output directory, so two runs of one seed differ.
func writeHistory(out string, r *result.Result, fault string) {
	e := history.Event{Seq: 1, Kind: history.Healed}
	if fault == "differ" {
		e.Detail, e.Group = out, "a-group-id"
		r.Names = map[string]string{e.Group: "reports"}
		r.TraceHash = out
	}
	dir := campaign.Folder(out, r)
	_ = os.MkdirAll(dir, 0o777)
	f, _ := os.Create(filepath.Join(dir, campaign.HistoryFile))
	_ = history.Write(f, history.Header{Events: 1}, []history.Event{e})
	_ = f.Close()
}

func workerStarter(fault string) func(args ...string) *exec.Cmd {
	return func(args ...string) *exec.Cmd {
		c := exec.Command(os.Args[0], args...)
		c.Env = append(os.Environ(), faultVariable+"="+fault)
		return c
	}
}

// newTask returns a task that runs the seeds from 1 to seeds, or an exploration if seeds is 0.
func newTask(t *testing.T, seeds uint64) campaign.Task {
	path := filepath.Join(t.TempDir(), "f.yaml")
	require.NoError(t, os.WriteFile(path, []byte("seed: 0\n"), 0o666))
	f, err := scenario.Read(path)
	require.NoError(t, err)
	every := min(1, seeds)
	return campaign.Task{Path: path, File: f, Profile: "reviewed", Seeds: campaign.Seeds{From: every, Count: seeds, Every: every}}
}

func runCampaign(t *testing.T, fault string, c campaign.Config, tasks ...campaign.Task) []*result.Result {
	t.Helper()
	c.Start = workerStarter(fault)
	results, err := campaign.Run(t.Context(), c, tasks)
	require.NoError(t, err)
	return results
}

// nonPassingVerdicts returns the verdicts other than passed, by seed. It requires the results to
// have consecutive seeds, starting at 1.
func nonPassingVerdicts(t *testing.T, results []*result.Result) map[uint64]check.Verdict {
	t.Helper()
	all := map[uint64]check.Verdict{}
	for i, r := range results {
		require.Equal(t, uint64(i+1), r.Seed)
		if r.Verdict != check.Passed {
			all[r.Seed] = r.Verdict
		}
	}
	return all
}

// Invariant 1.
func TestResultsAreOrderedBySeed(t *testing.T) {
	doneCalls := 0
	results := runCampaign(t, "fail 20", campaign.Config{Jobs: 3, Done: func(*result.Result) { doneCalls++ }}, newTask(t, 50))
	require.Len(t, results, 50)
	require.Equal(t, map[uint64]check.Verdict{20: check.Failed}, nonPassingVerdicts(t, results))
	require.Equal(t, 50, doneCalls)
}

// Invariant 2.
func TestCrashFailsOnlyItsOwnRun(t *testing.T) {
	results := runCampaign(t, "panic 3", campaign.Config{Jobs: 1}, newTask(t, 12))
	require.Len(t, results, 12)
	require.Equal(t, map[uint64]check.Verdict{3: check.Failed}, nonPassingVerdicts(t, results))
	c := results[2].Checks[0]
	require.Equal(t, campaign.ProcessCheck, c.Name)
	require.Contains(t, c.Message, "panic in a simulated node: injected\n")
	require.Contains(t, c.Message, "campaign_test.do(")
	require.Regexp(t, `f.yaml.? --seed 3 --profile reviewed`, results[2].Repeat)
}

// Invariant 2.
func TestCrashFailsRunEvenIfRetryPasses(t *testing.T) {
	results := runCampaign(t, "panic 3 "+filepath.Join(t.TempDir(), "once"), campaign.Config{Jobs: 1}, newTask(t, 12))
	require.Equal(t, map[uint64]check.Verdict{3: check.Failed}, nonPassingVerdicts(t, results))
	require.Equal(t, "same", results[2].TraceHash, "the trace hash must come from the retry")
	require.Contains(t, results[2].Checks[0].Message, "injected")
	require.Contains(t, results[2].Checks[0].Message, "did not recur when retried in isolation")
}

// untilReady calls try with doubling timeouts, until try reports that the worker was ready in time.
func untilReady(t *testing.T, try func(timeout time.Duration) (ready bool)) {
	for timeout := 250 * time.Millisecond; !try(timeout); timeout *= 2 {
		require.Less(t, timeout, time.Minute, "the worker was never ready")
	}
}

// Invariants 2 and 3.
func TestARunThatHangsPrintsItsGoroutines(t *testing.T) {
	task := newTask(t, 2)
	var results []*result.Result
	untilReady(t, func(timeout time.Duration) bool {
		task.Out = t.TempDir()
		results = runCampaign(t, "hang 2", campaign.Config{Jobs: 1, Limit: timeout}, task)
		return results[0].Verdict == check.Passed && strings.Contains(results[1].Checks[0].Message, "campaign_test.do.func")
	})
	require.Equal(t, map[uint64]check.Verdict{2: check.Inconclusive}, nonPassingVerdicts(t, results))
	require.Regexp(t, `(?s)^timeout after \w+: the run was blocked\nblocked on:\ngoroutine [^\n]*synctest bubble.*campaign_test.do.func`, results[1].Checks[0].Message)
	stderr, err := os.ReadFile(filepath.Join(campaign.Folder(task.Out, results[1]), campaign.NoiseFile))
	require.NoError(t, err)
	require.Contains(t, string(stderr), "campaign_test.do(")
}

func TestStandardErrorOfARetryIsKeptIfTheCheckQuotesIt(t *testing.T) {
	task := newTask(t, 1)
	var r *result.Result
	untilReady(t, func(timeout time.Duration) bool {
		task.Out = t.TempDir()
		fault := "hang 1"
		hangThenPanic := func(args ...string) *exec.Cmd {
			worker := workerStarter(fault)(args...)
			fault = "panic 1"
			return worker
		}
		results, err := campaign.Run(t.Context(), campaign.Config{Start: hangThenPanic, Limit: timeout}, []campaign.Task{task})
		require.NoError(t, err)
		r = results[0]
		return r.Verdict == check.Failed
	})
	stderr, err := os.ReadFile(filepath.Join(campaign.Folder(task.Out, r), campaign.NoiseFile))
	require.NoError(t, err)
	require.Regexp(t, `(?s)\nretried in isolation:\n.*panic: injected`, string(stderr))
}

// Invariant 2.
func TestCrashedExplorationReportsCurrentSchedule(t *testing.T) {
	r := runCampaign(t, "panic 0", campaign.Config{}, newTask(t, 0))[0]
	require.Equal(t, check.Failed, r.Verdict)
	require.Equal(t, "first second×2", r.Checks[0].Schedule)
	require.Regexp(t, `f.yaml.? --profile reviewed --schedule 'first second×2'`, r.Repeat)
	require.Regexp(t, `f.yaml.? --profile reviewed$`, r.StartedAs)
}

// Invariants 3 and 5.
func TestStoppedExplorationReturnsPartialResult(t *testing.T) {
	responded := func(r *result.Result) bool { return r.Exploration != nil && r.Exploration.Schedules == 7 }
	untilReady(t, func(timeout time.Duration) bool {
		r := runCampaign(t, "endless 0", campaign.Config{Limit: timeout}, newTask(t, 0))[0]
		require.Equal(t, check.Inconclusive, r.Verdict)
		require.True(t, r.Incomplete, "the campaign must set Incomplete even if the worker does not")
		return responded(r) && strings.Contains(r.Checks[0].Message, "timeout after "+timeout.String())
	})

	untilReady(t, func(timeout time.Duration) bool {
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		began := time.Now()
		tick := func() {
			if time.Since(began) >= timeout {
				stop()
			}
		}
		results, err := campaign.Run(ctx, campaign.Config{Start: workerStarter("endless 0"), Tick: tick}, []campaign.Task{newTask(t, 0)})
		require.ErrorIs(t, err, context.Canceled)
		return len(results) == 1 && responded(results[0])
	})
}

// Invariant 4.
func TestTheFirstFailureEndsTheCampaign(t *testing.T) {
	testenv.Slow(t)
	for jobs := 1; jobs <= 3; jobs++ {
		results := runCampaign(t, "fail 20", campaign.Config{Jobs: jobs, StopAtFirst: true}, newTask(t, 500))
		require.Len(t, results, 20)
		require.Equal(t, check.Failed, results[19].Verdict)
	}
}

// Invariant 7.
func TestFailureReportsHowOftenItReproduced(t *testing.T) {
	testenv.Slow(t)
	if exact.Enabled {
		t.Skip("needs a normal build: make test-plain")
	}
	task := newTask(t, 12)
	task.Out = t.TempDir()
	reproducible := runCampaign(t, "fail 3", campaign.Config{}, task)[2]
	require.Equal(t, "no\nreproduced 10 of 10 times", reproducible.Checks[0].Message)
	stored, err := os.ReadFile(filepath.Join(campaign.Folder(task.Out, reproducible), campaign.ResultFile))
	require.NoError(t, err)
	require.Contains(t, string(stored), "reproduced 10 of 10 times")

	once := runCampaign(t, "fail 3 "+filepath.Join(t.TempDir(), "once"), campaign.Config{}, newTask(t, 12))[2]
	require.Equal(t, check.Failed, once.Verdict)
	require.Equal(t, "no\nreproduced 0 of 10 times", once.Checks[0].Message)
}

// Invariant 7.
func TestExactFailureSaysIfItNeedsTheRunsBeforeIt(t *testing.T) {
	if !exact.Enabled {
		t.Skip("needs the deterministic build")
	}
	const advice = "it depends on earlier runs in its worker, as through a global variable in the node"
	for _, row := range []struct {
		name, fault string
		seed        int
		message     string
	}{
		{"fails alone", "fail 3", 3, "^no$"},
		{"passes alone", "global fail", 2, "^no\nalone, this seed does not fail this check: " + advice},
		{"later run of the entry", "global fail", 4, "^no$"},
		{"other history alone", "drift 3", 3, "^no\nalone, this seed fails this check too, but its run differs: " + advice},
		{"panic", "global panic", 2, "did not recur when retried in isolation: " + advice},
	} {
		t.Run(row.name, func(t *testing.T) {
			r := runCampaign(t, row.fault, campaign.Config{Jobs: 1}, newTask(t, 12))[row.seed-1]
			require.Equal(t, check.Failed, r.Verdict)
			require.Regexp(t, row.message, r.Checks[0].Message)
		})
	}
}

// A worker that ran on during the repeat would exceed Jobs, and lose its findings to an interrupt.
func TestFailureIsRepeatedAfterItsWorkerHasEnded(t *testing.T) {
	var workers []*exec.Cmd
	start := func(args ...string) *exec.Cmd {
		for _, earlier := range workers {
			assert.NotNil(t, earlier.ProcessState, "%v is still running", earlier.Args)
		}
		workers = append(workers, workerStarter("fail 3")(args...))
		return workers[len(workers)-1]
	}
	results, err := campaign.Run(t.Context(), campaign.Config{Start: start, Jobs: 1}, []campaign.Task{newTask(t, 12)})
	require.NoError(t, err)
	require.Equal(t, map[uint64]check.Verdict{3: check.Failed}, nonPassingVerdicts(t, results))
	require.Len(t, results, 12)
}

// Invariant 4.
func TestOneJobReportsNothingAfterTheFirstFailure(t *testing.T) {
	var seeds []uint64
	done := func(r *result.Result) { seeds = append(seeds, r.Seed) }
	runCampaign(t, "fail 5", campaign.Config{Jobs: 1, StopAtFirst: true, NoRepeats: true, Done: done}, newTask(t, 500))
	require.Equal(t, []uint64{1, 2, 3, 4, 5}, seeds)
}

func TestSeedsShareWorkersUnlessTheyRunTwice(t *testing.T) {
	countWorkers := func(c campaign.Config, seeds uint64) int64 {
		var workers atomic.Int64
		c.Jobs, c.Start = 2, func(args ...string) *exec.Cmd {
			workers.Add(1)
			return workerStarter("none 0")(args...)
		}
		results, err := campaign.Run(t.Context(), c, []campaign.Task{newTask(t, seeds)})
		require.NoError(t, err)
		require.Len(t, results, int(seeds))
		return workers.Load()
	}
	require.Less(t, countWorkers(campaign.Config{}, 200), int64(20))
	require.Equal(t, int64(12), countWorkers(campaign.Config{Twice: true}, 6))
}

// The workers fail each seed but their first, so a seed that passes had a new worker.
func TestOnlyADeadlockEndsItsWorker(t *testing.T) {
	rows := []struct {
		fault string
		third check.Verdict
	}{
		{"deadlock", check.Passed},
		{"fail", check.Failed},
	}
	for _, row := range rows {
		results := runCampaign(t, "global "+row.fault, campaign.Config{Jobs: 1, NoRepeats: true}, newTask(t, 12))

		require.Len(t, results, 12)
		require.Equal(t, check.Failed, results[1].Verdict, row.fault)
		require.Equal(t, row.third, results[2].Verdict, row.fault)
	}
}

// Invariant 5.
func TestInterruptReturnsFinishedResults(t *testing.T) {
	ctx, stop := context.WithCancel(t.Context())
	results, err := campaign.Run(ctx, campaign.Config{Start: workerStarter("hang 2"), Jobs: 1, Done: func(*result.Result) { stop() }}, []campaign.Task{newTask(t, 8)})
	require.ErrorIs(t, err, context.Canceled)
	require.Len(t, results, 1)
}

func TestWorkerUsageErrorIsReturned(t *testing.T) {
	results, err := campaign.Run(t.Context(), campaign.Config{Start: workerStarter("refuse 0")}, []campaign.Task{newTask(t, 0), newTask(t, 1)})
	require.Len(t, results, 1)
	var refusedErr *campaign.RefusedError
	require.ErrorAs(t, err, &refusedErr)
	require.Equal(t, "no such thread", refusedErr.Why)
}

func TestWorkerThatCannotStartIsInconclusive(t *testing.T) {
	missing := func(...string) *exec.Cmd { return exec.Command("/is/not/there") }
	results, err := campaign.Run(t.Context(), campaign.Config{Start: missing}, []campaign.Task{newTask(t, 1)})
	require.NoError(t, err)
	require.Equal(t, check.Inconclusive, results[0].Verdict)
	require.Contains(t, results[0].Checks[0].Message, "/is/not/there")
	_, err = campaign.Run(t.Context(), campaign.Config{Start: missing, Jobs: -1}, nil)
	require.ErrorContains(t, err, "Jobs (-1)")
}

func TestTwiceComparesHistories(t *testing.T) {
	task := newTask(t, 1)
	task.Out = t.TempDir()
	for fault, message := range map[string]string{"none": "", "differ": "two runs with the same seed differ\nthe histories diverge at event 1"} {
		r := runCampaign(t, fault, campaign.Config{Twice: true}, task)[0]
		c := r.Checks[len(r.Checks)-1]
		require.Equal(t, campaign.TwiceCheck, c.Name)
		require.Contains(t, c.Message, message)
		require.Equal(t, message != "", strings.Contains(c.Message, "reports"), c.Message)
		require.Equal(t, exact.Enabled && message != "", c.Verdict == check.Failed)
		require.Regexp(t, `f.yaml.? --seed 1 --profile reviewed --twice$`, r.Repeat)
		require.FileExists(t, filepath.Join(campaign.Folder(task.Out, r), campaign.SecondHistoryFile))
		if c.Verdict != check.Failed {
			continue
		}

		// Each run has passed on its own, so only the campaign can have saved this verdict.
		text, err := os.ReadFile(filepath.Join(campaign.Folder(task.Out, r), campaign.ResultFile))
		require.NoError(t, err)
		var saved struct{ Results []result.Result }
		require.NoError(t, json.Unmarshal(text, &saved))
		require.Equal(t, check.Failed, saved.Results[0].Verdict)
	}
}
