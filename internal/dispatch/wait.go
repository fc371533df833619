package dispatch

import (
	"context"
	"time"
)

type waitKey struct{}

// WithWaitNote returns a context that asks the coordinator how long a search has waited in a request queue. The
// coordinator stores that time in *waited before the search returns, whether or not the search succeeds. If ctx
// already asks for it, both callers share the variable.
func WithWaitNote(ctx context.Context) (_ context.Context, waited *time.Duration) {
	if waited, asked := ctx.Value(waitKey{}).(*time.Duration); asked {
		return ctx, waited
	}
	waited = new(time.Duration)
	return context.WithValue(ctx, waitKey{}, waited), waited
}

// NoteWait stores the length of a search's wait in the variable of [WithWaitNote]. It does nothing for other contexts.
func NoteWait(ctx context.Context, waited time.Duration) {
	if note, wanted := ctx.Value(waitKey{}).(*time.Duration); wanted {
		*note = waited
	}
}
