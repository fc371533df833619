package control

import "context"

type dryRunKey struct{}

// WithDryRun returns a context under which live.Up only checks the number of nodes and the data directory. It then
// starts nothing, and returns no cluster.
func WithDryRun(ctx context.Context) context.Context {
	return context.WithValue(ctx, dryRunKey{}, true)
}

// IsDryRun reports whether ctx comes from [WithDryRun].
func IsDryRun(ctx context.Context) bool { return ctx.Value(dryRunKey{}) != nil }
