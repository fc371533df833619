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

type withoutRulesKey struct{}

// WithoutRules returns a context under which no rule assigns a group to a search, so that its header
// alone decides. Under the pull request's profiles, a search with a header fails if a rule matches too.
func WithoutRules(ctx context.Context) context.Context {
	return context.WithValue(ctx, withoutRulesKey{}, true)
}

// IgnoresRules reports whether ctx comes from [WithoutRules].
func IgnoresRules(ctx context.Context) bool { return ctx.Value(withoutRulesKey{}) != nil }
