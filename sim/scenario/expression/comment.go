package expression

import (
	"errors"
	"reflect"
	"regexp"
	"strings"
	"unicode/utf8"
)

// stringOrComment matches the parts of an expression that are not code: string literals and comments.
var stringOrComment = regexp.MustCompile(`"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|` + "`[^`]*`" + `|(?s:/\*.*?\*/)|//.*`)

// dateComment matches a comment that is only a date, such as 2026-01-31. It would otherwise be rejected as a
// numeric expression, because it reads as a subtraction.
var dateComment = regexp.MustCompile(`^\s*\d{4}-\d\d-\d\d\s*$`)

var errNumericComment = errors.New("// begins a comment, so the number after it would be ignored: " +
	"divide with / or floor(a / b), or add a word to the comment")

// checkComments rejects a // comment that is only a numeric expression, as in "x < sent // 2", and returns its
// column. Its author has most likely meant Python's integer division. Any other comment is allowed.
func (n *Names) checkComments(text string) (col int, err error) {
	for _, at := range stringOrComment.FindAllStringIndex(text, -1) {
		comment, isComment := strings.CutPrefix(text[at[0]:at[1]], "//")
		if isComment && !dateComment.MatchString(comment) && n.isNumeric(comment) {
			return utf8.RuneCountInString(text[:at[0]]), errNumericComment
		}
	}
	return 0, nil
}

func (n *Names) isNumeric(text string) bool {
	p, _, err := n.compileText(text, false)
	return err == nil && (p.resultType.Kind() == reflect.Int || p.resultType.Kind() == reflect.Float64)
}
