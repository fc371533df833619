package swallowed

import (
	"regexp"
	"slices"
	"strings"
)

var (
	stringOrComment = regexp.MustCompile(`"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|` + "`[^`]*`" + `|(?s:/\*.*?\*/)|//.*`)
	nonSpace        = regexp.MustCompile(`\S`)
)

// splitComments returns a typed expression without its comments, and those that begin with "//".
//
// YAML joins most lines, so such a comment can span several of the typed ones. It has as many visible characters as
// its counterpart in the parsed value, whose spaces and tabs differ. The translation of version 1 keeps no
// comments, which then run to the end.
func splitComments(typed, parsed string) (code string, comments []string) {
	counterparts := slices.DeleteFunc(stringOrComment.FindAllString(parsed, -1), func(match string) bool {
		return !strings.HasPrefix(match, "//")
	})
	for {
		at := stringOrComment.FindStringIndex(typed)
		if at == nil {
			return code + typed, comments
		}
		code += typed[:at[0]]
		rest, length := typed[at[0]:], at[1]-at[0]

		switch {
		case strings.HasPrefix(rest, "//"):
			length = len(rest)
			if i := len(comments); i < len(counterparts) {
				visible := nonSpace.FindAllStringIndex(rest, len(nonSpace.FindAllString(counterparts[i], -1)))
				length = visible[len(visible)-1][1]
			}
			comments = append(comments, rest[:length])
		case strings.HasPrefix(rest, "/*"):
			code += " "
		default:
			code += rest[:length]
		}
		typed = rest[length:]
	}
}
