package player

import (
	"context"
	"maps"
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

// answers stores the response to each scenario step that has an id, so that expectations such as
// "first.status == 200" can read it.
type answers struct {
	mu sync.Mutex
	of map[string]any
	// awaited has a channel for each step id whose response a goroutine is waiting for. The channel is closed when
	// the response is stored.
	awaited map[string]chan struct{}
}

// set stores the response to the step with the given id, and wakes the goroutines that wait for it. If
// the id is empty, nothing can refer to the response, so set does nothing.
func (a *answers) set(id string, answer any) {
	if id == "" {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.of[id] = answer
	if a.awaited[id] != nil {
		close(a.awaited[id])
		delete(a.awaited, id)
	}
}

// get returns the response to the step with the given id. If the response has not arrived, get instead
// returns a channel that is closed on its arrival.
func (a *answers) get(id string) (answer any, changed <-chan struct{}) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if answer, ok := a.of[id]; ok {
		return answer, nil
	}
	if a.awaited[id] == nil {
		a.awaited[id] = make(chan struct{})
	}
	return nil, a.awaited[id]
}

// Await waits for the response to the step with the given id, or until ctx ends.
func (p *Player) Await(ctx context.Context, id string) (any, error) {
	for {
		answer, changed := p.answers.get(id)
		if changed == nil {
			return answer, nil
		}
		if p.Stopped() {
			return nil, ErrStopped
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

func (a *answers) all() map[string]any {
	a.mu.Lock()
	defer a.mu.Unlock()
	return maps.Clone(a.of)
}

// to returns the responses to the steps with the given ids. It skips an id without a response.
func (a *answers) to(ids []string) map[string]any {
	a.mu.Lock()
	defer a.mu.Unlock()
	some := map[string]any{}
	for _, id := range ids {
		if answer, arrived := a.of[id]; arrived {
			some[id] = answer
		}
	}
	return some
}

// Resume copies the group and rule IDs and the stored responses from another player, so that p can
// continue where that player stopped. It must be called before [Player.Start].
func (p *Player) Resume(from *Player) {
	// Create the IDs if p is a zero Player, which the caller uses only to store the copy.
	if p.IDs == nil {
		p.IDs = &IDs{}
	}
	p.IDs.copyFrom(from.IDs) // Copy in place, since p.builder and p.pending share this pointer.
	p.answers.of = from.answers.all()
}

// Answered must be called when a step's request has got its response. It tells the observer, and releases the steps
// that wait for this step with "after".
func (p *Player) Answered(a *scenario.Action, sent time.Duration, answer any) {
	// [Player.Send] stores the responses to the requests that it sends. A "join" step is carried out
	// by the backend instead, so its response is stored here.
	if a.Join != nil {
		p.answers.set(a.ID(), answer)
	}
	p.Observer.StepAnswered(a, sent, answer)
	p.awaited.ended(a.ID())
}
