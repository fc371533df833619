package safeyaml

import (
	"regexp"
	"slices"
	"strings"
)

// keyPattern matches a line that begins with a key. Its groups are the indentation, the dash of a list
// item, the key with any quotes, and the rest of the line.
var keyPattern = regexp.MustCompile(`^( *)(- +)?([\pL\pN_][^:#,[\]{}]*|"[^"]+"|'[^']+'):( .*)?$`)

// anchorsAndTags matches what may stand between a key and its value, as in "alice: &admin".
var anchorsAndTags = regexp.MustCompile(`^([&!]\S*( +|$))+`)

// quoted matches a string in quotes. [unclosedBrackets] removes such strings, because a bracket inside one opens
// nothing.
var quoted = regexp.MustCompile(`"[^"]*"|'[^']*'`)

// line is a line of text that is neither blank nor a comment. If it has neither a dash nor a key, it is part of a value.
type line struct {
	number int
	isItem bool   // isItem is true if the line begins with the dash of a list item.
	key    string // key includes its quotes, if any. It is "" if the line does not begin with a key.
	value  string // value is the text after the key, or after the dash if there is no key, without a comment.
	// indent counts the leading spaces. keyOffset is where the key starts, which is after the dash in "- key:
	// value".
	indent, keyOffset int
	// list and mapping are set by [arrange]. They identify the blocks to which the line's dash and key belong,
	// by the number of the block's first line. Both are 0 if the line fits into no block.
	list, mapping int
}

func (l *line) keyName() string   { return strings.Trim(l.key, `"'`) }
func (l *line) opensBlock() bool  { return l.startsEntry() && l.value == "" }
func (l *line) startsEntry() bool { return l.key != "" || l.isItem }

// isMisfit reports whether the line begins with a key or a dash, but [arrange] has found no block for it.
func isMisfit(l line) bool { return l.startsEntry() && l.list == 0 && l.mapping == 0 }

func (l *line) shift(spaces int) {
	l.indent += spaces
	l.keyOffset += spaces
}

// toggleDash adds or removes the dash before the line's key, and keeps the line's indentation.
func (l *line) toggleDash() {
	l.isItem = !l.isItem
	l.keyOffset = l.indent
	if l.isItem {
		l.keyOffset += len("- ")
	}
}

func contentLines(text string) (lines []line) {
	number := 0
	openBrackets := 0
	// While the lines may belong to a multi-line string (after | or >), a line is part of that string if it is
	// indented further than literalOffset. Otherwise literalOffset is -1.
	literalOffset := -1
	for raw := range strings.Lines(text) {
		number++
		content := strings.TrimSpace(raw)
		if content == "" || content[0] == '#' {
			continue
		}
		indent := len(raw) - len(strings.TrimLeft(raw, " "))
		l := line{number: number, indent: indent, keyOffset: indent}
		switch {
		case openBrackets > 0:
			openBrackets += unclosedBrackets(content)
		case literalOffset >= 0 && indent > literalOffset:
			if above := lines[len(lines)-1]; above.startsEntry() { // The string's first line sets its indentation.
				literalOffset = indent - 1
			}
		default:
			value, isItem := strings.CutPrefix(content+" ", "- ")
			l.isItem = isItem
			if m := keyPattern.FindStringSubmatch(strings.TrimRight(raw, "\r\n")); m != nil && !isProse(m[3], m[4]) {
				l.key, value = m[3], m[4]
				l.keyOffset += len(m[2])
			}
			value, _, _ = strings.Cut(" "+value, " #")
			l.value = anchorsAndTags.ReplaceAllString(strings.TrimSpace(value), "")

			openBrackets, literalOffset = 0, -1
			if startsWithAny(l.value, "[{") {
				openBrackets = unclosedBrackets(l.value)
			} else if startsWithAny(l.value, "|>") {
				literalOffset = l.keyOffset
			}
		}
		lines = append(lines, l)
	}
	return lines
}

// isProse reports whether a line that has the form "key: value" more likely continues a text or a comment, as in
// "so beware: it is slow". An unquoted key of several words, such as a group's name, usually has a mapping or a
// list for its value.
func isProse(key, value string) bool {
	value = strings.TrimSpace(value)
	return isSeveralWords(key) && value != "" && !startsWithAny(value, "[{&#")
}

// isSeveralWords reports whether a key has a space, and is not in quotes.
func isSeveralWords(key string) bool { return strings.Contains(key, " ") && !startsWithAny(key, `"'`) }

func startsWithAny(text, characters string) bool { return strings.IndexAny(text, characters) == 0 }

// unclosedBrackets returns how many more brackets and braces a line opens than it closes.
func unclosedBrackets(text string) int {
	text, _, _ = strings.Cut(quoted.ReplaceAllString(text, ""), " #")
	return strings.Count(text, "[") + strings.Count(text, "{") - strings.Count(text, "]") - strings.Count(text, "}")
}

// block is a list or mapping that is written with indentation instead of brackets.
type block struct {
	offset      int // offset is the indentation of the block's dashes or keys.
	isList      bool
	first, last int // first and last are the indexes of the lines that start its first and its latest entry.
}

// misfitCost is what a line that fits into no block adds to the score of [arrange]. It is high enough to outweigh
// any unusual but valid indentation nearby.
const misfitCost = 100

// arrange sets the list and mapping of each line to the [block] that its indentation puts it in. It returns the
// blocks that are open at the end, outermost first, and a score for how odd the indentation is. The score is 0 if
// every block is indented alike and no key lacks a value.
func arrange(lines []line) (open []block, oddity int) {
	// These maps count the blocks by their step, which is how much further a block is indented than its key. A
	// step of two spaces starts with a count of 1, so that it is the most common step in a short file.
	mappingSteps, listSteps := map[int]int{2: 1}, map[int]int{}
	var parent *line // This is the line above, if it has a key without a value.
	for i := range lines {
		l := &lines[i]
		l.list, l.mapping = 0, 0
		if !l.startsEntry() {
			parent = nil
			continue
		}

		opened := block{offset: l.indent, isList: l.isItem, first: i}
		switch {
		case len(open) == 0:
			oddity += min(l.indent, 1)
			open = append(open, opened)
		case parent != nil && l.isItem && l.indent >= parent.keyOffset:
			listSteps[l.indent-parent.keyOffset]++
			open = append(open, opened)
		case parent != nil && l.indent > parent.keyOffset:
			mappingSteps[l.indent-parent.keyOffset]++
			open = append(open, opened)
		default:
			at := slices.IndexFunc(open, func(b block) bool { return b.offset == l.indent && b.isList == l.isItem })
			if at < 0 {
				oddity += misfitCost
				continue
			}
			if parent != nil {
				oddity++
			}
			open = open[:at+1]
		}

		own := &open[len(open)-1]
		own.last = i
		if l.isItem {
			l.list = lines[own.first].number
		} else {
			l.mapping = lines[own.first].number
		}
		if l.isItem && l.key != "" { // The item is a mapping, which begins with this key.
			l.mapping = l.number
			open = append(open, block{offset: l.keyOffset, first: i, last: i})
		}
		parent = nil
		if l.opensBlock() {
			parent = l
		}
	}

	for step, count := range listSteps {
		if step != 0 && mappingSteps[step] == 0 { // A list is indented like a mapping, or not at all.
			oddity += count
		}
	}
	return open, oddity + outliers(mappingSteps) + outliers(listSteps)
}

// outliers returns how many of the counted values differ from the most common one.
func outliers(counts map[int]int) int {
	total, most := 0, 0
	for _, count := range counts {
		total += count
		most = max(most, count)
	}
	return total - most
}
