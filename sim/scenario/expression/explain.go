package expression

import (
	"errors"
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/expr-lang/expr/file"
	"github.com/expr-lang/expr/parser"

	"github.com/wlmsim/wlmsim/internal/spelling"
)

// explain converts a compile error of the Expr library into a message for the scenario's author. It
// also returns the error's column within text.
func (n *Names) explain(text string, err error) (col int, why string) {
	if _, bad := parser.Parse(escapeTokens(text)); bad != nil {
		if col, why := commonSyntaxError(text); why != "" {
			return col, why
		}
	}
	message, _, _ := strings.Cut(err.Error(), "\n")
	if at, ok := errors.AsType[*file.Error](err); ok {
		col, message = at.Column, at.Message
	}
	return col, n.reworded(unescapeTokens(message))
}

// InQuotes matches a string in an expression, with its quotes.
var InQuotes = regexp.MustCompile("\"[^\"]*\"|'[^']*'|`[^`]*`")

var (
	singleEquals    = regexp.MustCompile(`(?:^|[^=!<>])(=)(?:[^=]|$)`)
	spaceBeforeUnit = regexp.MustCompile(`[0-9.]+ +(%|(?:ns|us|µs|ms|s|m|h)\b)`)
)

// commonSyntaxError looks for two frequent errors in an expression: = instead of ==, and a space
// before a unit, as in "5 ms". It returns the column and a message, or "" if it finds neither.
func commonSyntaxError(text string) (col int, why string) {
	bare := InQuotes.ReplaceAllStringFunc(text, func(s string) string { return strings.Repeat(" ", len(s)) })
	if at := singleEquals.FindStringSubmatchIndex(bare); at != nil {
		return utf8.RuneCountInString(text[:at[2]]), "= is not a comparison: use =="
	}
	if at := spaceBeforeUnit.FindStringSubmatchIndex(bare); at != nil {
		advice := "remove the space between the number and its unit, as in 5" + text[at[2]:at[3]]
		return utf8.RuneCountInString(text[:at[0]]), advice
	}
	return 0, ""
}

// These patterns match the messages of the Expr library that [Names.reworded] replaces.
var (
	noName             = regexp.MustCompile(`^unknown name (\S+)`)
	noField            = regexp.MustCompile(`^type (.+) has no field (\S+)`)
	incompletePath     = regexp.MustCompile(`arguments to call (stats|outcomes|permits|state)$`)
	mismatchedOperands = regexp.MustCompile(`^invalid operation: (\S+) \(mismatched types (.+) and (.+)\)`)
	mismatchedOperand  = regexp.MustCompile(`^invalid operation: (\S+) \(mismatched type (.+)\)`)
	mismatchedListItem = regexp.MustCompile(`^cannot use (.+) as type .+ in array`)
	unexpectedEnd      = regexp.MustCompile(`^unexpected token EOF`)
	unexpected         = regexp.MustCompile(`^unexpected token \w+\("(.*)"\)`)
	badPeriod          = regexp.MustCompile(`has no method (From|Until|During)\b`)
	notBool            = regexp.MustCompile(`^expected bool, but got (.+)`)
)

func (n *Names) reworded(message string) string {
	var m []string
	is := func(pattern *regexp.Regexp) bool {
		m = pattern.FindStringSubmatch(message)
		return m != nil
	}

	switch {
	case is(noName):
		return n.unknown(m[1])
	case is(noField):
		return n.unknownField(m[1], m[2])
	case is(incompletePath):
		return fmt.Sprintf("%s is missing a name: write %s", m[1], metricRoots[m[1]].usage)
	case is(mismatchedOperands):
		return fmt.Sprintf("cannot use %s with %s and %s", m[1], n.describe(m[2]), n.describe(m[3]))
	case is(mismatchedOperand):
		return fmt.Sprintf("cannot use %s with %s", m[1], n.describe(m[2]))
	case is(mismatchedListItem):
		return "the list cannot contain " + n.describe(m[1])
	case is(badPeriod):
		return "a period of a load is written " + periodUsage
	case is(unexpectedEnd):
		return "unexpected end of expression"
	case is(unexpected):
		return fmt.Sprintf("unexpected %q", m[1])
	case is(notBool):
		return "must be true or false, but is " + n.describe(m[1])
	}
	return message
}

// describe translates the name of a Go type into words for an error message, such as "a number" for
// float64.
func (n *Names) describe(typeName string) string {
	switch typeName {
	case "bool":
		return "true or false"
	case "int", "float64":
		return "a number"
	case "string":
		return "a string"
	case "time.Duration":
		return "a duration (such as 250ms)"
	}
	if t := typesOf(n.vars)[typeName]; t != nil {
		return "a result (with " + strings.Join(exprFields(t), ", ") + ")"
	}
	switch {
	case strings.HasPrefix(typeName, "func"):
		return "an incomplete name"
	case strings.HasPrefix(typeName, "[]"):
		return "a list"
	}
	return typeName
}

func (n *Names) unknown(name string) string {
	if name == n.ownID {
		return fmt.Sprintf("leave out %q in its own step: write expect: 200, or a field, as in took < 1s", name)
	}
	if n.answer != nil && (name == "load" || metricRoots[name].usage != "") {
		return fmt.Sprintf("a request's expect can only refer to its response: check %s in a separate step", name)
	}
	known := slices.DeleteFunc(slices.Sorted(maps.Keys(n.vars)), func(v string) bool { return v == groupVar })
	if near := spelling.Nearest(name, slices.Concat(known, n.nodes, n.groups)); near != "" {
		known = []string{near}
	}
	if len(n.observed) > 0 {
		return unknownWord("name", name, known) + observeAdvice("stats.GROUP.total_throttled")
	}
	return unknownWord("name", name, known)
}

// observeAdvice says how an exploration's expectation can read a value such as example.
func observeAdvice(example string) string {
	return " (to check another value, name it under explore, as in observe: {n: " + example + "}, and check n." +
		" These names replace the default ones, so also list each search that you check, as in ID: ID.status)"
}

// unknownWord returns the error message for an unknown name in an expression. Names may contain
// hyphens, so "sent-served" parses as one name. If the part before the hyphen is known, the message
// suggests spaces around the minus sign.
func unknownWord(what, word string, allowed []string) string {
	if first, _, minus := strings.Cut(word, "-"); minus && slices.Contains(allowed, first) {
		return fmt.Sprintf("unknown %s %q: put spaces around a minus sign", what, word)
	}
	return spelling.Unknown(what, word, allowed)
}

// unknownField returns the error message for reading a field that does not exist. typeName is the name
// of the Go type that was accessed, whose fields are offered as suggestions.
func (n *Names) unknownField(typeName, name string) string {
	accessed := typesOf(n.vars)[typeName]
	if accessed == nil && len(n.observed) > 0 {
		const rule = "unknown field %q: in an exploration, a name is already a value, by default a search's status"
		if name == "status" {
			return fmt.Sprintf(rule, name) + `, so leave out ".status", as in ID == 200` + observeAdvice("ID.permit")
		}
		return fmt.Sprintf(rule, name) + observeAdvice("ID."+name)
	}
	if accessed == nil {
		return fmt.Sprintf("unknown field %q", name)
	}
	if load, ok := n.vars["load"]; ok && reflect.TypeOf(load) == accessed {
		return spelling.Unknown("load", name, exprFields(accessed))
	}
	if accessed == reflect.TypeFor[LoadAnswer]() && periodMethods[name] != "" {
		return "a period of a load is written " + periodUsage
	}
	if accessed == reflect.TypeFor[LoadAnswer]() && name == "errors" {
		return `unknown field "errors": write status_other for the column of that name`
	}
	if accessed == reflect.TypeFor[NodeState]() && name == "groups" {
		return "groups is missing a name: write " + groupUsage
	}
	if accessed == reflect.TypeFor[NodeState]() {
		return unknownWord("field", name, append(exprFields(accessed), "groups"))
	}
	return unknownWord("field", name, exprFields(accessed))
}

func typesOf(vars map[string]any) map[string]reflect.Type {
	byName := map[string]reflect.Type{}
	for _, name := range slices.Sorted(maps.Keys(vars)) {
		addTypes(reflect.TypeOf(vars[name]), byName)
	}
	return byName
}

func addTypes(t reflect.Type, byName map[string]reflect.Type) {
	if byName[t.String()] != nil {
		return
	}
	switch t.Kind() {
	case reflect.Func:
		addTypes(t.Out(0), byName)
	case reflect.Slice:
		addTypes(t.Elem(), byName)
	case reflect.Pointer:
		addTypes(t.Elem(), byName)
		byName[t.String()] = t.Elem()
	case reflect.Struct:
		byName[t.String()] = t
		for field := range t.Fields() {
			if field.IsExported() {
				addTypes(field.Type, byName)
			}
		}
	}
}

func exprFields(t reflect.Type) (names []string) {
	for _, f := range reflect.VisibleFields(t) {
		if name := f.Tag.Get("expr"); !f.Anonymous && name != "-" {
			names = append(names, name)
		}
	}
	return names
}
