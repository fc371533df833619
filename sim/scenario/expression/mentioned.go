package expression

import (
	"iter"
	"maps"
	"strings"
	"unicode"
)

// mentioned returns the variables of n.vars whose names appear in the text of an expression.
func (n *Names) mentioned(text string) map[string]any {
	if ReadsAllVariables(text) {
		return maps.Clone(n.vars)
	}
	vars := map[string]any{}
	for name := range IdentifiersIn(text) {
		if value, known := n.vars[name]; known {
			vars[name] = value
		}
	}
	return vars
}

// ReadsAllVariables reports whether an expression may use $env, which in the Expr language gives access to every variable.
func ReadsAllVariables(text string) bool { return strings.Contains(text, "$env") }

// IdentifiersIn yields each part of an expression that has the form of a variable's name, such as "far-d1".
func IdentifiersIn(text string) iter.Seq[string] {
	separates := func(r rune) bool { return r != '_' && !unicode.IsLetter(r) && !unicode.IsDigit(r) }
	return func(yield func(string) bool) {
		for word := range strings.FieldsFuncSeq(escapeTokens(text), separates) {
			if !yield(unescapeTokens(word)) {
				return
			}
		}
	}
}
