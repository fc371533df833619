package dispatch

import "context"

type groupKey struct{}

// WithGroupNote returns a context under which a coordinator stores the ID of a search's group in
// id before the search returns. Most errors do not carry it.
func WithGroupNote(ctx context.Context, id *string) context.Context {
	return context.WithValue(ctx, groupKey{}, id)
}

// NoteGroup stores the ID of a search's group, if its caller has asked for it.
func NoteGroup(ctx context.Context, id string) {
	if note, wanted := ctx.Value(groupKey{}).(*string); wanted {
		*note = id
	}
}
