package safetext

import (
	"fmt"
	"io"
	"regexp"
	"strconv"
	"strings"
	"unicode"
)

// [Message] shortens a word or a line that has more bytes than these.
const (
	maxWord = 300
	maxLine = 1000
)

// Line replaces line breaks and all other control characters, except the tab, with U+FFFD.
func Line(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) && r != '\t' {
			return unicode.ReplacementChar
		}
		return r
	}, text)
}

// Name returns a name as it is, or in quotes if it could otherwise be misread. That is the case if it is empty,
// begins or ends with white space, or contains a double quote or an invisible character.
func Name(name string) string {
	unclear := func(r rune) bool { return r == '"' || !unicode.IsPrint(r) }
	if name == "" || name != strings.TrimSpace(name) || strings.ContainsFunc(name, unclear) {
		return strconv.Quote(name)
	}
	return name
}

// Printf writes one line, formatted as by [fmt.Sprintf]. Nothing in the text can start another line, or a command
// that GitHub Actions would execute from its log (see [NoCommands]). A final newline in the format is optional.
func Printf(w io.Writer, format string, args ...any) {
	fmt.Fprintln(w, NoCommands(Line(fmt.Sprintf(strings.TrimSuffix(format, "\n"), args...))))
}

// Message makes an error message safe to print. It applies [Line] and [NoCommands], but keeps the line breaks. It
// also shortens very long words and lines, which usually quote the user's input.
func Message(text string) string {
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		words := strings.Split(elide(line, maxLine), " ")
		for j, word := range words {
			words[j] = elide(word, maxWord)
		}
		lines[i] = Line(strings.Join(words, " "))
	}
	return NoCommands(strings.Join(lines, "\n"))
}

// elide shortens a text that has more than limit bytes. It drops the middle and not the end, because the end of an
// error message often says what is allowed.
func elide(text string, limit int) string {
	if len(text) <= limit {
		return text
	}
	return strings.ToValidUTF8(text[:limit/4]+"..."+text[len(text)-limit/4:], "")
}

var commandStart = regexp.MustCompile(`(?m)^([\t\pZ]*)::`)

// NoCommands breaks up what GitHub Actions would execute as a workflow command: :: at the start
// of a line, also after blanks, and ##[ anywhere.
func NoCommands(text string) string {
	if strings.Contains(text, "::") {
		text = commandStart.ReplaceAllString(text, "${1}: :")
	}
	return strings.ReplaceAll(text, "##[", "## [")
}
