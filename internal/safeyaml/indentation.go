package safeyaml

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// keyPattern matches a line that begins with a key. Its groups are the indentation, the dash of a list
// item, the key, and the rest of the line.
var keyPattern = regexp.MustCompile(`^( *)(- +)?(\w[\w.-]*):( .*)?$`)

// line is a line of text that is neither blank nor a comment.
type line struct {
	number int
	key    string // key is "" if the line does not begin with a key. The fields below are then zero.
	value  string // value is the text after the key, without a comment.
	// indent counts the leading spaces, and keyOffset also the dash of a list item.
	indent, keyOffset int
}

func (l line) opensBlock() bool { return l.key != "" && l.value == "" }

func contentLines(text string) (lines []line) {
	number := 0
	for raw := range strings.Lines(text) {
		number++
		if content := strings.TrimSpace(raw); content == "" || content[0] == '#' {
			continue
		}
		l := line{number: number}
		if m := keyPattern.FindStringSubmatch(strings.TrimRight(raw, "\r\n")); m != nil {
			value, _, _ := strings.Cut(m[4], " #")
			l.key, l.value = m[3], strings.TrimSpace(value)
			l.indent, l.keyOffset = len(m[1]), len(m[1])+len(m[2])
		}
		lines = append(lines, l)
	}
	return lines
}

// blameIndentation replaces a syntax error that comes from two consecutive keys that do not line up, and
// returns any other error as it is.
//
// If the lower key is indented further, YAML joins its line to the value above, and the parser blames a
// colon in that value. Otherwise the parser blames the lower key, even if the upper one has moved.
func blameIndentation(err error, text []byte) error {
	e, ok := errors.AsType[*Error](err)
	if !ok || e.Message != unexpectedColon && e.Message != unexpectedText {
		return err
	}
	lines := contentLines(string(text))
	i := slices.IndexFunc(lines, func(l line) bool { return l.number == e.Line })
	if e.Message == unexpectedText {
		i--
	}
	if i < 0 || i+1 >= len(lines) || lines[i].key == "" || lines[i+1].key == "" {
		return err
	}

	upper, lower := lines[i], lines[i+1]
	valueHasColon := strings.Contains(upper.value+" ", ": ")
	joinsValue := e.Message == unexpectedColon && upper.value != "" && !valueHasColon && lower.indent > upper.keyOffset
	startsBadly := e.Message == unexpectedText && e.Column <= lower.keyOffset+len(lower.key)+1 && lower.keyOffset != upper.keyOffset
	if !joinsValue && !startsBadly {
		return err
	}

	wrong, other := lower, upper
	if upperHasMoved(lines[:i], upper, lower, lines[i+2:]) {
		wrong, other = upper, lower
	}
	message := fmt.Sprintf("wrong indentation: key %q starts in column %d, but key %q on line %d starts in column %d; "+
		"line up the keys that belong together", wrong.key, wrong.keyOffset+1, other.key, other.number, other.keyOffset+1)
	if joinsValue && wrong == lower && strings.Contains(upper.value, " ") {
		message += ", or quote the text if this line continues it"
	}
	return &Error{Line: wrong.number, Column: wrong.keyOffset + 1, Message: message}
}

// upperHasMoved guesses which of two consecutive keys that do not line up is misplaced, from the lines
// before and after them. Moving either key could repair the syntax, so the error names both.
func upperHasMoved(before []line, upper, lower line, after []line) bool {
	if len(before) == 0 {
		return upper.indent > 0
	}
	previous := before[len(before)-1]
	nextIsAt := func(offset int) bool { return len(after) > 0 && after[0].key != "" && after[0].keyOffset == offset }
	switch {
	case upper.indent%2 != lower.indent%2: // Nearly all files indent by an even number of spaces.
		return upper.indent%2 == 1
	case lower.opensBlock() && nextIsAt(lower.keyOffset): // The lower key has moved in among its own children.
		return false
	case previous.opensBlock() && previous.keyOffset >= upper.keyOffset: // The upper key has left its block.
		return true
	case previous.opensBlock(): // The upper key is the first of its block, so only later keys can side with one.
		return nextIsAt(lower.keyOffset) && lower.keyOffset > previous.keyOffset
	}
	return previous.key != "" && previous.keyOffset == lower.keyOffset
}
