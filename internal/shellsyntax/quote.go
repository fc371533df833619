package shellsyntax

import (
	"regexp"
	"strings"
)

// POSIX is the name of a system with a POSIX shell. Any name but "windows" has the same effect.
const POSIX = "linux"

const windows = "windows"

// Quote returns a word, quoted if necessary for the shells of the system goos.
//
// On Windows it uses double quotes, the only ones that cmd knows. PowerShell and Git Bash know them too, but
// interpret a dollar sign or a backtick inside them. No spelling of such a word, or of one with a double quote,
// suits all three. Such a word gets single quotes, as on Unix, so that no shell silently substitutes a variable.
func Quote(goos, word string) string {
	plain := "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-./=:+"
	if goos != windows {
		plain += ",@" // On Windows these need quotes, because they are operators in PowerShell.
	}
	if word != "" && strings.Trim(word, plain) == "" {
		return word
	}
	if goos == windows && !strings.ContainsAny(word, "\"$`") {
		// Backslashes before the closing quote are doubled, or the last would escape it.
		return `"` + word + trailingBackslashes(word) + `"`
	}
	return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
}

func trailingBackslashes(word string) string { return word[len(strings.TrimRight(word, `\`)):] }

// Join returns the command line that has these words.
func Join(goos string, words ...string) string {
	quoted := make([]string, len(words))
	for i, word := range words {
		quoted[i] = Quote(goos, word)
	}
	return strings.Join(quoted, " ")
}

// WordPattern is a regular expression for one word that [Quote] has written for any system.
const WordPattern = `(?:"[^"]*"|(?:'[^']*'|\\'|[^ '])+)`

var (
	quotedWord = regexp.MustCompile(WordPattern)
	// singleQuotes captures the text between two single quotes, or an escaped quote.
	singleQuotes = regexp.MustCompile(`'([^']*)'|\\(')`)
)

// Split returns the words of a command line that [Join] has written for any system.
func Split(line string) []string {
	words := quotedWord.FindAllString(line, -1)
	for i, word := range words {
		if word[0] != '"' {
			words[i] = singleQuotes.ReplaceAllString(word, "$1$2")
			continue
		}
		word = strings.Trim(word, `"`)
		words[i] = word[:len(word)-len(trailingBackslashes(word))/2]
	}
	return words
}
