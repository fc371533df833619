package documents

import (
	"slices"

	"github.com/wlmsim/wlmsim/cluster"
)

// SourceFilter selects, by wildcard patterns, which fields of a document's _source a response includes.
// The zero value selects all fields.
type SourceFilter struct {
	None               bool
	Includes, Excludes []string
}

// ParseSourceFilter parses the "_source" value of a request body: a boolean, one or more field patterns,
// or an object with includes and excludes.
func ParseSourceFilter(v any) (f SourceFilter, err error) {
	if all, ok := v.(bool); ok {
		return SourceFilter{None: !all}, nil
	} else if _, long := v.(object); !long {
		v = object{"includes": v}
	}
	for name, patterns := range members(v) {
		for _, pattern := range listOf(patterns) {
			switch text, ok := pattern.(string); {
			case ok && (name == "includes" || name == "include"):
				f.Includes = append(f.Includes, text)
			case ok && (name == "excludes" || name == "exclude"):
				f.Excludes = append(f.Excludes, text)
			default:
				return f, malformed(
					"[_source] must be true, false, field names, or an object with includes and excludes")
			}
		}
	}
	return f, nil
}

// Apply returns a document's JSON source with only the fields that f selects, or nil if f.None is set.
func (f SourceFilter) Apply(source []byte) []byte {
	switch {
	case f.None:
		return nil
	case len(f.Includes)+len(f.Excludes) == 0:
		return source
	}
	part, _ := f.part("", Decode(source))
	return encode(part)
}

func (f SourceFilter) part(path string, v any) (part any, kept bool) {
	selects := func(pattern string) bool { return covers(pattern, path) }
	if path != "" && slices.ContainsFunc(f.Excludes, selects) {
		return nil, false
	}
	kept = len(f.Includes) == 0 || slices.ContainsFunc(f.Includes, selects)
	switch v := v.(type) {
	case object:
		left := object{}
		for name, inner := range v {
			if inner, ok := f.part(join(path, name), inner); ok {
				left[name] = inner
			}
		}
		return left, kept || len(left) > 0
	case []any:
		left := []any{}
		for _, inner := range v {
			if inner, ok := f.part(path, inner); ok {
				left = append(left, inner)
			}
		}
		return left, kept || len(left) > 0
	}
	return v, kept
}

// covers reports whether a pattern matches a field, or an object that contains the field.
func covers(pattern, path string) bool {
	return cluster.MatchPattern(pattern, path) || cluster.MatchPattern(pattern+".*", path)
}
