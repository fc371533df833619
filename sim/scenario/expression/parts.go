package expression

import (
	"slices"

	"github.com/expr-lang/expr/ast"
)

// term is an operand of the "and", "or" and "not" operators of a condition. "not (a > 1 or b > 1)" has the terms
// "a > 1" and "b > 1", and both are negated.
type term struct {
	node      ast.Node
	isNegated bool
}

func termsOf(condition ast.Node) []term {
	if not, ok := condition.(*ast.UnaryNode); ok {
		terms := termsOf(not.Node)
		for i := range terms {
			terms[i].isNegated = !terms[i].isNegated
		}
		return terms
	}
	if n, ok := condition.(*ast.BinaryNode); ok && (isAnd(n) || isOr(n)) {
		return append(termsOf(n.Left), termsOf(n.Right)...)
	}
	return []term{{node: condition}}
}

// signed returns the term with its "not", if it is negated.
func (t term) signed() ast.Node {
	if t.isNegated {
		return &ast.UnaryNode{Operator: "not", Node: t.node}
	}
	return t.node
}

// ComparesWithItself reports whether the expression has a comparison whose two sides each read the named load and no
// other, as "load.a.throttled >= 50% * load.a.sent" does.
func (p *Program) ComparesWithItself(load string) bool {
	readsOnlyIt := func(side ast.Node) bool {
		isOther := func(n ast.Node) bool { return loadName(n) != "" && unescapeTokens(loadName(n)) != load }
		return mentions(side, "load") && ast.Find(side, isOther) == nil
	}
	return ast.Find(p.syntax(), func(node ast.Node) bool {
		n, ok := node.(*ast.BinaryNode)
		return ok && isComparison(n) && readsOnlyIt(n.Left) && readsOnlyIt(n.Right)
	}) != nil
}

// NodeValues returns an expression for each value that this one may read from the nodes. Evaluating them reads also
// those values that an "and" or a missing value skips.
func (p *Program) NodeValues() []*Program {
	root := p.syntax()
	return p.partsOf(root, func(n ast.Node) bool {
		isContinued := func(outer ast.Node) bool {
			member, ok := outer.(*ast.MemberNode)
			return ok && member.Node == n
		}
		return isMetricPath(n) && ast.Find(root, isContinued) == nil
	})
}

// isMetricPath reports whether a node is a metric path, or the beginning of one, such as stats.d1.
func isMetricPath(n ast.Node) bool {
	member, ok := n.(*ast.MemberNode)
	return ok && (metricRootOf(member.Node) != "" || isMetricPath(member.Node))
}

// comparisons returns an expression for each comparison within this one, at any depth.
func (p *Program) comparisons() []*Program {
	return p.partsOf(p.syntax(), func(node ast.Node) bool {
		n, ok := node.(*ast.BinaryNode)
		return ok && isComparison(n)
	})
}

func isComparison(n *ast.BinaryNode) bool {
	arithmetic := []string{"+", "-", "*", "/", "%", "**", "^", "..", "??"}
	return !isAnd(n) && !isOr(n) && !slices.Contains(arithmetic, n.Operator)
}

// partsOf compiles the nodes of a syntax tree that isPart selects. It leaves out those that cannot stand alone.
func (p *Program) partsOf(root ast.Node, isPart func(ast.Node) bool) (parts []*Program) {
	ast.Find(root, func(n ast.Node) bool {
		if isPart(n) {
			if part, ok := p.subexpression(withScope(root, n)); ok {
				parts = append(parts, part)
			}
		}
		return false
	})
	return parts
}

// withScope returns a part of a syntax tree together with what defines its variables. So the part "permits[#].g.held"
// of any(LIST, ...) becomes map(LIST, permits[#].g.held), and a part keeps each "let" that it uses. A part
// without "#" needs no list.
func withScope(root, part ast.Node) ast.Node {
	hasPart := func(n ast.Node) bool { return ast.Find(n, func(inner ast.Node) bool { return inner == part }) != nil }
	isItem := func(n ast.Node) bool {
		_, is := n.(*ast.PointerNode)
		return is
	}
	scoped := part
	ast.Find(root, func(node ast.Node) bool { // This visits the inner scopes first.
		switch n := node.(type) {
		case *ast.BuiltinNode:
			if len(n.Arguments) < 2 {
				break
			}
			if predicate, ok := n.Arguments[1].(*ast.PredicateNode); ok && hasPart(predicate) && ast.Find(scoped, isItem) != nil {
				scoped = &ast.BuiltinNode{Name: "map", Arguments: []ast.Node{n.Arguments[0], &ast.PredicateNode{Node: scoped}}}
			}
		case *ast.VariableDeclaratorNode:
			if hasPart(n.Expr) && mentions(scoped, unescapeTokens(n.Name)) {
				scoped = &ast.VariableDeclaratorNode{Name: n.Name, Value: n.Value, Expr: scoped}
			}
		}
		return false
	})
	return scoped
}

// mentions reports whether a syntax tree has the named variable.
func mentions(tree ast.Node, name string) bool {
	return ast.Find(tree, func(n ast.Node) bool {
		id, ok := n.(*ast.IdentifierNode)
		return ok && unescapeTokens(id.Value) == name
	}) != nil
}
