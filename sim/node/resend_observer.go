package node

import "context"

type resendKey struct{}

// OnResend returns a context for one change of the cluster state. If a node sends that change again because the
// leader's process has ended, it calls f with the error of the earlier copy. It does so once for each further copy,
// when that copy has returned, on the goroutine that proposes the change. The functions that ctx already has are
// still called.
func OnResend(ctx context.Context, f func(earlier error)) context.Context {
	return context.WithValue(ctx, resendKey{}, func(earlier error) {
		f(earlier)
		Resent(ctx, earlier)
	})
}

// Resent calls the functions that [OnResend] has put into ctx, if there are any.
func Resent(ctx context.Context, earlier error) {
	if f, ok := ctx.Value(resendKey{}).(func(error)); ok {
		f(earlier)
	}
}
