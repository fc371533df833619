package swallowed

import (
	"fmt"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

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

// insteadOfComma lists the characters that a user may have typed in place of a comma. The suggested correction
// removes them, and inserts the comma.
const insteadOfComma = " \t\r\n\u00a0\u3000;./<，、"

// maxKeyBytes is more than the length of any key. It bounds the work for a long word with many dots.
const maxKeyBytes = 100

var (
	// possibleKey matches a word that ends with a colon. Hyphens, dots and colons count as part of the word, so
	// that the names "ldap-group: ops" and "ad:group: ops" are not taken to contain the key "group".
	possibleKey = regexp.MustCompile(`["']?([\pL\pN_.:-]*[\pL\pN_])["']?[ \t]*:+`)
	// leadingDash matches a dash at the start of a line, and the space around it.
	leadingDash = regexp.MustCompile(`[\r\n][ \t]*-[ \t]*`)
)

// InValue returns an error if typed, the unquoted value of key, runs on into another key, or into a list item with
// keys of its own. isMissing reports whether the enclosing mapping allows a key but lacks it. Only such a word
// counts as a key.
//
// Inside braces, the parser ignores the colons in a value. That is invalid YAML, but files rely on it for names
// such as "service account: etl", so a colon alone is no error.
func InValue(key, typed string, isMissing func(key string) bool) error {
	if !strings.Contains(typed, ":") {
		return nil
	}
	if dash := leadingDash.FindStringIndex(typed); dash != nil && strings.Contains(typed[dash[1]:], ": ") {
		return InListItem(typed)
	}

	entries, first := splitAtKeys(typed, isMissing)
	switch {
	case first == "":
		return nil
	// The value spans several lines, so its mapping may be written without braces. A comma is not the remedy there,
	// so give more general advice.
	case strings.Contains(typed, "\n") && !strings.Contains(typed, ": "):
		return fmt.Errorf("%s is read as part of %s: put a space after its colon, and check the indentation and commas", first, key)
	case entries[0] == "":
		return fmt.Errorf("%s has no value before %s: write %[1]s: VALUE, %[3]s (or quote the value)",
			key, first, strings.Join(entries[1:], ", "))
	}
	return fmt.Errorf("missing comma before %s: write %s: %s (or quote the value)", first, key, strings.Join(entries, ", "))
}

// splitAtKeys splits a value before each key that it has run on into. For example, "bob expect: 429" gives "bob"
// and "expect: 429". It also returns the first such key, or "".
func splitAtKeys(typed string, isMissing func(string) bool) (entries []string, first string) {
	from := 0
	for _, at := range possibleKey.FindAllStringSubmatchIndex(typed, -1) {
		word := typed[at[2]:at[3]]
		key := missingSuffix(word, isMissing)
		start := at[0]
		if key != word {
			start = at[3] - len(key)
		}

		if key == "" || !startsValue(key, typed[:start], typed[at[1]:]) {
			continue
		}

		if entries == nil {
			first = key
		}
		entries = append(entries, oneLine(strings.TrimRight(typed[from:start], insteadOfComma)))
		from = start
	}
	return append(entries, oneLine(typed[from:])), first
}

// startsValue reports whether "key:" within a value is really a swallowed key, and not part of a name. before and
// after are the text on each side of it.
//
// Normally it is a key only if a space follows the colon, so "ldap group:ops" is a name. It must also not directly
// follow one of the characters ( \ = @, which nobody types in place of a comma. So "ann (group: ops)" and
// "ou=group: ops" are names.
//
// Losing an expectation or a limit does the most harm, so "expect" and the keys that end in "_limit" are caught in
// more cases. Any space, digit or "[" after the colon is enough, and so is a key that stands as a word of its own.
// "team/expect:prod" has none of these, and is still a name.
func startsValue(key, before, after string) bool {
	last, _ := utf8.DecodeLastRuneInString(before)
	next, _ := utf8.DecodeRuneInString(after)
	if key == "expect" || strings.HasSuffix(key, "_limit") {
		standsAlone := before == "" || last == ';' || unicode.IsSpace(last)
		return unicode.IsSpace(next) || standsAlone || unicode.IsDigit(next) || next == '['
	}
	return unicode.IsSpace(next) && !strings.ContainsRune(`(\=@`, last)
}

// missingSuffix returns the longest dot-separated suffix of word for which isMissing is true, or "". A dot can be
// part of a key, as in "principal.role", or a mistyped comma, as in "bob.expect".
func missingSuffix(word string, isMissing func(string) bool) string {
	for word != "" && (len(word) > maxKeyBytes || !isMissing(word)) {
		_, word, _ = strings.Cut(word, ".")
	}
	return word
}

// InListItem returns an error if typed, an unquoted name in a list, runs on into the next item. That happens if the
// next item is indented too far.
func InListItem(typed string) error {
	dash := leadingDash.FindStringIndex(typed)
	if dash == nil {
		return nil
	}
	return misaligned(typed[dash[1]:], "it is read as part of that item", "value")
}

// misaligned returns the error for a list item that is indented too far. rest is the text after the item's dash.
func misaligned(rest, consequence, whatToQuote string) error {
	item, _, _ := strings.Cut(rest, "\n")
	return fmt.Errorf("%q is indented further than the item above it, so %s: align the dashes (or quote the %s)",
		"- "+oneLine(item), consequence, whatToQuote)
}

func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }
