// Package ledger is code under test that takes many different steps, some of them at one line.
package ledger

import "sync/atomic"

type Ledger struct{ entries atomic.Int32 }

func (l *Ledger) enter() { l.entries.Add(1) }

// Book takes twelve steps, none of them in a loop.
func (l *Ledger) Book() {
	l.entries.Load()
	l.enter()
	l.enter()
	l.enter()
	l.enter()
	l.enter()
	l.enter()
	l.enter()
	l.enter()
	l.enter()
	l.enter()
	l.entries.Store(0)
}
