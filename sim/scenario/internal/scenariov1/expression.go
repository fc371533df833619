package scenariov1

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/expr-lang/expr/file"
	"github.com/expr-lang/expr/parser"
	"github.com/expr-lang/expr/parser/lexer"
)

// maxExpression is the maximum length of an expression in bytes, in version 1 as in the current
// format.
const maxExpression = 2000

// functions describes how each function of version 1 becomes a dotted path. For example,
// bucket_peak("d1", "g") becomes permits.d1.g.peak.
var functions = map[string]struct {
	head, tail string // The translated path is head, then the arguments, then tail.
	min, max   int    // min and max bound the number of arguments.
	usage      string
}{
	"stats":       {"stats", "", 1, 2, "(group) or (node, group)"},
	"outcomes":    {"outcomes", "", 1, 2, "(node) or (node, group)"},
	"permits":     {"permits", "", 2, 2, "(node, group)"},
	"state":       {"state", "", 1, 1, "(node)"},
	"bucket_peak": {"permits", ".peak", 2, 2, "(node, group)"},
}

// loadFields maps the version 1 names of a load's result fields to the current fields with the same
// meaning. For example, "throttled" used to count every 429, and "latency" used to include failed
// searches.
var loadFields = map[string]string{
	"completed":       "served",
	"cancelled":       "gave_up",
	"throttled":       "status_429",
	"throttled_share": "status_429_share",
	"failed":          "status_other",
	"latency":         "latency_all",
}

// Expression translates a version 1 expression to the current syntax. It replaces individual tokens
// instead of reformatting, so that users recognize the result. An expression with a syntax error is
// returned unchanged; package scenario reports the error.
func Expression(text string) (string, error) {
	if len(text) > maxExpression || !parses(text) {
		return text, nil
	}
	tokens, err := lexer.Lex(file.NewSource(text))
	if err != nil {
		return text, err
	}
	// Drop the last token, which marks the end of the input.
	e := &expression{source: []rune(text), tokens: tokens[:len(tokens)-1]}
	translated := e.span(0, len(e.tokens))
	return translated, e.err
}

func parses(text string) bool {
	_, err := parser.Parse(text)
	return err == nil
}

// expression holds the source and tokens of a version 1 expression while it is being translated.
type expression struct {
	source []rune
	tokens []lexer.Token
	err    error
}

// is reports whether token i exists, is not a string literal, and equals one of values.
func (e *expression) is(i int, values ...string) bool {
	return i >= 0 && i < len(e.tokens) && e.tokens[i].Kind != lexer.String && slices.Contains(values, e.tokens[i].Value)
}

// span returns the translation of e.tokens[from:to].
func (e *expression) span(from, to int) string {
	var b strings.Builder
	for i := from; i < to; {
		if i > from {
			b.WriteString(e.gapBefore(i))
		}
		text, next := e.term(i)
		b.WriteString(text)
		i = next
	}
	return b.String()
}

// gapBefore returns the whitespace to write before token i. It keeps existing gaps, and adds spaces
// around the binary operators - and %, because the current syntax reads a-b as one name and 5% as a
// percentage.
func (e *expression) gapBefore(i int) string {
	if e.tokens[i-1].To < e.tokens[i].From || e.needsSpaces(i-1) || e.needsSpaces(i) {
		return " "
	}
	return ""
}

func (e *expression) needsSpaces(i int) bool {
	return e.is(i, "-", "%") && i > 0 && e.tokens[i-1].Kind != lexer.Operator && !e.is(i-1, "(", "[")
}

// term translates the token or the call at i, and returns the index after it.
func (e *expression) term(i int) (text string, next int) {
	t := e.tokens[i]
	called := t.Kind == lexer.Identifier && e.is(i+1, "(") && !e.is(i-1, ".", "?.")
	switch {
	case called && t.Value == "duration":
		return e.duration(i)
	case called && functions[t.Value].head != "":
		return e.call(i)
	case loadFields[t.Value] == "":
	case t.Kind == lexer.Identifier && e.is(i-1, ".", "?.") && e.endsLoad(i-2):
		return loadFields[t.Value], i + 1
	case t.Kind == lexer.String && e.is(i-1, "[") && e.endsLoad(i-2):
		return fmt.Sprintf("%q", loadFields[t.Value]), i + 1
	}
	return string(e.source[t.From:t.To]), i + 1
}

// endsLoad reports whether the operand that ends at token i may be a load's result, such as load.a.
// The field that follows it may then need renaming.
func (e *expression) endsLoad(i int) bool {
	if e.namesLoad(i) {
		return true
	}
	if e.is(i, "load", "shards") {
		return false
	}
	// The expression may use a load indirectly, as in "let l = load.a; l.failed". If it does,
	// assume that this operand is a load, unless it is a call of outcomes(...), whose fields have
	// the same names but must not be renamed.
	stored := false
	for k := range e.tokens {
		if e.is(k, "outcomes") && e.is(k+1, "(") {
			if _, next := e.arguments(k); next == i+1 {
				return false
			}
		}
		stored = stored || e.namesLoad(k) && !e.is(k+1, ".", "?.", "[")
	}
	return stored
}

// namesLoad reports whether load.NAME or load["NAME"] ends at token i.
func (e *expression) namesLoad(i int) bool {
	return e.is(i-2, "load") && e.is(i-1, ".", "?.") || e.is(i-3, "load") && e.is(i-2, "[") && e.is(i, "]")
}

// argument locates one argument of a call: it consists of tokens[from:to].
type argument struct{ from, to int }

// arguments returns the arguments of the call at i, and the index after the call.
func (e *expression) arguments(i int) (args []argument, next int) {
	from, depth := i+2, 1
	for next = from; next < len(e.tokens) && depth > 0; next++ {
		if e.is(next, "(", "[", "{") {
			depth++
		} else if e.is(next, ")", "]", "}") {
			depth--
		}
		if next > from && (depth == 0 || depth == 1 && e.is(next, ",")) {
			args = append(args, argument{from, next})
			from = next + 1
		}
	}
	return args, next
}

// literal returns the text of an argument that is a string literal, or "".
func (e *expression) literal(a argument) string {
	if a.to == a.from+1 && e.tokens[a.from].Kind == lexer.String {
		return e.tokens[a.from].Value
	}
	return ""
}

var plainName = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]*$`)

// call turns stats("d1", "a b") into stats.d1["a b"], and so on.
func (e *expression) call(i int) (text string, next int) {
	f := functions[e.tokens[i].Value]
	args, next := e.arguments(i)
	if len(args) < f.min || len(args) > f.max {
		e.err = fmt.Errorf("%s takes the arguments %s", e.tokens[i].Value, f.usage)
	}
	text = f.head
	for _, a := range args {
		// Use dot notation for an identifier, and brackets otherwise. The call of parses rules out
		// keywords such as "in".
		if name := e.literal(a); plainName.MatchString(name) && parses(name) {
			text += "." + name
		} else {
			text += "[" + e.span(a.from, a.to) + "]"
		}
	}
	return text + f.tail, next
}

// duration turns duration("2s") into 2s.
func (e *expression) duration(i int) (text string, next int) {
	args, next := e.arguments(i)
	if len(args) == 1 {
		text = e.literal(args[0])
	}
	d, err := time.ParseDuration(text)
	switch {
	case err != nil:
		e.err = errors.New(`duration takes one quoted argument, such as "250ms" or "1m30s"`)
	case d < 0:
		return "(0s - " + d.Abs().String() + ")", next
	}
	return d.String(), next
}
