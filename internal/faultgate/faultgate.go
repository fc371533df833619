package faultgate

import "sync"

// A Gate makes the callers of Pass wait while it is closed. The zero value is open.
type Gate struct {
	mu sync.Mutex
	// closedBy is the number of injected faults that currently keep the gate closed.
	closedBy int
	// Callers wait on opened. It is nil while the gate is open, and Reopen closes it to let them pass.
	opened chan struct{}
	// delayed is set if a caller has had to wait since the gate was last closed.
	delayed bool
}

// Close makes callers wait. Calls can nest: the gate stays closed until Reopen has been called as
// often as Close.
func (g *Gate) Close() {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.closedBy++; g.closedBy == 1 {
		g.opened, g.delayed = make(chan struct{}), false
	}
}

// Reopen undoes one call of Close, and opens the gate if no other call remains. It reports whether
// any caller has had to wait since the gate was closed.
func (g *Gate) Reopen() (delayed bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.closedBy--; g.closedBy == 0 {
		close(g.opened)
		g.opened = nil
	}
	return g.delayed
}

// IsClosed reports whether Pass would wait.
func (g *Gate) IsClosed() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.closedBy > 0
}

// Pass waits until the gate is open or done is closed.
func (g *Gate) Pass(done <-chan struct{}) {
	g.mu.Lock()
	opened := g.opened
	g.delayed = g.delayed || opened != nil
	g.mu.Unlock()
	if opened == nil {
		return
	}
	select {
	case <-opened:
	case <-done:
	}
}
