package swallowed

import (
	"net/http"
	"regexp"
	"strconv"
	"strings"
)

// InCondition returns an error if an expectation has swallowed the next item of its list. compiles reports
// whether a text would be a valid expectation in the same place.
//
// YAML joins an item that is indented too far to the one above it, and "a > 0 - b < 5" is a valid chain of
// comparisons. A subtraction that is merely wrapped does not have a whole condition on each side of its minus,
// unless it is the middle of a range.
func InCondition(typed string, compiles func(string) bool) error {
	isCondition := func(text string) bool {
		text = oneLine(text)
		if number, err := strconv.Atoi(text); err == nil && !isStatus(number) {
			return false
		}
		return compiles(text)
	}

	for _, dash := range leadingDash.FindAllStringIndex(typed, -1) {
		before, after := typed[:dash[0]], typed[dash[1]:]
		// The joined text is one line, so a comment hides whatever follows it, and not only a condition.
		if strings.Contains(stringOrBlockComment.ReplaceAllString(before, ""), "//") && hasOwnSyntax.MatchString(after) {
			return InName(typed[dash[0]:])
		}
		nextItem := leadingDash.Split(after, 2)[0]
		isItem := isCondition(nextItem) || (nextItem != after && isCondition(after))
		if isItem && !isRange(before, after) && isCondition(before) {
			return misaligned(after, "its dash is read as a minus", "subtraction")
		}
	}
	return nil
}

// isStatus reports whether somebody might expect a number as the status of a response. 0 stands for no response.
// Nodes send no informational responses and no redirects.
func isStatus(number int) bool {
	class := number / 100
	return number == 0 || (http.StatusText(number) != "" && class != 1 && class != 3)
}

var (
	stringOrBlockComment = regexp.MustCompile(`"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|` + "`[^`]*`" + `|(?s:/\*.*?\*/)`)
	// hasOwnSyntax matches an item that is no bare expression: one with a key, a brace, quotes or a YAML comment.
	hasOwnSyntax = regexp.MustCompile(`^(\w+:\s|[{"'>|]|.*\s#)`)
	innerBracket = regexp.MustCompile(`[(\[{][^()\[\]{}]*[)\]}]`)
	// clauseEnd matches what ends a chain of comparisons.
	clauseEnd = regexp.MustCompile(`\s(and|or)\s|&&|\|\||[;:]|\?\s|//`)
	// oneWayRange matches "0 < x <= y" and "1s > x > y".
	oneWayRange = regexp.MustCompile(`^\s*[-+]?\.?\d[\w.%µ]*\s*(<=?[^<>=]+<=?|>=?[^<>=]+>=?)[^<>=]+$`)
)

// isRange reports whether the minus between two texts is in the middle of a range that begins with a number and
// points one way, such as "0 < a - b < 5".
func isRange(before, after string) bool {
	before, after = topLevel(before), topLevel(after)
	if strings.Contains(before, "//") {
		return false
	}
	earlier := clauseEnd.Split(before, -1)
	return oneWayRange.MatchString(earlier[len(earlier)-1] + " - " + clauseEnd.Split(after, 2)[0])
}

// topLevel replaces the strings and brackets of an expression, whose operators belong to no chain outside them.
func topLevel(text string) string {
	text = stringOrBlockComment.ReplaceAllString(text, " x ")
	for innerBracket.MatchString(text) {
		text = innerBracket.ReplaceAllString(text, " x ")
	}
	return text
}
