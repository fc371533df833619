package scenario

import (
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/expr-lang/expr/ast"
	"github.com/expr-lang/expr/parser"
)

// Found returns the values because of which an expression is not what was wanted, such as
// "load.a.sent is 5, expected > 9", or "" if it cannot find any.
func (p *Program) Found(vars map[string]any, wanted bool) string {
	tree, err := parser.Parse(disguised(string(p.text)))
	if err != nil {
		return ""
	}
	return strings.Join(p.found(tree.Node, wanted, vars), "; ")
}

// Values returns the value that an expression compares, or "a is 1, b is 2" if there are
// several.
func (p *Program) Values(vars map[string]any) string {
	tree, err := parser.Parse(disguised(string(p.text)))
	if err != nil {
		return ""
	}
	p.parts.Store(tree.Node.String(), p) // saves compiling the whole again
	var names, values []string
	var walk func(ast.Node)
	walk = func(n ast.Node) {
		switch b := n.(type) {
		case *ast.BinaryNode:
			if v, known := p.valueOf(n, vars); known && reflect.TypeOf(v) == reflect.TypeFor[bool]() {
				walk(b.Left)
				walk(b.Right)
				return
			}
		case *ast.UnaryNode:
			walk(b.Node)
			return
		}
		if p.literal(n) {
			return
		}
		v, known := p.valueOf(n, vars)
		if name := plain(n.String()); known && !slices.Contains(names, name) {
			names, values = append(names, name), append(values, shown(v))
		}
	}
	walk(tree.Node)
	if len(values) == 1 {
		return values[0]
	}
	for i := range values {
		values[i] = names[i] + " is " + values[i]
	}
	return strings.Join(values, ", ")
}

// found lists the parts of a node that prevent it from having the value want.
func (p *Program) found(n ast.Node, want bool, vars map[string]any) []string {
	if v, known := p.valueOf(n, vars); !known || v == want {
		return nil
	}
	whole := fmt.Sprintf("%s is %t", plain(n.String()), !want)
	switch n := n.(type) {
	case *ast.UnaryNode: // the only unary operator on booleans is not
		return p.found(n.Node, !want, vars)
	case *ast.BinaryNode:
		switch n.Operator {
		case "and", "&&", "or", "||":
			return append(p.found(n.Left, want, vars), p.found(n.Right, want, vars)...)
		}
		expected := "expected "
		if !want {
			expected += "not "
		}
		if n.Operator != "==" {
			expected += n.Operator + " "
		}
		(&resolver{names: p.names}).status(&n.Left)
		(&resolver{names: p.names}).status(&n.Right)
		left, hasLeft := p.valueOf(n.Left, vars)
		right, hasRight := p.valueOf(n.Right, vars)
		if !hasLeft || !hasRight {
			break
		}
		text := fmt.Sprintf("%s is %s, %s", plain(n.Left.String()), shown(left), expected)
		if p.literal(n.Right) {
			return []string{text + shown(right)}
		}
		return []string{text + fmt.Sprintf("%s, which is %s", plain(n.Right.String()), shown(right))}
	case *ast.BuiltinNode:
		if !slices.Contains([]string{"all", "any", "none", "one"}, n.Name) {
			break
		}
		if values := p.operands(n.Arguments[0], n.Arguments[1], vars, nil); len(values) > 0 {
			whole += ": " + strings.Join(values, ", ")
		}
	}
	return []string{whole}
}

// operands appends the values that a predicate reads, each once. An operand that depends on
// the element has a value for each element of the list, as in ".status is [200, 429]".
func (p *Program) operands(list, n ast.Node, vars map[string]any, values []string) []string {
	switch n := n.(type) {
	case *ast.PredicateNode:
		return p.operands(list, n.Node, vars, values)
	case *ast.UnaryNode:
		return p.operands(list, n.Node, vars, values)
	case *ast.BinaryNode:
		return p.operands(list, n.Right, vars, p.operands(list, n.Left, vars, values))
	}
	if p.literal(n) {
		return values
	}
	v, known := p.valueOf(n, vars)
	if !known {
		v, known = p.valueOf(&ast.BuiltinNode{Name: "map", Arguments: []ast.Node{list, &ast.PredicateNode{Node: n}}}, vars)
	}
	if !known { // some elements lack the field
		n = list
		v, known = p.valueOf(list, vars)
	}
	text := plain(n.String()) + " is " + shown(v)
	if !known || slices.Contains(values, text) {
		return values
	}
	return append(values, text)
}

// valueOf evaluates a part of an expression; false if it cannot be evaluated alone.
func (p *Program) valueOf(n ast.Node, vars map[string]any) (any, bool) {
	text := n.String()
	part, known := p.parts.Load(text)
	if !known {
		compiled, _, err := p.names.compile(Expression(plain(text)), false)
		if err != nil {
			return nil, false
		}
		part = compiled
		p.parts.Store(text, part)
	}
	v, err := part.(*Program).Eval(vars)
	return v, err == nil
}

// literal reports whether a node is a literal, or the name of a node or group.
func (p *Program) literal(n ast.Node) bool {
	switch n := n.(type) {
	case *ast.IntegerNode, *ast.FloatNode, *ast.StringNode, *ast.BoolNode, *ast.ArrayNode:
		return true
	case *ast.UnaryNode:
		return p.literal(n.Node)
	case *ast.IdentifierNode:
		_, known := p.names.vars[n.Value]
		return !known
	}
	return false
}

// shown formats a value for a message: text in quotes, numbers with four digits.
func shown(v any) string {
	switch v := v.(type) {
	case time.Duration:
		unit := time.Nanosecond
		for v.Abs() >= 10_000*unit {
			unit *= 10
		}
		return v.Round(unit).String()
	case string:
		return strconv.Quote(v)
	case float64:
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
			parts = append(parts, name+": "+shown(fields[name]))
		}
		return "{" + strings.Join(parts, ", ") + "}"
	case reflect.Slice:
		for i := range r.Len() {
			parts = append(parts, shown(r.Index(i).Interface()))
		}
		return "[" + strings.Join(parts, ", ") + "]"
	case reflect.Map:
		for key, value := range r.Seq2() {
			parts = append(parts, fmt.Sprintf("%v: %s", key, shown(value.Interface())))
		}
		slices.Sort(parts)
		return "{" + strings.Join(parts, ", ") + "}"
	}
	return fmt.Sprint(v)
}
