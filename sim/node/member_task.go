package node

import (
	"context"

	"github.com/wlmsim/wlmsim/cluster/gossip"
)

// memberTask is the leader's background work for one member, which has at most one at any time.
type memberTask struct {
	// member and term are as they were at the start. A change of either ends the task, and voids its result.
	member gossip.Member
	term   uint64

	cancel context.CancelFunc
	result chan catchUpEvidence // result has a capacity of 1. Only a catch-up check sends more than the zero value.
}

// startTask runs work in the background, and wakes manageMembers when it has returned.
func (mm *memberManager) startTask(m gossip.Member, work func(context.Context) (catchUpEvidence, error)) {
	n := mm.n
	term, _ := n.Leading()
	ctx, cancel := context.WithCancel(n.ctx)
	t := &memberTask{member: m, term: term, cancel: cancel, result: make(chan catchUpEvidence, 1)}
	mm.tasks[m.Name] = t
	n.work.Go(func() {
		defer cancel()
		evidence, err := work(ctx)
		if err != nil && ctx.Err() == nil {
			n.log.Debug("a member is not reconciled yet", "member", m.Name, "error", err)
			_ = n.await(ctx, retryInterval, nil) // An error only shortens this backoff.
		}
		t.result <- evidence
		n.changed.fire()
	})
}

// startWrite starts a task that calls write in its turn. A write that has begun cannot be withdrawn, so cancelling
// the task does not interrupt it, and it must be conditional.
func (mm *memberManager) startWrite(m gossip.Member, write func() error) {
	mm.startTask(m, func(ctx context.Context) (catchUpEvidence, error) {
		select {
		case mm.writing <- struct{}{}:
			defer func() { <-mm.writing }()
			return catchUpEvidence{}, write()
		case <-ctx.Done():
			return catchUpEvidence{}, ctx.Err()
		}
	})
}

// collectTask returns the result of a member's task, and forgets the task. It reports busy instead while the task runs.
func (mm *memberManager) collectTask(name string) (evidence catchUpEvidence, busy bool) {
	mm.cancelIfOutdated(name)
	t := mm.tasks[name]
	if t == nil {
		return catchUpEvidence{}, false
	}
	select {
	case evidence = <-t.result:
		delete(mm.tasks, name)
		return evidence, false
	default:
		return catchUpEvidence{}, true
	}
}

// cancelOutdatedTasks ends the tasks that no decision would collect, since their member or the leadership is gone.
func (mm *memberManager) cancelOutdatedTasks() {
	for name := range mm.tasks {
		mm.cancelIfOutdated(name)
	}
}

func (mm *memberManager) cancelIfOutdated(name string) {
	t := mm.tasks[name]
	if t == nil {
		return
	}
	term, leads := mm.n.Leading()
	if !leads || term != t.term || !sameMember(mm.n.memberNamed(name), t.member) {
		t.cancel()
		delete(mm.tasks, name)
	}
}
