package world

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"time"

	"github.com/wlmsim/wlmsim/coordinator/documents"
	"github.com/wlmsim/wlmsim/sim/bubble"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/exact"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/node"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

// Options say how to run a file. The zero value runs it as written.
type Options struct {
	// Seed replaces the file's seed unless it is nil.
	Seed *uint64
	// Profile replaces the file's profile unless it is empty.
	Profile string
	// Path of the file, and the assignments that were made to it, for the repeat
	// command.
	Path string
	Set  []string

	// HTTP gives every node an HTTP server on the simulated network.
	HTTP bool

	// Keep is the number of events that the history keeps. Its hash covers all events.
	Keep int
	// Bare records no events, which is faster. Of the invariants, only settles is
	// checked.
	Bare bool

	// Limit is how much simulated time the body of Drive may take. The default is a
	// day, which an idle cluster of three nodes simulates in half a minute.
	Limit time.Duration

	Log *slog.Logger // of the nodes, or nil
}

// Run runs a valid file in its own bubble. It returns an error if the run was not
// possible; failed checks are in the result.
//
// Several runs can be in progress at the same time, except in a deterministic build.
// They share the global source of math/rand, which raft and memberlist use.
func Run(f *scenario.File, o Options) (*result.Result, error) { return runWith(f, o, nil) }

// runWith runs a file, with the body of [Drive] unless it is nil.
func runWith(f *scenario.File, o Options, body func(*Cluster)) (*result.Result, error) {
	start := time.Now()
	w, err := prepare(f, o, body)
	if err != nil {
		return nil, err
	}
	if w.file.Cluster.Storage == "bolt" {
		if w.dir, err = os.MkdirTemp("", "wlmsim-run-"); err != nil {
			return nil, err
		}
		defer os.RemoveAll(w.dir)
	}
	exact.Begin(w.seed.named("jitter").seed(), exact.Options{})
	defer exact.End()
	r := &result.Result{
		About: f.About, File: o.Path, Seed: uint64(w.runSeed), Profile: w.file.Profile,
		Repeat: repeat(&o, o.Path, w.file.Profile, w.runSeed),
	}
	var failed error
	if err := bubble.Run(func() { failed = w.execute(r) }); err != nil {
		return nil, errors.Join(failed, err)
	}
	if failed != nil {
		return nil, failed
	}
	r.WallSeconds = time.Since(start).Seconds()
	return r, nil
}

// prepare does everything that needs no bubble, and finds the errors of the file.
func prepare(f *scenario.File, o Options, body func(*Cluster)) (*world, error) {
	profile := o.Profile
	if profile == "" {
		profile = f.Filled().Profile
	}
	file := f.For(profile).Filled()
	seed := file.Seed
	if o.Seed != nil {
		seed = *o.Seed
	}
	switches, err := Switches(file)
	if err != nil {
		return nil, err
	}
	w := newWorld(file, switches, seed, o)
	if w.body = body; body != nil {
		w.documents = documents.NewStore(documents.Capacity)
	}
	if w.programs, err = compile(file); err != nil {
		return nil, err
	}
	w.record.checks = check.NewSet(w.switches)
	if o.Bare {
		w.record.checks = check.NewSet(w.switches, scenario.Settles)
	} else {
		w.record.log, w.record.open, w.record.posted = history.NewLog(o.Keep), map[requestKey]history.Event{}, map[node.Message]time.Duration{}
	}
	w.delayed = w.anyStep(func(a *scenario.Action) bool { return a.Delay != nil && a.Delay.Step.About() != "" })
	w.delayCluster()
	w.starves = w.anyStep(func(a *scenario.Action) bool { return a.Delay != nil && a.Delay.Step == scenario.GossipReceived })
	if body != nil || mentions(file, "peak") {
		w.peaks = &peaks{}
	}
	return w, nil
}

// newWorld returns a world without nodes.
func newWorld(f *scenario.File, s wlm.Switches, seed uint64, o Options) *world {
	w := &world{file: f, options: o, runSeed: seed, seed: streamOf(seed), switches: s, incarnations: map[string]int{}, roles: map[string][]string{}}
	w.marks = newMarks(f)
	for name, roles := range f.Users {
		w.roles[w.marked(name)] = w.markedAll(roles)
	}
	w.ids = newNames(w.seed.named("names"))
	w.record.checks = check.NewSet(s)
	w.clientLinks = links{seed: w.seed.named("clients"), latency: *f.Cluster.Network.Latency}
	w.extended.Store(f)
	return w
}

// Switches returns the profile's switches with the changes of the file.
func Switches(f *scenario.File) (wlm.Switches, error) {
	s, err := wlm.Profile(f.Profile)
	if err != nil {
		return s, err
	}
	for _, name := range sortedKeys(f.Switches) {
		if s, err = s.With(name, f.Switches[name]); err != nil {
			return s, err
		}
	}
	return s, nil
}

// startClock creates what has to be created inside the bubble.
func (w *world) startClock() {
	w.record.start = time.Now()
	w.healed = make(chan struct{})
	w.ctx, w.giveUp = context.WithCancel(context.Background())
}

// execute is the part of a run that happens in the bubble.
func (w *world) execute(r *result.Result) (err error) {
	w.startClock()
	defer func() { err = errors.Join(err, w.tearDown()) }()
	if err := w.build(); err != nil {
		return fmt.Errorf("build the cluster: %w", err)
	}
	w.zero = time.Now()
	for i := range w.file.Load {
		w.loads = append(w.loads, w.newLoad(&w.file.Load[i]))
	}
	if err := w.drive(w.startBody()); err != nil {
		return err
	}
	took, unsettled := w.finish()
	w.judge(r, w.facts(took, unsettled))
	r.SimulatedSeconds = w.now().Seconds()
	return nil
}
