package ciformat

import (
	"strings"

	"github.com/wlmsim/wlmsim/internal/safetext"
)

// Message escapes the message of a GitHub Actions annotation.
func Message(text string) string {
	return safetext.Line(strings.NewReplacer("%", "%25", "\r", "%0D", "\n", "%0A").Replace(text))
}

// Property escapes a property of a GitHub Actions annotation, such as its file or title.
func Property(text string) string {
	return strings.NewReplacer(":", "%3A", ",", "%2C").Replace(Message(text))
}

// XMLText replaces carriage returns, and the characters that XML does not allow, with U+FFFD.
func XMLText(text string) string {
	return strings.Map(func(r rune) rune {
		if r < ' ' && r != '\t' && r != '\n' || r == 0xFFFE || r == 0xFFFF {
			return '\uFFFD'
		}
		return r
	}, text)
}
