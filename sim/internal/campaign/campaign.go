package campaign

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/report/progresstext"
	"github.com/wlmsim/wlmsim/sim/internal/report/triage"
	"github.com/wlmsim/wlmsim/sim/internal/world/deadlock"
	"github.com/wlmsim/wlmsim/sim/result"
)

// Config says how to run a campaign.
type Config struct {
	// Start returns an unstarted wlmsim command with the given arguments. The command must do the work
	// in its own process, and write each finished result as a line of JSON. Start is required, and is
	// called from several goroutines.
	Start func(args ...string) *exec.Cmd
	Jobs  int           // maximum number of concurrent workers; 0 means GOMAXPROCS
	Limit time.Duration // wall-clock timeout per run or exploration; 0 means [DefaultLimit]
	// ExtendLimit restarts a run's Limit whenever its simulated clock advances, until its steps and loads have
	// ended. A long run then finishes, and a run that hangs still times out.
	ExtendLimit bool
	// Twice does each run twice and compares the histories. In the deterministic build
	// a difference is a failure, elsewhere a note.
	Twice       bool
	StopAtFirst bool // end the campaign at the first failure
	// NoRepeats leaves out the repeats that show whether a failed run fails again.
	NoRepeats bool
	// Done is called with each result as it arrives, and Tick once per second. Both are called from
	// the goroutine that called Run, and may be nil.
	Done func(*result.Result)
	Tick func()
	// Progress is called from the same goroutine, with a description of what a slow run is waiting for.
	Progress func(string)
	// TimeLeft is called before Progress if there is an estimate of the real time that the run still needs.
	TimeLeft func(time.Duration)
}

// Names of the checks that a campaign adds.
const (
	ProcessCheck = triage.ProcessCheck // the worker finished the run or exploration in time, without crashing
	TwiceCheck   = "twice"             // two runs with the same seed had the same history
)

// DefaultLimit is far longer than a typical scenario takes, and short enough for a person to
// wait for.
const DefaultLimit = 5 * time.Minute

// maxBatch is the maximum number of runs per worker process. Runs share a process because starting a process takes
// as long as a short run.
const maxBatch = 100

func (c Config) withDefaults() Config {
	c.Jobs = cmp.Or(c.Jobs, runtime.GOMAXPROCS(0))
	c.Limit = cmp.Or(c.Limit, DefaultLimit)
	if c.Done == nil {
		c.Done = func(*result.Result) {}
	}
	if c.Tick == nil {
		c.Tick = func() {}
	}
	return c
}

func (c Config) check() error {
	if c.Start == nil || c.Jobs < 1 || c.Limit < 0 {
		return fmt.Errorf("campaign: Start is required, and Jobs (%d) and Limit (%v) must be positive", c.Jobs, c.Limit)
	}
	return nil
}

// batch is the work of one worker process: one exploration, or the runs of consecutive seeds of one task.
type batch struct {
	*Task
	first, count uint64 // the index of the batch's first seed among the task's seeds, and the number of seeds
	place        int    // the index of the batch's first result among all results of the campaign
	retried      bool   // An earlier worker ended before it delivered the batch's first result.
	followsRuns  bool   // The worker has done other runs before the batch's first run.
}

// rest returns the batch without its first result.
func (b batch) rest() batch {
	return batch{Task: b.Task, first: b.first + 1, count: b.count - 1, place: b.place + 1, followsRuns: true}
}

// progressed wraps a progress update of the batch's first run for [campaign.collect]. If the run is being retried,
// the update's text says so.
func (b batch) progressed(update progresstext.Update) finished {
	if b.retried {
		update.Text = "being retried, " + update.Text
	}
	return finished{place: b.place, progress: &update}
}

// args returns the arguments of the wlmsim command that does the batch.
func (b batch) args() []string {
	args := b.Command(b.first)
	if b.count == 1 {
		return args
	}
	seeds := fmt.Sprintf("%d..%d", b.Seeds.At(b.first), b.Seeds.At(b.first+b.count-1))
	seedFlag := slices.Index(args, "--seed")
	return slices.Replace(args, seedFlag, seedFlag+2, "--seeds", seeds, "--shard", fmt.Sprintf("0/%d", b.Seeds.Every))
}

// batches splits the tasks into batches, and counts the results that they will have. A task is split into several
// batches per job, so that all jobs end at about the same time.
func (c *Config) batches(tasks []Task) (all []batch, results int) {
	for i := range tasks {
		t := &tasks[i]
		count := max(1, t.Seeds.Count)
		for first := uint64(0); first < count; {
			size := c.batchSize(first, count-first)
			all = append(all, batch{Task: t, first: first, count: size, place: results + int(first)})
			first += size
		}
		results += int(count)
	}
	return all, results
}

// batchSize returns how many seeds the next worker gets. begun is the number of the task's seeds that earlier
// batches cover, and left is the number that remain. Batches shrink towards the end of a task, so that no job is
// left alone with a long one.
func (c *Config) batchSize(begun, left uint64) uint64 {
	jobs := uint64(c.Jobs)
	size := min(maxBatch, (left-1)/(2*jobs)+1)
	switch {
	case c.Twice:
		return 1
	case c.StopAtFirst:
		// Keep the first batches small, so that all jobs work on the earliest seeds. The results after the first
		// failure are dropped.
		return min(size, begun/(2*jobs)+1)
	}
	return size
}

// campaign is one call of [Run].
type campaign struct {
	Config
	finished chan finished
	last     atomic.Int64 // index of the last result that is still wanted; StopAtFirst lowers it
	repeated sync.Map     // the tasks for which a failed run has been repeated; unused in the deterministic build
	invalid  sync.Map     // tasks with a [RefusedError], whose other seeds are skipped

	mu       sync.Mutex // guards earliest, and changes of last
	earliest triage.Earliest
}

// finished is a job's message to [campaign.collect] about one run or exploration. It holds the result, an error, or
// a progress update. place is the index of that result among all results of the campaign.
type finished struct {
	place  int
	result *result.Result
	err    error

	progress *progresstext.Update // if set, the run has not finished, and has neither result nor err
}

// Run does the tasks and returns their results in order. It returns an error if config is invalid or ctx has ended,
// and a [RefusedError] for each task that the command has rejected as invalid. Even with an error, it returns the
// results that have been finished.
func Run(ctx context.Context, config Config, tasks []Task) ([]*result.Result, error) {
	c := &campaign{Config: config.withDefaults(), finished: make(chan finished), earliest: triage.Earliest{}}
	if err := c.check(); err != nil {
		return nil, err
	}
	batches, total := c.batches(tasks)
	c.last.Store(int64(total))
	var next atomic.Int64
	var jobs sync.WaitGroup
	for range min(c.Jobs, len(batches)) {
		jobs.Go(func() {
			for i := next.Add(1); i <= int64(len(batches)); i = next.Add(1) {
				c.do(ctx, batches[i-1])
			}
		})
	}
	go func() { jobs.Wait(); close(c.finished) }()
	results, err := c.collect(total)
	return results, errors.Join(err, context.Cause(ctx))
}

// collect receives the jobs' messages until all jobs have ended, and returns the results in order. With
// StopAtFirst, it drops the results after the first failure, because it depends on timing which of those were
// finished.
func (c *campaign) collect(total int) ([]*result.Result, error) {
	ticks := time.Tick(time.Second)
	all := make([]*result.Result, total)
	var refused error
	// failing has the result index (place) of each running exploration that has found a failure. Only one task's
	// progress can be shown at a time, so while there are such explorations, only their progress is passed on.
	failing := map[int]bool{}

	for more := true; more; {
		var f finished
		select {
		case f, more = <-c.finished:
			refused = errors.Join(refused, f.err)
			if f.progress == nil {
				delete(failing, f.place)
			} else if f.progress.Failure != nil {
				failing[f.place] = true
			}
			if f.progress != nil && (len(failing) == 0 || failing[f.place]) {
				f.progress.Deliver(c.Progress, c.TimeLeft)
			}

			if f.result == nil {
				continue
			}
			all[f.place] = f.result
			c.Done(f.result)
		case <-ticks:
			c.Tick()
		}
	}

	all = all[:min(int64(total), c.last.Load()+1)]
	return slices.DeleteFunc(all, func(r *result.Result) bool { return r == nil }), refused
}

// isWanted reports whether the first result of a batch is still needed. It is not if the batch is empty, its task
// is invalid, or an earlier failure has ended the campaign.
func (c *campaign) isWanted(b batch) bool {
	_, invalid := c.invalid.Load(b.Task)
	return b.count > 0 && !invalid && int64(b.place) <= c.last.Load()
}

// over reports whether no further run of a batch may start.
func (c *campaign) over(ctx context.Context, b batch) bool { return !c.isWanted(b) || ctx.Err() != nil }

// do runs a batch in a worker process. If the worker crashes or hangs, [campaign.again] decides whether to retry
// the first run without a result in a process of its own. A new worker does the remaining runs.
func (c *campaign) do(ctx context.Context, b batch) {
	for !c.over(ctx, b) {
		if c.Twice && !b.explores() {
			r, err := c.twice(ctx, b)
			c.finish(b, r, err)
			return
		}

		// End the worker before repeating a failed run. Otherwise this job would have two busy workers while it
		// reads the output of only one, and an interrupt would lose what the other had found.
		var toRepeat *result.Result
		b.followsRuns = false
		end := c.process(ctx, b, b.Out, "", func(r *result.Result) bool {
			if ctx.Err() == nil && c.needsRepeat(b, r) {
				toRepeat = r
				return false
			}
			isReusable := !leftGoroutines(r)
			c.finish(b, r, nil)
			b = b.rest()
			// Keep reading even if ctx has ended, because an interrupted worker still reports its last run.
			return c.isWanted(b) && isReusable
		})

		switch {
		case toRepeat != nil:
			c.finish(b, toRepeat, c.repeat(ctx, b, toRepeat))
			b = b.rest()
		case end.partial != nil || (!end.dismissed && !c.over(ctx, b)):
			r, err := c.again(ctx, b, b.Out, end)
			c.finish(b, r, err)
			b = b.rest()
		}
	}
}

// leftGoroutines reports whether a run has deadlocked or leaked goroutines. Its worker is then not reused: the
// goroutines stay in the process, and the dump of each later deadlock would include them.
func leftGoroutines(r *result.Result) bool {
	return slices.ContainsFunc(r.Checks, func(c result.Check) bool { return c.Name == deadlock.CheckName })
}

// finish passes the result or error of a batch's first run to [campaign.collect]. If the result is a failure that
// ends the campaign, finish lowers c.last before it returns, so that the calling job accepts no later result.
func (c *campaign) finish(b batch, r *result.Result, err error) {
	if c.StopAtFirst && r != nil && r.Verdict == check.Failed {
		c.mu.Lock()
		c.last.Store(min(c.last.Load(), int64(b.place)))
		c.mu.Unlock()
	}
	if r != nil {
		r.Compared = b.Compared // The worker cannot set this, because it knows nothing of the other tasks.
	}
	c.finished <- finished{place: b.place, result: r, err: err}
}
