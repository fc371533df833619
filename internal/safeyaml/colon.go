package safeyaml

import (
	"fmt"
	"strings"

	"github.com/goccy/go-yaml/token"
)

// ColonAdvice returns advice for an error at the token t, if the cause may be an unquoted name with a colon.
// Otherwise it returns "".
//
// Inside { }, the YAML library ends a list item or a key at its first colon, even if no space follows
// (goccy/go-yaml#832). It reads {roles: [team:search]} as if the item were "team: search". The name cannot simply
// be joined again, because files rely on that reading, as in {node_limit:2}.
func ColonAdvice(t *token.Token) string {
	name := textAround(t) // The token of a list item that was split is its colon.
	if name == "" {
		name = splitKey(t)
	}
	if name == "" {
		return ""
	}
	return fmt.Sprintf("inside { }, the colon splits %s into a key and a value: if that is one name, quote it, as in %[1]q", name)
}

// splitKey returns "svc:api" if the library has split that key in a text such as {svc:api: [x]}, and otherwise "".
// t is either the rest of the key, which the library takes for a value, or the bracket that follows it.
func splitKey(t *token.Token) string {
	if t != nil && (t.Type == token.SequenceStartType || t.Type == token.MappingStartType) {
		t = t.Prev
	}
	if t == nil || textAround(t.Prev) == "" {
		return ""
	}
	// If the colon ends a later word, as in {node_limit:2 by: role}, a missing comma is more likely.
	firstWord, _, _ := strings.Cut(t.Value, " ")
	if rest, endsKey := strings.CutSuffix(firstWord, ":"); endsKey {
		return t.Prev.Prev.Value + ":" + rest
	}
	return ""
}

// textAround returns a text such as "team:search" if colon is a colon between two unquoted values, and no space
// follows it. Otherwise it returns "".
func textAround(colon *token.Token) string {
	isUnquoted := func(t *token.Token) bool { return t != nil && t.Indicator == token.NotIndicator && t.Value != "" }
	if colon == nil || colon.Type != token.MappingValueType || !isUnquoted(colon.Prev) || !isUnquoted(colon.Next) {
		return ""
	}
	if !strings.HasPrefix(colon.Next.Origin, colon.Next.Value) { // Origin includes the space before a value.
		return ""
	}
	return colon.Prev.Value + ":" + colon.Next.Value
}
