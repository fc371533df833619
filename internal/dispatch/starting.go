package dispatch

import "context"

type startingKey struct{}

// WithStartingNote returns a context that asks a node whether a request has failed only because the node is still
// starting, and has not caught up with the cluster. The node then sets *starting to true. The caller cannot tell
// that from the response, since an injected 503 looks the same.
func WithStartingNote(ctx context.Context, starting *bool) context.Context {
	return context.WithValue(ctx, startingKey{}, starting)
}

// NoteStarting sets the variable that was passed to [WithStartingNote], to say that a request fails because its
// node is starting. It does nothing for other contexts. Only the goroutine that writes the response may call it.
func NoteStarting(ctx context.Context) {
	if note, wanted := ctx.Value(startingKey{}).(*bool); wanted {
		*note = true
	}
}
