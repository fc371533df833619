package helptext

import (
	"regexp"
	"strings"

	"github.com/wlmsim/wlmsim/internal/columns"
)

const (
	// hang is the additional indentation of the lines that continue a command or an example.
	hang = "  "
	// minTextWidth is the narrowest column in which a definition's text stands beside its term.
	minTextWidth = 36
	// stackedIndent begins the text of a definition that stands below its term.
	stackedIndent = "          "
)

var (
	// commented splits an indented line into its indentation, its code and its comment.
	commented = regexp.MustCompile(`^(\s+)(?:(\S.*?)\s+)?# (.*)$`)
	// argument matches a word of a shell command, with the spaces inside its quotes.
	argument = regexp.MustCompile(`(?:'[^']*'|"[^"]*"|\S)+`)
	// continuation matches a line break within a shell command.
	continuation = regexp.MustCompile(` *\\\n\s*`)
	// margin matches what precedes the prose of a line in a [Sheet]: either a one-word label and its padding, or
	// the ten spaces that align a further line with the text after a label.
	margin = regexp.MustCompile(`^(\w+ {2,}| {10})\S`)
)

// Paragraphs wraps each paragraph of a text to the width. An indented paragraph is taken to hold shell commands,
// and is laid out by [Commands].
func Paragraphs(text string, width int) string {
	var filled []string
	for paragraph := range strings.SplitSeq(strings.TrimSpace(text), "\n\n") {
		if indentOf(paragraph) != "" {
			filled = append(filled, Commands(strings.ReplaceAll(paragraph, "\t", "  "), width))
		} else {
			filled = append(filled, fillWords("", "", strings.Join(strings.Fields(paragraph), " "), width))
		}
	}
	return strings.Join(filled, "\n")
}

// Commands breaks shell commands between their arguments, with a backslash. On an indented line, a comment that does
// not fit after its command goes above the command.
func Commands(text string, width int) string {
	return fitLines(continuation.ReplaceAllString(text, " "), width, func(line string) string {
		const backslash = ` \`
		indent := indentOf(line)
		arguments := argumentsOf(line, width-len(indent+hang+backslash))
		lines := fill(indent, indent+hang, arguments, width-len(backslash))
		return strings.Join(lines, backslash+"\n") + "\n"
	})
}

// argumentsOf splits a command into parts that each end in a space. A flag or redirection stays with
// the word after it, if the two fit into the width.
func argumentsOf(command string, width int) (parts []string) {
	takesValue := false
	for _, word := range argument.FindAllString(command, -1) {
		isOption := word[0] == '-' || word == ">" || word == "|"
		if last := len(parts) - 1; takesValue && !isOption && columns.Width(parts[last]+word) <= width {
			parts[last] += word + " "
		} else {
			parts = append(parts, word+" ")
		}
		takesValue = isOption
	}
	return parts
}

// Sheet lays out a quick reference, such as that of wlmsim help scenario, by wrapping each line separately. A line
// is prose if it begins at the left edge, with or without a label, or is indented to align with the text after a
// label. Any other indented line is an example, which is broken between its columns or after a comma if possible.
func Sheet(text string, width int) string {
	return fitLines(text, width, func(line string) string {
		if match := margin.FindStringSubmatch(line); match != nil {
			label := match[1]
			return fillWords(label, columns.Pad("", len(label)), line[len(label):], width)
		}
		indent := indentOf(line)
		if indent == "" {
			return fillWords("", "", line, width)
		}
		// Indent continuation lines more than the keys of a YAML list item, so that they are not read as further
		// keys.
		rest := indent + hang + hang
		parts := splitToFit(line[len(indent):], width-len(rest), "  ", ", ", " ")
		return strings.Join(fill(indent, rest, parts, width), "\n") + "\n"
	})
}

// splitToFit splits a text that is too wide after each occurrence of the first separator. Parts that are still too
// wide are split at the next separator, and so on.
func splitToFit(text string, width int, separators ...string) (parts []string) {
	if len(separators) == 0 || columns.Width(text) <= width {
		return []string{text}
	}
	for part := range strings.SplitAfterSeq(text, separators[0]) {
		parts = append(parts, splitToFit(part, width, separators[1:]...)...)
	}
	return parts
}

// Definition is a row of a list, such as a flag and its description.
type Definition struct {
	Term string // with its indentation
	Text string
}

// Definitions lays out a list with its texts aligned in a column beside the terms. If that column would be too
// narrow, each text goes below its term.
func Definitions(list []Definition, width int) string {
	column := 0
	for _, d := range list {
		column = max(column, columns.Width(d.Term)+columns.Gap)
	}
	var w strings.Builder
	for _, d := range list {
		if width-column < minTextWidth {
			w.WriteString(strings.TrimRight(d.Term, " ") + "\n" + fillWords(stackedIndent, stackedIndent, d.Text, width))
		} else {
			w.WriteString(fillWords(columns.Pad(d.Term, column), columns.Pad("", column), d.Text, width))
		}
	}
	return w.String()
}

// fitLines leaves the lines that fit the width unchanged. If an indented line is too wide, its "# comment" moves to
// lines of its own above the code. What is still too wide is passed through wrap.
func fitLines(text string, width int, wrap func(line string) string) string {
	var w strings.Builder
	for line := range strings.Lines(text) {
		line = strings.TrimSuffix(line, "\n")
		if match := commented.FindStringSubmatch(line); match != nil && columns.Width(line) > width {
			indent, code, comment := match[1], match[2], match[3]
			w.WriteString(fillWords(indent+"# ", indent+"# ", comment, width))
			if code == "" {
				continue
			}
			line = indent + code
		}
		if columns.Width(line) <= width {
			w.WriteString(line + "\n")
		} else {
			w.WriteString(wrap(line))
		}
	}
	return w.String()
}

func fillWords(first, rest, text string, width int) string {
	return strings.Join(fill(first, rest, strings.SplitAfter(text, " "), width), "\n") + "\n"
}

// fill puts as many parts on each line as fit, and at least one. A part ends with the spaces that
// follow it. The first line begins with first, and the others with rest.
func fill(first, rest string, parts []string, width int) (lines []string) {
	line := first
	for i, part := range parts {
		visible := strings.TrimRight(part, " ")
		if i > 0 && visible != "" && columns.Width(line+visible) > width {
			lines = append(lines, strings.TrimRight(line, " "))
			line, part = rest, strings.TrimLeft(part, " ")
		}
		line += part
	}
	return append(lines, strings.TrimRight(line, " "))
}

func indentOf(line string) string { return line[:len(line)-len(strings.TrimLeft(line, " \t"))] }
