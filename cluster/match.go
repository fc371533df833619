package cluster

import (
	"cmp"
	"slices"
	"strings"
)

// IndexOptions control how an index expression is resolved, like OpenSearch's parameters ignore_unavailable,
// allow_no_indices and expand_wildcards. The zero value gives the defaults of the search API.
type IndexOptions struct {
	// IgnoreUnavailable ignores missing indices, which are an error otherwise.
	IgnoreUnavailable bool
	// RequireMatch makes it an error if a pattern or the whole expression matches
	// no index.
	RequireMatch bool
	Wildcards    Wildcards
}

// Wildcards selects the indices that a pattern can match.
type Wildcards uint8

const (
	// ExpandOpen matches open indices. All simulated indices are open and none is hidden.
	ExpandOpen Wildcards = iota
	// ExpandClosed matches closed indices, of which there are none.
	ExpandClosed
	// ExpandNone treats a pattern as a literal index name. If the expression is a single name, a missing
	// index is an error only with RequireMatch.
	ExpandNone
)

// ParseWildcards parses expand_wildcards, a comma-separated list of open, closed,
// hidden, none and all. none cancels the words before it.
func ParseWildcards(text string) (Wildcards, error) {
	open, closed := false, false
	for word := range strings.SplitSeq(text, ",") {
		switch word {
		case "open":
			open = true
		case "closed":
			closed = true
		case "hidden": // No simulated index is hidden.
		case "none":
			open, closed = false, false
		case "all":
			open, closed = true, true
		default:
			return ExpandOpen, Errorf(IllegalArgument, "No valid expand wildcard value [%s]", word)
		}
	}
	switch {
	case open:
		return ExpandOpen, nil
	case closed:
		return ExpandClosed, nil
	}
	return ExpandNone, nil
}

// MatchIndices returns the indices for the index expression of a search. "" and
// "_all" mean all indices, an index or alias must exist, and a pattern with '*' may match
// none. The result is sorted by name and must not be changed.
func (s *State) MatchIndices(expression string) ([]*Index, error) {
	return s.MatchIndicesBy(expression, IndexOptions{})
}

// MatchIndicesBy is [State.MatchIndices] with options. Its errors are of kind
// [IndexNotFound].
func (s *State) MatchIndicesBy(expression string, o IndexOptions) ([]*Index, error) {
	if expression == "" {
		expression = wildcardAll
	}
	if expression == wildcardAll && o == (IndexOptions{}) {
		return s.indices, nil
	}
	if o.Wildcards == ExpandNone && !strings.Contains(expression, ",") {
		o.IgnoreUnavailable = true // As in OpenSearch, a missing index is then an error only with RequireMatch.
	}
	var found []*Index
	for part := range strings.SplitSeq(expression, ",") {
		matches, err := s.matchPart(part, o)
		if err != nil {
			return nil, err
		}
		found = append(found, matches...)
		if len(found) > 2*len(s.indices) {
			// Dropping duplicates early bounds memory, since an expression can repeat a pattern many times.
			found = distinctIndices(found)
		}
	}
	if len(found) == 0 && o.RequireMatch {
		return nil, noSuchIndex(expression)
	}
	return distinctIndices(found), nil
}

func distinctIndices(found []*Index) []*Index {
	slices.SortFunc(found, func(a, b *Index) int { return cmp.Compare(a.Name, b.Name) })
	return slices.Compact(found)
}

// wildcardAll is the name that matches all indices or aliases.
const wildcardAll = "_all"

func noSuchIndex(part string) error { return Errorf(IndexNotFound, "no such index [%s]", part) }

// matchPart returns the indices that match one comma-separated part of an index expression: an index
// name, an alias or a wildcard pattern.
func (s *State) matchPart(part string, o IndexOptions) (matches []*Index, err error) {
	pattern := o.Wildcards != ExpandNone && (part == wildcardAll || strings.Contains(part, "*"))
	if !pattern {
		x := s.Index(part)
		switch {
		case x != nil:
			return []*Index{x}, nil
		case s.Aliased(part) != nil:
			return s.Aliased(part), nil
		case o.IgnoreUnavailable:
			return nil, nil
		}
		return nil, noSuchIndex(part)
	}
	if o.Wildcards == ExpandOpen {
		for _, x := range s.indices {
			if part == wildcardAll || MatchPattern(part, x.Name) || x.AliasesLike(part) != nil {
				matches = append(matches, x)
			}
		}
	}
	if len(matches) == 0 && o.RequireMatch {
		return nil, noSuchIndex(part)
	}
	return matches, nil
}
