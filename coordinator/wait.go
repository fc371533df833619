package coordinator

import (
	"context"
	"errors"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/cluster/task"
	"github.com/wlmsim/wlmsim/internal/dispatch"
)

// awaitPermit waits if the throttle has put the search into a request queue. It fails if the search is cancelled
// meanwhile. Otherwise the search continues with the cluster state at the end of its wait, and so finds an index that
// was created during that wait. It stays in its group.
func (s *search) awaitPermit(ctx context.Context) error {
	if !s.permit.Queued() {
		return nil
	}
	dispatch.TurnOf(ctx).Pass() // The later items of a multi-search must be able to join the queue too.
	t := s.coordinator.config.Throttle
	wait, err := t.Await(ctx, &s.permit)
	s.wait = &wait
	if cause, ok := errors.AsType[*cluster.Error](err); ok && cause.Kind == task.Cancelled {
		return task.CancelledInQueue(cause)
	} else if err != nil {
		return errCancelled(ctx, s.name)
	}
	s.state = wait.State
	s.limits = limitsOf(&s.request, s.state.Group(s.group), s.state, t.Switches.ZeroCancelInterval)
	return nil
}

// recheckResources checks the resource limits again if the search has waited, so that it gets the 429 that a newcomer
// would get.
func (s *search) recheckResources() error {
	if s.wait == nil {
		return nil
	}
	return s.checkResources()
}
