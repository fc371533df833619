package safeyaml

import (
	"cmp"
	"errors"
	"fmt"
	"math"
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
	isItem bool   // isItem is true if the line begins with the dash of a list item.
	key    string // key is "" if the line does not begin with a key.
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
		indent := len(raw) - len(strings.TrimLeft(raw, " "))
		l := line{number: number, isItem: strings.HasPrefix(raw[indent:], "- "), indent: indent, keyOffset: indent}
		if m := keyPattern.FindStringSubmatch(strings.TrimRight(raw, "\r\n")); m != nil {
			value, _, _ := strings.Cut(m[4], " #")
			l.key, l.value = m[3], strings.TrimSpace(value)
			l.keyOffset += len(m[2])
		}
		lines = append(lines, l)
	}
	return lines
}

// blameIndentation replaces a syntax error that comes from keys or list items that do not line up, and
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
	if i < 0 || i+1 >= len(lines) {
		return err
	}

	upper, lower := lines[i], lines[i+1]
	if lower.isItem && e.Message == unexpectedText && e.Column <= lower.indent+1 {
		return cmp.Or(blameItem(lines[:i+1], lower, lines[i+2:]), err)
	}
	if lower.key == "" || upper.key == "" && !upper.isItem {
		return err
	}
	valueHasColon := strings.Contains(upper.value+" ", ": ")
	joinsValue := e.Message == unexpectedColon && upper.value != "" && !valueHasColon && lower.indent > upper.keyOffset
	startsBadly := e.Message == unexpectedText && e.Column <= lower.keyOffset+len(lower.key)+1 &&
		(upper.key == "" || lower.keyOffset != upper.keyOffset)
	if !joinsValue && !startsBadly {
		return err
	}

	wrong, other := lower, upper
	if upper.key != "" && upperHasMoved(lines[:i], upper, lower, lines[i+2:]) {
		wrong, other = upper, lower
	} else if startsBadly {
		var found bool
		if other, found = nearestOpenKey(lines[:i+1], lower); !found {
			return err
		}
	}
	message := fmt.Sprintf("wrong indentation: key %q starts in column %d, but key %q on line %d starts in column %d; "+
		"line up the keys that belong together", wrong.key, wrong.keyOffset+1, other.key, other.number, other.keyOffset+1)
	if joinsValue && wrong == lower && strings.Contains(upper.value, " ") {
		message += ", or quote the text if this line continues it"
	}
	return &Error{Line: wrong.number, Column: wrong.keyOffset + 1, Message: message}
}

// nearestOpenKey returns the earlier key that a misplaced key most likely belongs beside. Of the keys whose blocks
// are still open, that is the one in the nearest column. It returns false if the key is in such a column already.
func nearestOpenKey(before []line, misplaced line) (nearest line, found bool) {
	distance := func(l line) int { return max(l.keyOffset-misplaced.keyOffset, misplaced.keyOffset-l.keyOffset) }
	// A key with children is likelier to be an outer one, which decides between two columns that are equally near.
	hasChildren := misplaced.opensBlock() || strings.HasPrefix(misplaced.value, "[") || strings.HasPrefix(misplaced.value, "{")
	innermost := math.MaxInt
	for _, l := range slices.Backward(before) {
		if l.key == "" || l.keyOffset >= innermost {
			continue
		}
		innermost = l.keyOffset
		if !found || distance(l) < distance(nearest) || (distance(l) == distance(nearest) && hasChildren) {
			nearest, found = l, true
		}
	}
	return nearest, found && distance(nearest) > 0
}

// blameItem returns the error for a list item whose dash does not line up with the nearest list that is still open,
// or nil if there is no such list. The first item of a list gets the blame if the later items agree with each other.
func blameItem(before []line, item line, after []line) error {
	distance := func(l line) int { return max(l.indent-item.indent, item.indent-l.indent) }
	nearest, innermost := -1, math.MaxInt
	for i, l := range slices.Backward(before) {
		if l.isItem && l.indent <= innermost && (nearest < 0 || distance(l) < distance(before[nearest])) {
			nearest = i
		}
		innermost = min(innermost, l.indent)
		if !l.isItem && l.indent == 0 { // Any earlier list belongs to another key of the top level.
			break
		}
	}
	if nearest < 0 || distance(before[nearest]) == 0 {
		return nil
	}

	wrong, other := item, before[nearest]
	isFirst := nearest > 0 && before[nearest-1].opensBlock()
	nextAgrees := len(after) > 0 && after[0].isItem && after[0].indent == item.indent
	if isFirst && (nextAgrees || other.indent%2 > item.indent%2) {
		wrong, other = other, wrong
	}
	message := fmt.Sprintf("wrong indentation: this list item starts in column %d, but the item on line %d starts in column %d; "+
		"line up the items that belong together", wrong.indent+1, other.number, other.indent+1)
	return &Error{Line: wrong.number, Column: wrong.indent + 1, Message: message}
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
	case previous.key != "" && !previous.opensBlock() && previous.keyOffset == upper.keyOffset: // Two keys agree.
		return false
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
