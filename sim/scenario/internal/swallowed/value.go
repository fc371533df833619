package swallowed

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/token"
)

// Unquoted returns a string as it was typed, with its line breaks and tabs. It returns "" for any other node, and
// for a quoted or block scalar, whose author has marked where it ends.
func Unquoted(n ast.Node) string {
	if s, ok := n.(*ast.StringNode); ok && s.Token.Type == token.StringType {
		return strings.TrimSpace(s.Token.Origin)
	}
	return ""
}

// insteadOfComma has the characters that can stand where a comma was meant. Others belong to a name, as in
// "ldap-group: ops".
const insteadOfComma = " \t\r\n\u00a0;.，、"

var (
	// possibleKey matches a word and its colon. The second group is the space after them, if there is one.
	possibleKey = regexp.MustCompile(`["']?(\w[\w.]{0,200})["']?[ \t]*:([\s\x{a0}]?)`)
	// leadingDash matches a dash at the start of a line, and the space around it.
	leadingDash = regexp.MustCompile(`[\r\n][ \t]*-[ \t]*`)
)

// InValue returns an error if the value of key has swallowed another key, or a list item with keys of its own.
// isMissing reports whether the value's mapping allows a key, but lacks it.
//
// Inside braces, the parser ignores the colons in a value. That is invalid YAML, but files rely on it for names
// such as "service account: etl", so a colon alone is no error.
func InValue(key, typed string, isMissing func(key string) bool) error {
	if !strings.Contains(typed, ":") {
		return nil
	}
	if dash := leadingDash.FindStringIndex(typed); dash != nil && strings.Contains(typed[dash[1]:], ": ") {
		return InName(typed)
	}

	entries, first := splitAtKeys(typed, isMissing)
	switch {
	case first == "":
		return nil
	case entries[0] == "":
		return fmt.Errorf("%s has no value before %s: write %[1]s: VALUE, %[3]s (or quote the value)",
			key, first, strings.Join(entries[1:], ", "))
	}
	return fmt.Errorf("missing comma before %s: write %s: %s (or quote the value)", first, key, strings.Join(entries, ", "))
}

// splitAtKeys splits a value before each key that it has swallowed, and returns the first such key, or "".
func splitAtKeys(typed string, isMissing func(string) bool) (entries []string, first string) {
	from := 0
	for _, at := range possibleKey.FindAllStringSubmatchIndex(typed, -1) {
		word := typed[at[2]:at[3]]
		key := missingSuffix(word, isMissing)
		start := at[0]
		if key != word {
			start = at[3] - len(key)
		}

		// Names have colons without a space, as in "ldap group:ops". None has "expect:", whose loss is the worst.
		hasSpace := at[5] > at[4]
		if key == "" || (!hasSpace && key != "expect") {
			continue
		}
		before := strings.TrimRight(typed[from:start], insteadOfComma)
		if beginsWord := start == 0 || from+len(before) < start; !beginsWord {
			continue
		}

		if entries == nil {
			first = key
		}
		entries = append(entries, oneLine(before))
		from = start
	}
	return append(entries, oneLine(typed[from:])), first
}

// missingSuffix returns the missing key with which a word ends, or "". A dot can be part of a key, as in
// "principal.role", or stand for the comma, as in "bob.expect".
func missingSuffix(word string, isMissing func(string) bool) string {
	for word != "" && !isMissing(word) {
		_, word, _ = strings.Cut(word, ".")
	}
	return word
}

// InName returns an error if a name in a list has swallowed the next item.
func InName(typed string) error {
	dash := leadingDash.FindStringIndex(typed)
	if dash == nil {
		return nil
	}
	return misaligned(typed[dash[1]:], "it is read as part of that item", "value")
}

// misaligned returns the error for the list item with which rest begins.
func misaligned(rest, consequence, whatToQuote string) error {
	item, _, _ := strings.Cut(rest, "\n")
	return fmt.Errorf("%q is indented further than the item above it, so %s: align the dashes (or quote the %s)",
		"- "+oneLine(item), consequence, whatToQuote)
}

func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }
