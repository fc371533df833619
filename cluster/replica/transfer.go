package replica

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// transfers keeps a leadership transfer from deadlocking raft (hashicorp/raft#696).
//
// For a target that is behind, raft queues a request to the goroutine that replicates to it, and leaves that
// request in the queue when the transfer times out. The queue has room for one. A second transfer blocks on it,
// forever if the leadership ends first, and this node then rejects all writes whenever it leads. So a target gets
// another transfer only once it has stored the log as it was after the last one. Any successful request would not
// do, since raft sends a backlog in many requests before it looks at its queue again.
type transfers struct {
	mu       sync.Mutex
	underWay bool
	// stored has the last index that each follower has confirmed, and lastTried the end of the log after the last
	// transfer to it. Their terms are those in which this replica led then: each term begins with empty queues.
	stored, lastTried map[raft.ServerID]position
}

func newTransfers() *transfers {
	return &transfers{stored: map[raft.ServerID]position{}, lastTried: map[raft.ServerID]position{}}
}

// TransferLeadership hands the leadership to the voter named to, or to the most up-to-date other voter if to
// is "". It returns when this replica has stepped down. It fails with [ErrNotLeader] during another transfer, and
// also fails if the voter does not catch up with the log of an earlier transfer within an election timeout.
func (r *Replica) TransferLeadership(ctx context.Context, to string) error {
	if to == r.cfg.Name {
		return errors.New("cannot transfer leadership to itself")
	}
	term := r.raft.CurrentTerm()
	var candidates []raft.Server
	for _, s := range r.raft.GetConfiguration().Configuration().Servers {
		name, _ := splitID(s.ID)
		isAnyOther := to == "" && name != r.cfg.Name
		if s.Suffrage == raft.Voter && (name == to || isAnyOther) {
			candidates = append(candidates, s)
		}
	}
	switch {
	case len(candidates) > 0:
		target := r.transfers.mostUpToDate(candidates, term)
		return r.await(ctx, func() error { return r.transfer(ctx, target, term) })
	case to != "":
		return fmt.Errorf("server %q is not a voter", to)
	}
	return r.await(ctx, func() error { return r.raft.LeadershipTransfer().Error() }) // Raft says why it cannot.
}

func (r *Replica) transfer(ctx context.Context, target raft.Server, term uint64) error {
	if !r.IsLeader() {
		return raft.ErrNotLeader
	}
	if !r.transfers.begin() {
		return raft.ErrLeadershipTransferInProgress
	}
	defer r.transfers.end()
	if err := r.awaitCatchUp(ctx, target.ID, term); err != nil {
		return err
	}
	// Setting transferTerm makes transport.awaitReachable stop waiting for unreachable followers.
	// Those waits would delay the transfer.
	r.transferTerm.Store(term)
	err := r.raft.LeadershipTransferToServer(target.ID, target.Address).Error()
	r.transfers.tried(target.ID, position{r.raft.LastIndex(), term})
	return err
}

// awaitCatchUp waits until no earlier transfer can still be queued for a server. A server that has just returned
// needs a moment for that, so it gets as long as raft itself gives a target that is behind.
func (r *Replica) awaitCatchUp(ctx context.Context, id raft.ServerID, term uint64) error {
	deadline := time.Now().Add(r.raft.ReloadableConfig().ElectionTimeout)
	for r.transfers.mayBeQueued(id, term) {
		if !r.IsLeader() {
			return raft.ErrNotLeader
		}
		if time.Now().After(deadline) {
			name, _ := splitID(id)
			return fmt.Errorf("%s has not caught up since the last transfer", name)
		}
		select {
		case <-time.After(10 * time.Millisecond):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// begin returns false if another transfer is under way. Otherwise the caller must call end.
func (t *transfers) begin() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	wasUnderWay := t.underWay
	t.underWay = true
	return !wasUnderWay
}

func (t *transfers) end() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.underWay = false
}

// replicated records that a follower has stored the log up to an entry.
func (t *transfers) replicated(id raft.ServerID, upTo position) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.stored[id] = upTo
}

// tried records that a transfer to a follower has ended, and where the log ended then.
func (t *transfers) tried(id raft.ServerID, end position) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.lastTried[id] = end
}

// mayBeQueued reports whether raft may still have an earlier transfer in its queue for a follower.
func (t *transfers) mayBeQueued(id raft.ServerID, term uint64) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.stored[id].indexIn(term) < t.lastTried[id].indexIn(term)
}

// mostUpToDate returns the first of the servers that have stored the most. Raft chooses in the same way, but
// would not say whom.
func (t *transfers) mostUpToDate(servers []raft.Server, term uint64) raft.Server {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.MaxFunc(servers, func(a, b raft.Server) int {
		return cmp.Compare(t.stored[a.ID].indexIn(term), t.stored[b.ID].indexIn(term))
	})
}

// indexIn returns the position's index, or 0 if it is from another term.
func (p position) indexIn(term uint64) uint64 {
	if p.term != term {
		return 0
	}
	return p.index
}
