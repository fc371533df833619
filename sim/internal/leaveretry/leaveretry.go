package leaveretry

import "context"

type nextLeaderKey struct{}

// AskNextLeader returns a context under which a leave is retried with each new leader. The caller must cancel it
// in the end, since the leave may wait forever.
func AskNextLeader(ctx context.Context) context.Context {
	return context.WithValue(ctx, nextLeaderKey{}, true)
}

// AsksNextLeader reports whether ctx derives from a result of [AskNextLeader].
func AsksNextLeader(ctx context.Context) bool { return ctx.Value(nextLeaderKey{}) != nil }
