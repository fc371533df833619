package expression

import (
	"fmt"
	"math"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/expr-lang/expr/ast"
)

// Found explains why a boolean expression did not evaluate to wanted, by showing the values that it read, as in
// "load.a.sent is 5, expected > 9". It returns "" if it has no explanation.
func (p *Program) Found(vars map[string]any, wanted bool) string {
	return strings.Join(p.explainUnmet(p.syntax(), wanted, vars), "; ")
}

// Values formats the current values of the expression's non-literal operands for a report. For "a >
// 0" it returns just the value, such as "1". For "a < b" it returns "a is 1, b is 2".
func (p *Program) Values(vars map[string]any) string {
	text, _, _ := p.Operands(vars)
	return text
}

// Operands returns the text of [Program.Values], and also the name and formatted value of each operand. If a ratio
// is compared with a percentage, values has it as "25%". text keeps it as "0.25", because other programs parse
// that text.
func (p *Program) Operands(vars map[string]any) (text string, names, values []string) {
	root := p.syntax()
	// Seed the cache of subexpressions with p itself, so that valueOf does not compile it again.
	p.subexpressions.Store(root.String(), p)

	var textValues []string
	var walk func(ast.Node, func(any) string)
	walk = func(n ast.Node, format func(any) string) {
		switch b := n.(type) {
		case *ast.BinaryNode:
			if v, known := p.valueOf(n, vars); known && reflect.TypeOf(v) == reflect.TypeFor[bool]() {
				walk(b.Left, p.formatFor(b))
				walk(b.Right, p.formatFor(b))
				return
			}
		case *ast.UnaryNode:
			walk(b.Node, format)
			return
		}

		if p.isLiteral(n) {
			return
		}
		v, known := p.valueOf(n, vars)
		if name := unescapeTokens(n.String()); known && !slices.Contains(names, name) {
			names = append(names, name)
			textValues = append(textValues, formatValue(v))
			values = append(values, format(v))
		}
	}
	walk(root, formatValue)

	if len(values) == 1 {
		return textValues[0], names, values
	}
	named := make([]string, len(values))
	for i := range values {
		named[i] = names[i] + " is " + textValues[i]
	}
	return strings.Join(named, ", "), names, values
}

// explainUnmet returns a message for each subexpression that keeps the boolean expression n from
// evaluating to want.
func (p *Program) explainUnmet(n ast.Node, want bool, vars map[string]any) []string {
	if v, known := p.valueOf(n, vars); !known || v == want {
		return nil
	}
	whole := fmt.Sprintf("%s is %t", unescapeTokens(n.String()), !want)
	switch n := n.(type) {
	// The only unary operator on booleans is negation, so the operand needs the opposite value.
	case *ast.UnaryNode:
		return p.explainUnmet(n.Node, !want, vars)
	case *ast.BinaryNode:
		switch n.Operator {
		case "and", "&&", "or", "||":
			return append(p.explainUnmet(n.Left, want, vars), p.explainUnmet(n.Right, want, vars)...)
		}
		if text, known := p.explainComparison(n, want, vars); known {
			return []string{text}
		}
	case *ast.BuiltinNode:
		if !slices.Contains([]string{"all", "any", "none", "one"}, n.Name) {
			break
		}
		if values := p.appendPredicateOperands(n.Arguments[0], n.Arguments[1], formatValue, vars, nil); len(values) > 0 {
			whole += ": " + strings.Join(values, ", ")
		}
	}
	return []string{whole}
}

// explainComparison explains a comparison that did not evaluate to want, as in "load.a.throttled_share is 44.59%,
// expected < 1%". It returns false if a side cannot be evaluated.
func (p *Program) explainComparison(n *ast.BinaryNode, want bool, vars map[string]any) (string, bool) {
	subject, operator, bound := n.Left, n.Operator, n.Right
	if p.isLiteral(subject) && !p.isLiteral(bound) && mirrored[operator] != "" {
		subject, operator, bound = bound, mirrored[operator], subject
	}
	(&resolver{Names: p.names}).status(&subject)
	(&resolver{Names: p.names}).status(&bound)
	value, hasValue := p.valueOf(subject, vars)
	limit, hasLimit := p.valueOf(bound, vars)
	if !hasValue || !hasLimit {
		return "", false
	}
	format := p.formatFor(n)
	text := fmt.Sprintf("%s is %s, expected ", unescapeTokens(subject.String()), format(value))
	if !want {
		text += "not "
	}
	if operator != "==" {
		text += operator + " "
	}
	switch written := unescapeTokens(bound.String()); {
	case !p.isLiteral(bound):
		return text + written + ", which is " + format(limit), true
	case writtenNumber.MatchString(written):
		return text + written, true
	}
	return text + format(limit), true
}

var (
	// writtenNumber matches a literal such as 0.12345, 1% or 90s.
	writtenNumber = regexp.MustCompile(`^-?[0-9]`)
	// writtenPercentage finds a literal such as 1% in an expression.
	writtenPercentage = regexp.MustCompile(`[0-9.]%`)
)

// formatFor returns the function that formats the values of a comparison. They are percentages if a side
// is written in percent, as "1%" and "a.throttled_share + 1%" are, but not "1% * a.sent".
func (p *Program) formatFor(n *ast.BinaryNode) func(any) string {
	for _, side := range []ast.Node{n.Left, n.Right} {
		if !writtenPercentage.MatchString(unescapeTokens(side.String())) {
			continue
		}
		if sub, ok := p.subexpression(side); ok && sub.inspection.unit == shareUnit {
			return formatPercentage
		}
	}
	if n.Operator == "==" {
		return formatUnrounded
	}
	return formatValue
}

// formatUnrounded is like [formatValue], but does not round a duration. A test for equality could otherwise fail with
// "is 1s, expected 1s".
func formatUnrounded(v any) string {
	if d, ok := v.(time.Duration); ok {
		return d.String()
	}
	return formatValue(v)
}

// formatPercentage is like [formatValue], but writes a number, or those of a list, in percent.
func formatPercentage(v any) string {
	switch r := reflect.ValueOf(v); {
	case r.CanFloat():
		return formatValue(100*r.Float()) + "%"
	case r.CanInt():
		return formatValue(100*r.Int()) + "%"
	case r.Kind() == reflect.Slice:
		var parts []string
		for _, item := range r.Seq2() {
			parts = append(parts, formatPercentage(item.Interface()))
		}
		return "[" + strings.Join(parts, ", ") + "]"
	}
	return formatValue(v)
}

// appendPredicateOperands explains a call such as all(items, .status == 200). For each distinct operand in the
// predicate n, it appends a description to values. An operand that depends on the current item is shown for the
// whole list, as in ".status is [200, 429]".
func (p *Program) appendPredicateOperands(
	list, n ast.Node, format func(any) string, vars map[string]any, values []string,
) []string {
	switch n := n.(type) {
	case *ast.PredicateNode:
		return p.appendPredicateOperands(list, n.Node, format, vars, values)
	case *ast.UnaryNode:
		return p.appendPredicateOperands(list, n.Node, format, vars, values)
	case *ast.BinaryNode:
		format = formatValue
		if mirrored[n.Operator] != "" {
			format = p.formatFor(n)
		}
		values = p.appendPredicateOperands(list, n.Left, format, vars, values)
		return p.appendPredicateOperands(list, n.Right, format, vars, values)
	}

	if p.isLiteral(n) {
		return values
	}
	v, known := p.valueOf(n, vars)
	if !known {
		mapped := &ast.BuiltinNode{Name: "map", Arguments: []ast.Node{list, &ast.PredicateNode{Node: n}}}
		v, known = p.valueOf(mapped, vars)
	}
	// If the operand cannot be evaluated for every item, show the list itself instead.
	if !known {
		n, format = list, formatValue
		v, known = p.valueOf(list, vars)
	}
	if !known {
		return values
	}

	text := unescapeTokens(n.String()) + " is " + format(v)
	if slices.Contains(values, text) {
		return values
	}
	return append(values, text)
}

// valueOf evaluates the subexpression n on its own. It returns false if that fails, for example
// because n uses a loop variable.
func (p *Program) valueOf(n ast.Node, vars map[string]any) (any, bool) {
	sub, ok := p.subexpression(n)
	if !ok {
		return nil, false
	}
	v, err := sub.Eval(vars)
	return v, err == nil
}

// subexpression compiles n on its own. It returns false if that fails.
func (p *Program) subexpression(n ast.Node) (*Program, bool) {
	text := n.String()
	if sub, known := p.subexpressions.Load(text); known {
		return sub.(*Program), true
	}
	sub, _, err := p.names.Compile(unescapeTokens(text), false)
	if err != nil {
		return nil, false
	}
	p.subexpressions.Store(text, sub)
	return sub, true
}

// isLiteral reports whether n is a literal, or a name that is not a variable, such as that of a cluster node or a
// group. A list in brackets counts as a literal, whatever its items are.
func (p *Program) isLiteral(n ast.Node) bool {
	switch n := n.(type) {
	case *ast.IntegerNode, *ast.FloatNode, *ast.StringNode, *ast.BoolNode, *ast.ArrayNode:
		return true
	case *ast.UnaryNode:
		return p.isLiteral(n.Node)
	case *ast.IdentifierNode:
		_, known := p.names.vars[unescapeTokens(n.Value)]
		return !known
	}
	return false
}

// formatValue formats a value for a message. Strings are quoted, floats and durations are rounded
// to four significant digits, and a response is shown as its status. A float from 100 up is rounded to two
// decimals instead, because it may be a bound on a count, and its fraction then decides the comparison.
func formatValue(v any) string {
	switch v := v.(type) {
	case time.Duration:
		unit := time.Nanosecond
		for v.Abs()/unit >= 10_000 {
			unit *= 10
		}
		return v.Round(unit).String()
	case string:
		return strconv.Quote(v)
	case float64:
		if math.Abs(v) >= 100 {
			return strconv.FormatFloat(math.Round(v*100)/100, 'f', -1, 64)
		}
		return strconv.FormatFloat(v, 'g', 4, 64)
	case response:
		return strconv.Itoa(v.answer().Status)
	case fmt.Stringer:
		return v.String()
	}

	var parts []string
	switch r := reflect.Indirect(reflect.ValueOf(v)); r.Kind() {
	case reflect.Struct:
		fields := fieldsOfAnswer(r.Interface())
		for _, name := range exprFields(r.Type()) {
			parts = append(parts, name+": "+formatValue(fields[name]))
		}
		return "{" + strings.Join(parts, ", ") + "}"
	case reflect.Slice:
		for i := range r.Len() {
			parts = append(parts, formatValue(r.Index(i).Interface()))
		}
		return "[" + strings.Join(parts, ", ") + "]"
	case reflect.Map:
		for key, value := range r.Seq2() {
			parts = append(parts, fmt.Sprintf("%v: %s", key, formatValue(value.Interface())))
		}
		slices.Sort(parts)
		return "{" + strings.Join(parts, ", ") + "}"
	}
	return fmt.Sprint(v)
}
