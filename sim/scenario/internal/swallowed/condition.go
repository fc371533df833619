package swallowed

import (
	"fmt"
	"net/http"
	"regexp"
	"strconv"
	"strings"
)

var (
	// clauseEnd matches what ends a clause, which is one comparison or one chain of them.
	clauseEnd  = regexp.MustCompile(`\s(and|or)\b|&&|\|\||[;:]|\?\s|$`)
	comparison = regexp.MustCompile(`[<>]|[=!]=|\sin\b`)
	// oneWayRange matches a clause that begins with a number and has two comparisons in the same direction, such as
	// "0 < x <= y" or "1s > x > y".
	oneWayRange = regexp.MustCompile(`^\s*[-+]?\.?\d[\w.%µ]*\s*(<=?[^<>=]+<=?|>=?[^<>=]+>=?)[^<>=]+$`)
	// unlikeProse matches text that looks like a list item of a scenario, and not like the words of a comment. It
	// has a comparison or a brace, or it begins with a key such as "never:" or "at:".
	unlikeProse = regexp.MustCompile(`[<{]|[^-]>|[=!]=|^(never|sometimes|fails|at|after):\s`)
)

// InCondition returns an error if an expectation has swallowed the next item of its list. parsed is the value
// that YAML has made of typed. compiles reports whether a text would be a valid expectation in the same place.
//
// YAML joins an item that is indented too far to the item above it. The items "a > 0" and "b < 5" then become "a >
// 0 - b < 5", which is a valid chain of comparisons. So a dash at the start of a line is an error if the text on
// each side of it is a complete condition. A subtraction that is merely wrapped rarely looks like that. The
// exception is the middle of a range, as in "0 < a - b < 5", which is accepted.
func InCondition(typed, parsed string, compiles func(string) bool) error {
	if !leadingDash.MatchString(typed) {
		return nil
	}
	code, comments := splitComments(typed, parsed)
	for _, comment := range comments {
		if err := inComment(comment, compiles); err != nil {
			return err
		}
	}

	// The outline is the code with its strings and the contents of its brackets blanked out. Only top-level
	// operators remain, at their original offsets.
	outline := withoutBrackets(stringOrComment.ReplaceAllStringFunc(code, blank))
	isCondition := func(text string) bool { return compiles(oneLine(text)) }
	for _, dash := range suspectDashes(outline) {
		before, after := code[:dash.start], code[dash.end:]
		item := leadingDash.Split(after, 2)[0]
		isItem := isCondition(item) || (!isStatus(item) && isCondition(after))
		if isItem && isCondition(before) {
			return misaligned(item, "its dash is read as a minus", "subtraction")
		}
	}
	return nil
}

// inComment returns an error if a "//" comment runs on into the next list item. It also reports an item that does
// not compile but looks like one (see [unlikeProse]), because the comment would hide that item's own error.
func inComment(comment string, compiles func(string) bool) error {
	for _, item := range leadingDash.Split(comment, -1)[1:] {
		bare, _, _ := strings.Cut(item, " #")
		if unlikeProse.MatchString(item) || compiles(strings.Trim(oneLine(bare), `"'`)) {
			return misaligned(item, "it is read as part of that item's comment", "value")
		}
	}
	return nil
}

// DashHint returns advice to append to the error of an invalid expectation, if one of its lines begins with a dash.
func DashHint(typed string) string {
	parts := leadingDash.Split(typed, 3)
	if len(parts) < 2 {
		return ""
	}
	return fmt.Sprintf(" (if %q is an item of its own, it is indented further than the item above it: align the dashes)",
		"- "+oneLine(parts[1]))
}

// span is the start and end offset of a dash at the start of a line, with the space around it.
type span struct{ start, end int }

// suspectDashes returns the dashes at the start of a line that may begin a swallowed list item. Such a dash has a
// comparison or an HTTP status on each side, within its clause (see [clauseEnd]). The caller compiles the text on
// both sides of these dashes only. Doing that for every dash would take quadratic time.
func suspectDashes(outline string) (suspects []span) {
	next := 0
	for _, end := range clauseEnd.FindAllStringIndex(outline, -1) {
		offset, clause := next, outline[next:end[0]]
		next = end[1]
		isRange := oneWayRange.MatchString(clause)
		comparisons := comparison.FindAllStringIndex(clause, -1)
		parts := leadingDash.Split(clause, -1)

		for i, dash := range leadingDash.FindAllStringIndex(clause, -1) {
			comparesBefore := len(comparisons) > 0 && comparisons[0][0] < dash[0]
			comparesAfter := len(comparisons) > 0 && comparisons[len(comparisons)-1][0] >= dash[1]
			if isRange && comparesBefore && comparesAfter {
				continue
			}
			if (comparesBefore || isStatus(parts[i])) && (comparesAfter || isStatus(parts[i+1])) {
				suspects = append(suspects, span{offset + dash[0], offset + dash[1]})
			}
		}
	}
	return suspects
}

// isStatus reports whether text is a status that an expectation might name: 0 for no response, or a known HTTP
// status. 1xx and 3xx do not count, because no step's request gets such a response. A leading minus is ignored,
// because "-200" is a list item without the space after its dash.
func isStatus(text string) bool {
	number, err := strconv.Atoi(strings.TrimPrefix(strings.TrimSpace(text), "-"))
	if err != nil {
		return false
	}
	class := number / 100
	return number == 0 || (http.StatusText(number) != "" && class != 1 && class != 3)
}

// blank returns a filler of the same length as text. It hides any operators in text, but keeps all offsets valid.
func blank(text string) string { return strings.Repeat("~", len(text)) }

// withoutBrackets blanks out the text inside brackets, so that an operator there is not taken for one of the
// enclosing clause.
func withoutBrackets(text string) string {
	outline := []byte(text)
	depth := 0
	for i, c := range outline {
		switch {
		case c == '(' || c == '[' || c == '{':
			depth++
		case c == ')' || c == ']' || c == '}':
			depth--
		case depth > 0:
			outline[i] = '~'
		}
	}
	return string(outline)
}
