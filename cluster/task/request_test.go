package task_test

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/task"
)

// requestContext is like the context that package gossip passes to a handler.
type requestContext struct {
	context.Context
	cancel context.CancelCauseFunc
}

func (r requestContext) CancelRequest(cause error) { r.cancel(cause) }

func TestRequestIsCancelledWithItsTaskButOutlivesIt(t *testing.T) {
	request, cancel := context.WithCancelCause(t.Context())
	r := task.New("n1")

	_, first := r.Begin(requestContext{request, cancel}, task.Spec{})
	first.End()
	require.NoError(t, request.Err())

	ctx, second := r.Begin(requestContext{request, cancel}, task.Spec{})
	context.AfterFunc(ctx, second.End)

	require.True(t, r.Cancel(t.Context(), task.Filter{}, "by a test", true)[0].Cancelled)
	require.Zero(t, r.Len())
	require.Equal(t, task.NewCancelled("by a test"), context.Cause(request))
}
