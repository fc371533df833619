package dispatch

import "context"

type groupKey struct{}

// WithGroupNote returns a context that asks the coordinator which workload group a search belongs to. The
// coordinator stores the group's ID in *id before the search returns. The caller needs this for a failed search,
// because most errors do not name the group.
func WithGroupNote(ctx context.Context, id *string) context.Context {
	return context.WithValue(ctx, groupKey{}, id)
}

// NoteGroup stores the ID of a search's group in the variable that was passed to [WithGroupNote]. It does nothing
// for other contexts.
func NoteGroup(ctx context.Context, id string) {
	if note, wanted := ctx.Value(groupKey{}).(*string); wanted {
		*note = id
	}
}

type withoutRulesKey struct{}

// WithoutRules returns a context under which no rule assigns a group to a search, so that its header alone
// decides. Otherwise, under the profiles that model OpenSearch's pull request, a search with a header would fail
// if a rule matched it too.
func WithoutRules(ctx context.Context) context.Context {
	return context.WithValue(ctx, withoutRulesKey{}, true)
}

// IgnoresRules reports whether ctx comes from [WithoutRules].
func IgnoresRules(ctx context.Context) bool { return ctx.Value(withoutRulesKey{}) != nil }
