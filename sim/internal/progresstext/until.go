package progresstext

import (
	"context"

	"github.com/wlmsim/wlmsim/sim/result"
)

// Until stops an exploration by returning true. It is called after each schedule, with the number of schedules so
// far. The order of the calls depends on neither the number of workers nor their speed. soFar builds the result
// that the exploration would have if it stopped now, which takes time in proportion to the number of outcomes.
//
// Unlike the Until of explore.Options, it changes nothing about an exploration that it does not stop.
type Until func(schedules int, soFar func() *result.Result) bool

type untilKey struct{}

// WithUntil returns a context that makes an exploration call until, from the goroutine that started it.
func WithUntil(ctx context.Context, until Until) context.Context {
	return context.WithValue(ctx, untilKey{}, until)
}

// UntilOf returns the function that was given to [WithUntil], or nil.
func UntilOf(ctx context.Context) Until {
	until, _ := ctx.Value(untilKey{}).(Until)
	return until
}
