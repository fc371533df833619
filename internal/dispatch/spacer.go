package dispatch

import (
	"context"
	"time"
)

// Spacer keeps events that are due at the same instant one [Tick] apart. The zero value is ready to use.
type Spacer struct {
	next time.Time // next is the earliest time of the next event.
}

// Delay reserves an instant for an event that is due now, and returns how long the event must wait
// for it. That is 0 unless another event already has this instant. now must never decrease.
func (s *Spacer) Delay(now time.Time) time.Duration {
	delay := max(0, s.next.Sub(now))
	s.next = now.Add(delay + Tick)
	return delay
}

type resumeKey struct{}

// WithResume marks the context of a search pool's task that resumes a search after its request for a shared
// permit. The pool uses a [Spacer] to start such tasks one [Tick] apart as they leave its queue.
func WithResume(ctx context.Context) context.Context {
	return context.WithValue(ctx, resumeKey{}, true)
}

// IsResume reports whether a context comes from [WithResume].
func IsResume(ctx context.Context) bool { return ctx.Value(resumeKey{}) != nil }
