package world

import (
	"context"
	"errors"
	"fmt"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/player"
	"github.com/wlmsim/wlmsim/sim/scenario/expression"
)

// A milestone is a step of a search that a test can wait for with [Cluster.AwaitStep].
type milestone struct {
	search string
	step   probe.Step // one of [milestoneSteps]
}

var milestoneSteps = []probe.Step{probe.FannedOut, probe.Queued}

// milestones records which searches have reached which milestones. The recorder's mutex guards it. It has no lock of its
// own, because package interleave could switch goroutines at that lock, and would have many more interleavings to
// explore in every test.
type milestones struct {
	reached map[milestone]bool          // false if the search has passed the point at which it could reach the step
	awaited map[milestone]chan struct{} // closed when the milestone is added to reached
	// If onlyAwaited is true, milestones that are not in awaited are ignored, since loads can send millions of searches.
	// It is false for the node of [StartAlone], which has no loads. There, adding each search to awaited beforehand
	// would take the recorder's mutex in every interleaving that a test explores.
	onlyAwaited bool
}

func newMilestones(onlyAwaited bool) *milestones {
	return &milestones{reached: map[milestone]bool{}, awaited: map[milestone]chan struct{}{}, onlyAwaited: onlyAwaited}
}

// observe records an event that shows whether a search reaches a milestone. It does nothing if m is nil.
func (m *milestones) observe(e *history.Event) {
	if m == nil {
		return
	}
	switch step := probe.Step(e.Kind); step {
	case probe.Queued:
		m.decide(milestone{e.Search, step}, true)
	case probe.FannedOut, history.RequestAnswered:
		m.decide(milestone{e.Search, probe.Queued}, false)
		m.decide(milestone{e.Search, probe.FannedOut}, step == probe.FannedOut)
	}
}

// decide records whether a milestone is reached, unless that is known already.
func (m *milestones) decide(one milestone, reached bool) {
	awaited := m.awaited[one]
	if _, known := m.reached[one]; known || awaited == nil && m.onlyAwaited {
		return
	}
	m.reached[one] = reached
	if awaited != nil {
		close(awaited)
		delete(m.awaited, one)
	}
}

// expectMilestones makes the recorder track a search, so that a test can call [Cluster.AwaitStep] for it. It
// must be called before the search is sent.
func (r *recorder) expectMilestones(search string) {
	if r.milestones != nil && r.milestones.onlyAwaited {
		for _, step := range milestoneSteps {
			r.hasReached(milestone{search, step})
		}
	}
}

// hasReached reports whether a search has reached a milestone. If that is still open, it returns a channel that is
// closed once it is decided.
func (r *recorder) hasReached(one milestone) (reached bool, open <-chan struct{}) {
	r.mu.Lock()
	defer r.mu.Unlock()
	m := r.milestones
	if reached, known := m.reached[one]; known {
		return reached, nil
	}
	if m.awaited[one] == nil {
		m.awaited[one] = make(chan struct{})
	}
	return false, m.awaited[one]
}

// AwaitStep waits until a search of [Cluster.BeginSearch] has reached [probe.FannedOut] or [probe.Queued]. It returns an
// error if the search goes on without that step, if ctx ends first, or if the run records no events.
func (c *Cluster) AwaitStep(ctx context.Context, id string, step probe.Step) error {
	if c.w.record.milestones == nil {
		return errors.New("this run does not record the steps of searches")
	}
	reached, open := c.w.record.hasReached(milestone{id, step})
	if open != nil {
		if c.w.player.Stopped() {
			return player.ErrStopped
		}
		select {
		case <-open:
			reached, _ = c.w.record.hasReached(milestone{id, step})
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	if reached {
		return nil
	}

	missed := "it reached a shard"
	if step == probe.Queued {
		if runs, _ := c.w.record.hasReached(milestone{id, probe.FannedOut}); runs {
			return errors.New("it started without a wait")
		}
		missed = "it joined a request queue"
	}
	answer, err := c.Await(ctx, id)
	if err != nil {
		return err
	}
	a, _ := answer.(expression.SearchAnswer)
	if a.Error.Reason == "" {
		return fmt.Errorf("it ended with status %d before %s", a.Status, missed)
	}
	return fmt.Errorf("it ended with status %d before %s: %s", a.Status, missed, a.Error.Reason)
}
