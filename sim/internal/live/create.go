package live

import (
	"context"
	"errors"

	"github.com/wlmsim/wlmsim/cluster"
)

// createAttempts is how many times [Cluster.create] tries one command, if the leader is lost during
// each attempt.
const createAttempts = 5

// create proposes a command that creates something, and retries while the outcome is unknown:
// on a busy machine a leader can lose its lease at any time.
func (c *Cluster) create(ctx context.Context, command cluster.Command) error {
	err := c.Members[0].Propose(ctx, command)
	retryable := func(err error) bool { return cluster.KindOf(err) == cluster.OutcomeUnknown && ctx.Err() == nil }
	for attempt := 1; attempt < createAttempts && retryable(err); attempt++ {
		err = c.Members[0].Propose(ctx, command)
		if isRepetition(command, err) {
			err = nil // An earlier attempt was committed.
		}
	}
	if err == nil {
		c.barrier.Progress()
	}
	return err
}

// isRepetition reports whether err is the error that a command gets if it was committed before.
//
// The error's kind does not tell: as in OpenSearch, a group or rule that exists has the same kind as an
// invalid one. A node's state does not tell either, since it may lag behind the leader's. So
// isRepetition applies the command twice to a scratch state, and compares the error of the second time
// with err.
func isRepetition(command cluster.Command, err error) bool {
	commands := []cluster.Command{command}
	if create, ok := command.(*cluster.CreateRule); ok {
		itsGroup := &cluster.CreateGroup{Group: cluster.Group{ID: create.Rule.WorkloadGroup}}
		commands = []cluster.Command{itsGroup, command}
	}
	state := cluster.Empty()
	for _, c := range commands {
		next, invalid := cluster.Apply(state, c)
		if invalid != nil {
			return false
		}
		state = next
	}
	_, repeated := cluster.Apply(state, command)
	want, _ := errors.AsType[*cluster.Error](repeated)
	got, _ := errors.AsType[*cluster.Error](err)
	return want != nil && got != nil && *got == *want
}
