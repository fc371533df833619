package control

import "context"

type dryRunKey struct{}

// WithDryRun returns a context under which live.Up only checks the number of nodes and the data directory. It then
// starts nothing, and returns no cluster. A function of its own in package live would become part of the public API.
func WithDryRun(ctx context.Context) context.Context {
	return context.WithValue(ctx, dryRunKey{}, true)
}

// IsDryRun reports whether ctx comes from [WithDryRun].
func IsDryRun(ctx context.Context) bool { return ctx.Value(dryRunKey{}) != nil }
