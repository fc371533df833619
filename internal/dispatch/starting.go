package dispatch

import "context"

type startingKey struct{}

// WithStartingNote returns a context under which a node sets starting before it fails a request because it has
// not caught up with the cluster yet. The response cannot tell, since an injected 503 looks the same.
func WithStartingNote(ctx context.Context, starting *bool) context.Context {
	return context.WithValue(ctx, startingKey{}, starting)
}

// NoteStarting notes that a request fails because its node is starting, if the caller has asked for that. Only
// the goroutine that writes the response may call it.
func NoteStarting(ctx context.Context) {
	if note, wanted := ctx.Value(startingKey{}).(*bool); wanted {
		*note = true
	}
}
