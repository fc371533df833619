package english

import (
	"fmt"
	"strconv"
	"strings"
)

// List joins names with commas. The argument most limits how many names it writes. It counts the others, as in
// "m1, m2 and 3 more".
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
	return strconv.Itoa(n) + " " + inflect(n, noun)
}

// CountWithCommas is like [Count], but writes the number as [Thousands] does, as in "5,119 schedules".
func CountWithCommas(n int, noun string) string {
	return Thousands(n) + " " + inflect(n, noun)
}

// CountWithArticle is like [Count], but writes "a" instead of 1, as in "a known bug". It never writes "an".
func CountWithArticle(n int, noun string) string {
	if n == 1 {
		return "a " + noun
	}
	return Count(n, noun)
}

// inflect returns the noun itself if n is 1, and otherwise its plural. It adds "es" after "ch" and "s" after
// anything else, so it is wrong for nouns such as "process" and "retry".
func inflect(n int, noun string) string {
	switch {
	case n == 1:
		return noun
	case strings.HasSuffix(noun, "ch"):
		return noun + "es"
	}
	return noun + "s"
}

// Thousands writes a count with commas, as in "5,119".
func Thousands(n int) string {
	text := strconv.Itoa(n)
	for i := len(text) - 3; i > 0; i -= 3 {
		text = text[:i] + "," + text[i:]
	}
	return text
}
