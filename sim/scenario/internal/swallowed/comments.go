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

// splitComments separates an expression into its code and its "//" comments. It drops "/* */" comments. typed is
// the expression as it was typed, and parsed is the value that YAML has made of it.
//
// YAML joins most lines, so a "//" comment can run over several typed lines. To find its end, splitComments counts
// the visible characters of the same comment in parsed. Spaces and tabs are not counted, because they differ
// between the two texts. If a file was translated from version 1, parsed has no comments, and a comment is taken
// to run to the end of typed.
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
