package expression

import (
	"strings"

	"github.com/expr-lang/expr/ast"
	"github.com/expr-lang/expr/parser"
)

// Alternatives splits a boolean expression at its outermost "or" operators. It is true if any of the parts is.
func (p *Program) Alternatives() []*Program {
	or, ok := p.syntax().(*ast.BinaryNode)
	if !ok || !isOr(or) {
		return []*Program{p}
	}
	left, hasLeft := p.subexpression(or.Left)
	right, hasRight := p.subexpression(or.Right)
	if !hasLeft || !hasRight {
		return []*Program{p}
	}
	return append(left.Alternatives(), right.Alternatives()...)
}

// NeedsAllValues reports whether the expression can be true only while all the values that it reads exist. That holds
// for comparisons that are joined by "and". It does not for any(LIST, ...), where one item can decide without the others.
func (p *Program) NeedsAllValues() bool {
	return ast.Find(p.syntax(), func(node ast.Node) bool {
		switch n := node.(type) {
		case *ast.BuiltinNode:
			return n.Name != "abs"
		case *ast.ConditionalNode, *ast.VariableDeclaratorNode:
			return true
		case *ast.ArrayNode, *ast.MapNode:
			return !isFixed(n)
		case *ast.BinaryNode:
			return isOr(n)
		case *ast.UnaryNode:
			return ast.Find(n.Node, isAnd) != nil
		}
		return false
	}) == nil
}

func isAnd(node ast.Node) bool {
	n, ok := node.(*ast.BinaryNode)
	return ok && (n.Operator == "and" || n.Operator == "&&")
}

func isOr(n *ast.BinaryNode) bool { return n.Operator == "or" || n.Operator == "||" }

// Opposite returns the text of an expression that is true whenever this one is false.
func (p *Program) Opposite() string {
	opposites := map[string]string{"==": "!=", "!=": "==", "<": ">=", "<=": ">", ">": "<=", ">=": "<"}
	if not, ok := p.syntax().(*ast.UnaryNode); ok {
		return unescapeTokens(not.Node.String())
	}
	n, ok := p.syntax().(*ast.BinaryNode)
	if !ok || opposites[n.Operator] == "" {
		return "not (" + strings.TrimSpace(p.text) + ")"
	}
	opposite := &ast.BinaryNode{Operator: opposites[n.Operator], Left: n.Left, Right: n.Right}
	if n.Operator == ">" && n.Right.String() == "0" && fieldName(n.Left) != "" { // No field is negative.
		opposite.Operator = "=="
	}
	return unescapeTokens(opposite.String())
}

// syntax returns the syntax tree of the expression as it was written.
func (p *Program) syntax() ast.Node {
	tree, _ := parser.Parse(escapeTokens(p.text)) // The text has been compiled, so it has no error.
	return tree.Node
}
