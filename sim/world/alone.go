package world

import (
	"errors"
	"fmt"
	"time"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/sim/node"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// Alone is node m1 without raft, gossip or a network, for actors that are goroutines of the
// caller. Of the cluster's methods, it supports those that send requests or read metrics.
type Alone struct {
	*Cluster
	result *result.Result
}

// StartAlone starts a node with the settings, users, groups, rules and indices of a file.
// Messages take no time, and neither do searches without a service time of their own. It must be
// called in a bubble, and be followed by [Alone.Close].
func StartAlone(f *scenario.File, o Options) (*Alone, error) {
	if len(f.Steps)+len(f.Load)+len(f.Expect)+len(f.Breaks)+len(f.Remotes)+len(f.Cluster.Delays)+f.Cluster.Coordinators > 0 || f.Explore != nil {
		return nil, errors.New("a single node with Go actors has no steps, load, explore, expect, breaks, remotes, delays or coordinators: remove them from the scenario")
	}
	o.HTTP = true // as in Drive, the caller chooses the names of users, so they are not marked
	w, err := prepare(f, o, standaloneMode())
	if err != nil {
		return nil, err
	}
	removeServiceTimes(&w.file.Cluster)
	w.script.SetExplored()
	w.log, w.peaks = node.NewLog(cluster.Empty()), &peaks{}
	w.startPlayer()
	if err := w.mode.network.build(w); err != nil {
		return nil, errors.Join(fmt.Errorf("start the node: %w", err), w.tearDown())
	}
	r := &result.Result{File: o.Path, Seed: w.runSeed, Profile: w.file.Profile}
	r.Warn(w.mode.engine.Ignored(f, o.Profile)...)
	return &Alone{&Cluster{w}, r}, w.Start()
}

// AwaitRequests waits until all requests have a response.
func (a *Alone) AwaitRequests() { a.w.Clients.Wait() }

// Judge checks the invariants. It must be called at most once.
func (a *Alone) Judge() *result.Result {
	began := time.Now()
	unsettled := a.w.settle()
	took := time.Since(began)
	a.w.probeLimiters()
	a.w.judge(a.result, a.w.facts(took, unsettled))
	return a.result
}

// Close stops the node and cancels its requests.
func (a *Alone) Close() error { return a.w.tearDown() }
