package campaign

import (
	"github.com/wlmsim/wlmsim/sim/internal/report/replaycmd"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// Task is a unit of work in a campaign: either the runs of one file under one profile with several seeds, or one
// exploration.
type Task struct {
	Path string
	File *scenario.File // the scenario read from Path, with Set applied
	Set  []string       // --set assignments
	// Compared has the assignments of Set that distinguish this task from others of the same file. It
	// is copied to the task's results.
	Compared []string
	Profile  string
	Out      string // parent of the runs' output directories; "" writes none

	Seeds Seeds // the seeds to run; the zero value means an exploration

	// Flags has extra command-line flags for an exploration. Processors is the worker's GOMAXPROCS; 0 means 1.
	Flags      []string
	Processors int
}

// Seeds is a sequence of Count seeds: From, From+Every, From+2*Every and so on.
type Seeds struct{ From, Count, Every uint64 }

// At returns the seed with index i, counted from 0.
func (s Seeds) At(i uint64) uint64 { return s.From + i*s.Every }

func (t *Task) explores() bool { return t.Seeds.Count == 0 }

// Results is how many results the task has.
func (t *Task) Results() int { return int(max(1, t.Seeds.Count)) }

// Command returns the arguments of the wlmsim command that produces the task's result with index i, counted from 0.
func (t *Task) Command(i uint64) []string { return t.command(i).Args() }

func (t *Task) command(i uint64) replaycmd.Command {
	c := replaycmd.Command{Path: t.Path, Profile: t.Profile, Set: t.Set}
	if t.explores() {
		c.Flags = t.Flags
	} else {
		c.Seed = new(t.Seeds.At(i))
	}
	return c
}

// blank returns a result without checks for the task's run with index i, or for its exploration. It stands in for
// the result that a crashed or killed worker did not deliver.
func (t *Task) blank(i uint64) *result.Result {
	r := &result.Result{
		About:   t.File.About,
		File:    t.Path,
		Profile: t.Profile,
		Seed:    t.File.Filled().Seed,
		Repeat:  t.command(i).String(),
	}
	if t.explores() {
		r.Exploration = &result.Exploration{Outcomes: []result.Outcome{}}
	} else {
		r.Seed = t.Seeds.At(i)
		_, r.Drawn = t.File.ForSeed(r.Seed)
	}
	return r
}
