package scenariov1

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/goccy/go-yaml/token"

	"github.com/wlmsim/wlmsim/sim/scenario/internal/swallowed"
)

// form describes the structure of a YAML value in version 1, and how to translate the value to the
// current format. The zero form leaves the value unchanged.
type form struct {
	// as is the key's name in the current format, or "" if it was not renamed.
	as string
	// inline removes one level of nesting: the value's keys or items move into its parent.
	inline bool
	// action marks a key such as "crash", of which a step may have only one.
	action   bool
	required bool
	// orScalar allows a scalar in place of the mapping, as in "service_time: 50ms".
	orScalar bool
	// prose marks free text, such as "about". It may mention any key, so [translator.checkSwallowed] skips it.
	prose bool

	// keys describes a mapping with fixed keys. At most one of keys, entries and items is set.
	keys keys
	// entries describes each value of a mapping whose keys the user chooses, such as index names.
	entries *form
	// items describes each item of a list.
	items *form

	// rewrite, if set, makes changes that go beyond renaming keys. It runs after the value's
	// children have been translated, and only if they had no errors.
	rewrite func(*translator, *node)
}

type keys map[string]form

// with returns a new table that contains the entries of both tables.
func (k keys) with(more keys) keys {
	all := maps.Clone(k)
	maps.Copy(all, more)
	return all
}

// same returns a table of keys that are identical in version 1 and the current format.
func same(names ...string) keys {
	k := keys{}
	for _, name := range names {
		k[name] = form{}
	}
	return k
}

// shape returns whether the value must be a list, a mapping or a scalar. It returns "" for a value
// that is passed through unchanged, which package scenario validates later.
func (f form) shape() shape {
	switch {
	case f.items != nil:
		return list
	case f.keys != nil || f.entries != nil:
		return mapping
	case f.rewrite != nil:
		return scalar
	}
	return ""
}

// Error is a validation error in a version 1 file.
type Error struct {
	At *token.Position
	// Message describes the error. It is empty for an unknown key; the caller then builds a message
	// from Key and Allowed.
	Message string
	// Key is the unknown key, if any, and Allowed lists the keys that are valid in its place.
	Key     string
	Allowed []string
}

// translator collects the errors and the renamed keys while a file is translated.
type translator struct {
	Errors []Error
	// renamed records the old and new name of each renamed key, indexed by the line and column of
	// the key's value.
	renamed map[[2]int]rename
}

type rename struct{ old, current string }

func newTranslator() *translator { return &translator{renamed: map[[2]int]rename{}} }

func (t *translator) errorf(at *token.Position, format string, args ...any) {
	t.Errors = append(t.Errors, Error{At: at, Message: fmt.Sprintf(format, args...)})
}

// Reword makes an error message use the key that the user wrote. For example, if the key of the
// value at line and column was renamed from service_time to takes, "takes: ..." becomes
// "service_time: ...".
func (t *translator) Reword(line, column int, message string) string {
	r, renamed := t.renamed[[2]int{line, column}]
	if rest, found := strings.CutPrefix(message, r.current); renamed && found && strings.IndexAny(rest, ": ") == 0 {
		return r.old + rest
	}
	return message
}

// convert translates n in place, as f describes. name identifies the value in error messages.
func (t *translator) convert(n *node, f form, name string) {
	if f.shape() == "" || f.orScalar && n.shape == scalar {
		return
	}
	if n.shape != f.shape() {
		t.errorf(n.at, "%s must be %s in version 1", name, f.shape())
		return
	}
	before := len(t.Errors)
	if f.keys != nil {
		t.checkSwallowed(n, f.keys)
		t.checkKeys(n, f.keys, name)
		t.convertKeys(n, f.keys)
	} else {
		for i, c := range n.children {
			t.convert(c, *cmp.Or(f.items, f.entries), cmp.Or(c.key, fmt.Sprintf("item %d of %s", i+1, name)))
		}
	}
	if f.rewrite != nil && len(t.Errors) == before {
		f.rewrite(t, n)
	}
}

// checkSwallowed records an error for each value of the mapping n that runs on into another key, for example
// because a comma is missing; see package swallowed.
func (t *translator) checkSwallowed(n *node, known keys) {
	isMissing := func(key string) bool {
		_, allowed := known[key]
		return allowed && n.get(key) == nil
	}
	for _, c := range n.children {
		err := swallowed.InValue(c.key, swallowed.Unquoted(c.value), isMissing)
		if err != nil && !known[c.key].prose {
			t.errorf(c.at, "%v", err)
		}
	}
}

func (t *translator) checkKeys(n *node, known keys, name string) {
	allowed := slices.Sorted(maps.Keys(known))
	seen := map[string]bool{}
	var given []string // given collects the action keys, of which a step may have only one.
	for _, c := range n.children {
		switch _, ok := known[c.key]; {
		case !ok:
			t.Errors = append(t.Errors, Error{At: c.keyAt, Key: c.key, Allowed: allowed})
		case seen[c.key]:
			t.errorf(c.keyAt, "duplicate key %q", c.key)
		case known[c.key].action:
			given = append(given, c.key)
		}
		seen[c.key] = true
	}
	if len(given) > 1 {
		t.errorf(n.at, "%s and %s in one step: put each in its own step", given[0], given[1])
	}
	for _, key := range allowed {
		if known[key].required && !seen[key] {
			t.errorf(n.at, "%s is missing %q", name, key)
		}
	}
}

func (t *translator) convertKeys(n *node, known keys) {
	old := n.children
	n.children = nil
	for _, c := range old {
		f := known[c.key]
		t.convert(c, f, c.key)
		if f.as != "" {
			t.renamed[[2]int{c.at.Line, c.at.Column}] = rename{c.key, f.as}
			c.key = f.as
		}
		if f.inline {
			n.add(c.children...)
		} else {
			n.add(c)
		}
	}
}
