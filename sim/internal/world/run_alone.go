package world

import (
	"errors"
	"fmt"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/node"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// Alone is a single node, m1, that runs without raft, gossip or a network. It serves tests whose
// own goroutines act as the clients. Of the methods of [Cluster], it supports those that send
// requests or read metrics.
type Alone struct {
	*Cluster
	result *result.Result
}

// StartAlone starts a node with the settings, users, groups, rules and indices of a scenario file.
// Messages take no time, and neither does a search unless it sets its own duration. StartAlone
// fails if the file has "steps", "load", "explore", "expect", "breaks", "remotes", "cluster.delays" or
// "cluster.coordinators". It starts one node even if the file asks for more.
//
// It must be called inside a bubble, which is a group of goroutines with a simulated clock; see
// package bubble. The caller must call [Alone.Close] afterwards.
func StartAlone(f *scenario.File, o Options) (*Alone, error) {
	scripted := len(f.Steps)+len(f.Load)+len(f.Expect)+len(f.Breaks) > 0 || f.Explore != nil
	needsCluster := len(f.Remotes)+len(f.Cluster.Delays)+f.Cluster.Coordinators > 0
	if scripted || needsCluster {
		return nil, errors.New("a single node with Go actors has no steps, load, explore, expect, breaks, remotes, delays or coordinators: remove them from the scenario")
	}
	// Normally a marker is prefixed to users' names, so that they can be found in network traffic.
	// The caller needs the names unchanged, and setting HTTP turns the marker off.
	o.HTTP = true
	w, err := prepare(f, o, standaloneMode())
	if err != nil {
		return nil, err
	}
	removeServiceTimes(&w.file.Cluster)
	w.script.SetExplored()
	w.log = node.NewLog(cluster.Empty())
	w.peaks = &peaks{}
	w.startPlayer()
	if err := w.mode.network.build(w); err != nil {
		return nil, errors.Join(fmt.Errorf("start the node: %w", err), w.tearDown())
	}
	r := &result.Result{File: o.Path, Seed: w.runSeed, Profile: w.file.Profile}
	r.Warn(w.mode.engine.Ignored(f, o.Profile)...)
	return &Alone{&Cluster{w}, r}, w.player.Start()
}

// AwaitRequests waits until every request of [Cluster.Begin] and [Cluster.BeginSearch] has its response. It does
// not wait for calls that a test makes on the node directly.
func (a *Alone) AwaitRequests() { a.w.player.Clients.Wait() }

// Judge waits until the node is idle, and returns a result with the verdict of each invariant. It
// must be called at most once.
func (a *Alone) Judge() *result.Result {
	began := time.Now()
	unsettled := a.w.settle()
	took := time.Since(began)
	a.w.probeLimiters()
	a.w.judge(a.result, a.w.readFacts(took, unsettled))
	return a.result
}

// StepChecks returns the checks that have failed or were inconclusive so far, without those of the invariants.
func (a *Alone) StepChecks() []check.Result { return a.w.reporter.StepChecks() }

// DeniedNeedlessly returns the searches to which the plugin's limiter has denied a free permit. It must be called
// after [Alone.Judge].
func (a *Alone) DeniedNeedlessly() []string {
	_, searches := a.w.local.checks.Limiter()
	return searches
}

// Close stops the node and cancels its requests.
func (a *Alone) Close() error { return a.w.tearDown() }
