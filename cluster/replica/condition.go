package replica

import (
	"slices"
	"sync"

	"github.com/hashicorp/raft"

	"github.com/wlmsim/wlmsim/cluster"
)

// proposals admits commands in order of arrival, either concurrently or alone. It is no sync.RWMutex, because
// virtual time stands still while a goroutine waits for a mutex.
type proposals struct {
	turn     chan struct{} // turn has a capacity of 1, and is full while a command runs alone or waits to.
	inFlight sync.WaitGroup
}

func (p *proposals) admit() (done func()) {
	p.turn <- struct{}{}
	p.inFlight.Add(1)
	<-p.turn
	return p.inFlight.Done
}

func (p *proposals) admitAlone() (done func()) {
	p.turn <- struct{}{}
	p.inFlight.Wait()
	return func() { <-p.turn }
}

// commitIf commits a command if condition accepts the state to which the command will be applied. DESIGN.md lists
// the three ways in which that state could otherwise change after the check.
func (r *Replica) commitIf(c cluster.Command, data []byte, condition func(*cluster.State) error) (*cluster.State, error) {
	done := r.proposals.admitAlone()
	defer done()
	r.disk.checked.Store(&checkedCommand{data: data, term: r.raft.CurrentTerm()})
	defer r.disk.checked.Store(nil)

	// A rejection needs the barrier too, because a deposed leader must not respond from its stale state.
	if r.hasQueuedCommand(r.raft.LastIndex()) || condition(r.State()) != nil {
		if err := r.raft.Barrier(0).Error(); err != nil {
			return nil, err
		}
		if err := condition(r.State()); err != nil {
			return nil, err
		}
	}
	if err := r.dryRun(c); err != nil {
		return nil, err
	}
	return r.apply(data)
}

// checkedCommand is an encoded command, with the term in which its condition is checked.
type checkedCommand struct {
	data []byte
	term uint64
}

// outdatedIn reports whether entries has the command with another term. It compares addresses, because another
// leader may send an equal command.
func (c *checkedCommand) outdatedIn(entries []*raft.Log) bool {
	return slices.ContainsFunc(entries, func(entry *raft.Log) bool {
		return len(entry.Data) > 0 && &entry.Data[0] == &c.data[0] && entry.Term != c.term
	})
}
