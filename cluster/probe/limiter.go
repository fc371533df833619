package probe

import (
	"context"
	"time"
)

// These events enclose each call of a custom limiter, after [AcquireBegin]. They cannot be held or delayed, so
// [Steps] does not list them.
const (
	LimiterCalled   Step = "wlm.limiter_called"
	LimiterReturned Step = "wlm.limiter_returned"
)

// WatchLimiter reports e as [LimiterCalled], and returns a function that reports it as [LimiterReturned]. ctx is
// the context of that call. Only hooks of type [Observer] get these events, so they change no schedule or time.
func (p *Probe) WatchLimiter(ctx context.Context, e Event) (returned func(granted bool)) {
	if p == nil {
		return func(bool) {}
	}
	report := func(step Step) {
		e.Step, e.Node = step, p.node
		for _, h := range p.hooks {
			if observe, ok := h.(Observer); ok {
				observe(e)
			}
		}
	}
	began := time.Now()
	report(LimiterCalled)
	return func(granted bool) {
		e.Values = Values{Waited: time.Since(began), Granted: granted, Cancelled: ctx.Err() != nil}
		report(LimiterReturned)
	}
}
