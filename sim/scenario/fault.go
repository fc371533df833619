package scenario

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/internal/safetext"
)

// MaxFaults is the maximum number of errors that [Faults.Error] shows.
const MaxFaults = 100

// shownRunes is the maximum length of a line that an error shows.
const shownRunes = 160

// shownWords is the maximum number of alternatives that a "want one of ..." error lists. It is
// chosen so that lists of the format's own keywords are shown in full.
const shownWords = 30

// Fault is a validation error with its position in a file. It is unrelated to the faults that steps
// inject.
type Fault struct {
	File    string
	Line    int // Line is the line number, starting at 1.
	Col     int // Col is the column in characters, starting at 1.
	Message string
	Text    string // Text is the offending source line, or the whole --set argument.
}

// Faults are all errors of a file, sorted by place. [Parse], [Read] and [ParseTrace]
// return no other type of error for an invalid file.
type Faults []Fault

// Error lists the errors as file:line:col: message, each with its line and a caret under
// the place.
func (fs Faults) Error() string {
	var b strings.Builder
	for i, f := range fs {
		if i == MaxFaults {
			fmt.Fprintf(&b, "and %d more\n", len(fs)-MaxFaults)
			break
		}
		b.WriteString(f.String())
	}
	return strings.TrimSuffix(b.String(), "\n")
}

// String returns the error as [Faults.Error] shows it, with a final newline.
func (f Fault) String() string {
	text, col := window([]rune(f.Text), f.Col)
	return fmt.Sprintf("%s:%d:%d: %s\n    %s\n    %s^\n", safetext.Line(f.File), f.Line, f.Col,
		safetext.Message(safetext.Line(f.Message)), safetext.Line(string(text)), indent(text, col))
}

// window returns the part of a long line around col, and the position of col in it.
func window(text []rune, col int) ([]rune, int) {
	if len(text) <= shownRunes {
		return text, col
	}
	from := max(0, min(col-shownRunes/2, len(text)-shownRunes))
	return text[from : from+shownRunes], col - from
}

// indent returns the space before the caret. Tabs stay tabs, so that it lines up.
func indent(text []rune, col int) string {
	return strings.Map(func(r rune) rune {
		if r == '\t' {
			return r
		}
		return ' '
	}, string(text[:max(0, min(col-1, len(text)))]))
}

func comparePlaces(a, b Fault) int {
	return cmp.Or(cmp.Compare(a.File, b.File), cmp.Compare(a.Line, b.Line), cmp.Compare(a.Col, b.Col))
}

func (fs Faults) sorted() Faults {
	slices.SortStableFunc(fs, comparePlaces)
	return fs
}

// orNil returns the errors sorted by position, or a nil error if there are none.
func (fs Faults) orNil() error {
	if len(fs) == 0 {
		return nil
	}
	return fs.sorted()
}

// unknown returns the error for a word that is not allowed, with the most similar word
// or a list of the allowed ones.
func unknown(what, word string, allowed []string) string {
	return fmt.Sprintf("unknown %s %q: %s", what, word, suggestion(word, allowed))
}

// suggestion says what to write instead of a word that is not allowed.
func suggestion(word string, allowed []string) string {
	if near := Nearest(word, allowed); near != "" {
		return fmt.Sprintf("did you mean %q?", near)
	}
	if len(allowed) == 0 {
		return "none is defined"
	}
	return "want one of " + safetext.List(allowed, shownWords)
}

// Nearest returns the allowed word that differs from word by a typing mistake, or "".
func Nearest(word string, allowed []string) string {
	best, least := "", 1+min(2, len([]rune(word))/3)
	for _, a := range allowed {
		if d := distance([]rune(strings.ToLower(word)), []rune(strings.ToLower(a))); d < least {
			best, least = a, d
		}
	}
	return best
}

// distance counts the insertions, deletions, replacements and swaps of
// neighbours that turn a into b.
func distance(a, b []rune) int {
	if len(a) > 64 || len(b) > 64 {
		// Skip the quadratic computation: a text this long is unlikely to be a misspelt name.
		return 64
	}
	rows := make([][]int, len(a)+1)
	for i := range rows {
		rows[i] = make([]int, len(b)+1)
		for j := range rows[i] {
			switch {
			case i == 0:
				rows[i][j] = j
			case j == 0:
				rows[i][j] = i
			default:
				rows[i][j] = prefixDistance(rows, a, b, i, j)
			}
		}
	}
	return rows[len(a)][len(b)]
}

// prefixDistance returns the edit distance between a[:i] and b[:j]. rows must already hold the
// distances between all shorter prefixes.
func prefixDistance(rows [][]int, a, b []rune, i, j int) int {
	change := 1
	if a[i-1] == b[j-1] {
		change = 0
	}
	d := min(rows[i-1][j]+1, rows[i][j-1]+1, rows[i-1][j-1]+change)
	if i > 1 && j > 1 && a[i-1] == b[j-2] && a[i-2] == b[j-1] {
		d = min(d, rows[i-2][j-2]+1)
	}
	return d
}
