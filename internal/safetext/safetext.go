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

// Line replaces line breaks and all other control characters except the tab.
func Line(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) && r != '\t' {
			return unicode.ReplacementChar
		}
		return r
	}, text)
}

// Name quotes a name only if a reader could not tell it from another without quotes: if it is empty, or has
// an outer blank, a quote or an invisible character.
func Name(name string) string {
	unclear := func(r rune) bool { return r == '"' || !unicode.IsPrint(r) }
	if name == "" || name != strings.TrimSpace(name) || strings.ContainsFunc(name, unclear) {
		return strconv.Quote(name)
	}
	return name
}

// List joins names with commas. After the first most, it only says how many more there are.
func List(names []string, most int) string {
	if more := len(names) - most; more > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:most], ", "), more)
	}
	return strings.Join(names, ", ")
}

// Enumerate joins all items as a sentence does, as in "m1, m2 and m3".
func Enumerate(items []string) string {
	last := len(items) - 1
	if last < 1 {
		return strings.Join(items, "")
	}
	return strings.Join(items[:last], ", ") + " and " + items[last]
}

// Count returns a number and its noun, such as "1 run" or "2 searches".
func Count(n int, noun string) string {
	switch {
	case n == 1:
		return "1 " + noun
	case strings.HasSuffix(noun, "ch"):
		return fmt.Sprintf("%d %ses", n, noun)
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

// Thousands writes a count with commas, as in "5,119".
func Thousands(n int) string {
	text := strconv.Itoa(n)
	for i := len(text) - 3; i > 0; i -= 3 {
		text = text[:i] + "," + text[i:]
	}
	return text
}

// Printf writes one line, formatted as by [fmt.Sprintf]. Nothing in it can start another line or a
// workflow command. A final newline in the format is optional.
func Printf(w io.Writer, format string, args ...any) {
	fmt.Fprintln(w, NoCommands(Line(fmt.Sprintf(strings.TrimSuffix(format, "\n"), args...))))
}

// Message makes each line of an error harmless, and shortens the input that it quotes.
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

// elide drops the middle of a text that is over a limit, since its end often says what is allowed.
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
