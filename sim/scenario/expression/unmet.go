package expression

import (
	"slices"

	"github.com/expr-lang/expr/ast"
)

// Responses returns the IDs of the steps whose responses the expression reads.
func (p *Program) Responses() []string { return slices.Clone(p.inspection.responses) }

// Unmet returns the conditions that keep a boolean expression from evaluating to wanted. For "a == 200 and b ==
// 200", that can be either comparison or both. If the whole expression cannot be evaluated, Unmet returns the
// conditions whose evaluation fails.
func (p *Program) Unmet(vars map[string]any, wanted bool) (conditions []*Program) {
	root := p.syntax()
	_, wholeKnown := p.valueOf(root, vars)
	var walk func(n ast.Node, want bool)
	walk = func(n ast.Node, want bool) {
		if v, known := p.valueOf(n, vars); known != wholeKnown || v == want {
			return
		}
		switch n := n.(type) {
		case *ast.UnaryNode: // The only unary operator on booleans is negation.
			walk(n.Node, !want)
			return
		case *ast.BinaryNode:
			if slices.Contains([]string{"and", "&&", "or", "||"}, n.Operator) {
				walk(n.Left, want)
				walk(n.Right, want)
				return
			}
		}
		if condition, ok := p.subexpression(n); ok {
			conditions = append(conditions, condition)
		}
	}
	walk(root, wanted)
	return conditions
}
