package engines

import (
	"cmp"
	"reflect"
	"slices"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

// Check returns [scenario.ValidationErrors] with the keys of a file that the engine cannot run, or nil. It reports
// each key that [Table] rejects, unless the key's value asks for nothing, as an empty list does. It does not report
// the keys within a key that it has reported.
//
// The table cannot decide about the keys that it lists as limited, because their value or the OpenSearch build
// matters. Check passes each such key to obstacle, or each of its items if it is a list. obstacle returns why the
// value cannot run, or "". It can be nil if the engine has no limited keys.
func (e Engine) Check(f *scenario.File, obstacle func(Key) string) error {
	var errs scenario.ValidationErrors
	walk(f, func(k Key) bool {
		entry := entryOf(k.Name)
		before := len(errs)
		if entry.Rejected&e != 0 && !requestsNothing(k) {
			errs = append(errs, f.ErrorAt(k.Path, "%s does not support %s: %s", e, k.Path, entry.Advice))
		}
		if entry.Limited&e != 0 {
			for _, item := range k.items() {
				if why := obstacle(item); why != "" {
					errs = append(errs, f.ErrorAt(item.Path, "%s", why))
				}
			}
		}
		return len(errs) == before
	})
	if errs == nil {
		return nil
	}
	slices.SortFunc(errs, func(a, b scenario.ValidationError) int { return cmp.Or(a.Line-b.Line, a.Col-b.Col) })
	return errs
}

// requestsNothing reports whether a key is an empty list or mapping, or "queue: none". Such a key need not be
// rejected, because an engine that lacks the feature already behaves that way.
func requestsNothing(k Key) bool {
	isCollection := k.Value.Kind() == reflect.Slice || k.Value.Kind() == reflect.Map
	return (isCollection && k.Value.Len() == 0) || k.Value.Equal(reflect.ValueOf(scenario.NoQueue))
}

// items returns a key for each item of a list, or else k itself.
func (k Key) items() (items []Key) {
	if k.Value.Kind() != reflect.Slice {
		return []Key{k}
	}
	for i := range k.Value.Len() {
		items = append(items, Key{k.Name, k.Path + itemPath(k.Value.Index(i), i), k.Value.Index(i)})
	}
	return items
}
