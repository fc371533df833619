package player

import (
	"context"
	"maps"
	"sync"
)

// answers holds the answers to the requests of steps, by the steps' ids.
type answers struct {
	mu      sync.Mutex
	of      map[string]any
	awaited map[string]chan struct{} // by id; closed at its answer
}

// set stores an answer. Without an id it does nothing.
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

// get returns the answer to a request. If there is none yet, it returns a channel that
// is closed when there is one.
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

// Await waits for the answer to a request.
func (p *Player) Await(ctx context.Context, id string) (any, error) {
	p.markHandled(id)
	for {
		answer, changed := p.answers.get(id)
		if changed == nil {
			return answer, nil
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

// Resume takes over the IDs and responses that another player has now. It is called before Start.
func (p *Player) Resume(from *Player) {
	p.IDs = from.IDs.copied()
	p.answers.of = from.answers.all()
}
