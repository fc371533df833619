package expression

import (
	"fmt"
	"math"
	"strings"

	"github.com/expr-lang/expr/ast"
	"github.com/expr-lang/expr/parser"
)

// maxExpressionCost limits the estimated bytes and operations needed to evaluate an expression. The
// Expr library has its own memory budget, which counts ranges such as 1..1000, but misses long
// strings and values that are used repeatedly.
const maxExpressionCost = 50_000_000

// maxVisits limits how many syntax nodes the cost estimate itself visits. In a < b < c, both
// comparisons share the node b, so nesting such chains would take exponential time.
const maxVisits = 100_000

// extent is the estimated size of a value in an expression: its number of items, and the cost of
// each item in bytes or operations.
type extent struct{ items, each float64 }

func (e extent) total() float64 { return e.items * e.each }

// resultExtent is the size assumed for a variable whose value is known only at run time, such as the response to a
// multi-search. The numbers are arbitrary. There must be more than one item, so that nested loops over the value
// multiply the estimate. There must also be few, so that ordinary loops stay far below the limit.
var resultExtent = extent{items: 8, each: 2}

// checkCost returns an error if an expression could take too much memory or time.
func checkCost(text string) error {
	// Skip the estimate for a text without brackets or semicolons. It has no loops, calls or let variables, so
	// nothing can multiply the cost.
	if !strings.ContainsAny(text, "([{;") {
		return nil
	}
	tree, err := parser.Parse(escapeTokens(text))
	if err != nil {
		// The caller compiles the expression next, and reports the syntax error then.
		return nil
	}
	c := &costEstimator{locals: map[string]extent{}}
	c.of(tree.Node)
	if c.exceeded {
		return fmt.Errorf("memory budget exceeded: the expression could need more than %d bytes or steps",
			maxExpressionCost)
	}
	return nil
}

type costEstimator struct {
	// locals holds the estimated size of each local variable: names declared with let, a loop's
	// current item (#), and the accumulator of reduce (#acc).
	locals   map[string]extent
	visits   int
	exceeded bool
}

func (c *costEstimator) of(n ast.Node) extent {
	c.visits++
	if c.exceeded {
		return extent{1, 1}
	}
	e := c.estimate(n)
	c.exceeded = c.exceeded || e.total() > maxExpressionCost || c.visits > maxVisits
	return e
}

func (c *costEstimator) estimate(node ast.Node) extent {
	switch n := node.(type) {
	case *ast.StringNode:
		return extent{float64(1 + len(n.Value)), 1}
	case *ast.IdentifierNode:
		return c.variable(n.Value)
	case *ast.PointerNode:
		return c.variable("#" + n.Name)
	case *ast.VariableDeclaratorNode:
		restore := c.bind(n.Name, c.of(n.Value))
		defer restore()
		return c.of(n.Expr)
	case *ast.BuiltinNode:
		return c.builtin(n)
	case *ast.ConditionalNode:
		c.of(n.Cond)
		a, b := c.of(n.Exp1), c.of(n.Exp2)
		return extent{max(a.items, b.items), max(a.each, b.each)}
	case *ast.ArrayNode:
		largest := 1.0
		for _, item := range n.Nodes {
			largest = max(largest, c.of(item).total())
		}
		return extent{float64(max(1, len(n.Nodes))), largest}
	case *ast.BinaryNode:
		if n.Operator == ".." {
			return extent{c.count(n.Right), c.of(n.Left).total()}
		}
	}
	return c.sum(operandsOf(node))
}

// operandsOf returns the subexpressions of a syntax node. In a field access such as a.status, only
// a counts as a subexpression.
// The node kinds that [costEstimator.estimate] handles itself are not covered.
func operandsOf(node ast.Node) []ast.Node {
	switch n := node.(type) {
	case *ast.BinaryNode:
		return []ast.Node{n.Left, n.Right}
	case *ast.UnaryNode:
		return []ast.Node{n.Node}
	case *ast.ChainNode:
		return []ast.Node{n.Node}
	case *ast.PredicateNode:
		return []ast.Node{n.Node}
	case *ast.MemberNode:
		if fieldName(n) != "" {
			return []ast.Node{n.Node}
		}
		return []ast.Node{n.Node, n.Property}
	case *ast.SliceNode:
		operands := []ast.Node{n.Node}
		if n.From != nil {
			operands = append(operands, n.From)
		}
		if n.To != nil {
			operands = append(operands, n.To)
		}
		return operands
	case *ast.PairNode:
		return []ast.Node{n.Key, n.Value}
	case *ast.CallNode:
		return append([]ast.Node{n.Callee}, n.Arguments...)
	case *ast.MapNode:
		return n.Pairs
	case *ast.SequenceNode:
		return n.Nodes
	}
	return nil
}

// sum estimates the combined size of the nodes' values, as if they were concatenated.
func (c *costEstimator) sum(nodes []ast.Node) extent {
	var items, total float64
	for _, n := range nodes {
		e := c.of(n)
		items += e.items
		total += e.total()
	}
	return extent{max(1, items), max(1, total) / max(1, items)}
}

func (c *costEstimator) variable(name string) extent {
	if e := c.locals[name]; e != (extent{}) {
		return e
	}
	return resultExtent
}

func (c *costEstimator) bind(name string, e extent) (restore func()) {
	outer := c.locals[name]
	c.locals[name] = e
	return func() { c.locals[name] = outer }
}

// count estimates the value of n, which is a repeat count or the end of a range. A literal is
// capped at a million, where the Expr library's own budget stops evaluation. A computed count is
// assumed to be at least 100.
func (c *costEstimator) count(n ast.Node) float64 {
	if literal, ok := n.(*ast.IntegerNode); ok {
		return float64(min(max(1, literal.Value), 1e6))
	}
	return max(100, c.of(n).total())
}

func (c *costEstimator) builtin(n *ast.BuiltinNode) extent {
	if len(n.Arguments) < 2 {
		e := c.sum(n.Arguments)
		if n.Name == "toJSON" || n.Name == "toBase64" {
			// Assume that encoding doubles the size of a value. Encoding lengthens a text, so nested calls can grow
			// exponentially.
			e.each *= 2
		}
		return e
	}
	first, rest := n.Arguments[0], n.Arguments[1:]
	switch _, loops := rest[0].(*ast.PredicateNode); {
	case loops:
		return c.loop(n.Name, c.of(first), rest[0], rest[1:])
	case n.Name == "repeat":
		return extent{c.of(first).total() * c.count(rest[0]), 1}
	case n.Name == "replace" || n.Name == "join":
		return extent{c.of(first).total() * c.sum(rest).total(), 1}
	}
	return c.sum(n.Arguments)
}

// loop estimates the cost of a built-in such as map or reduce, which evaluates a predicate for each
// item of a list.
func (c *costEstimator) loop(name string, list extent, predicate ast.Node, initial []ast.Node) extent {
	defer c.bind("#", extent{1, list.each})()
	start := c.sum(initial).total()
	if name != "reduce" {
		return extent{list.items, max(list.each, c.of(predicate).total())}
	}
	// A reduce can grow exponentially, as #acc + #acc does. To find the growth factor, estimate one
	// iteration with an accumulator so large that the other terms are negligible.
	accumulator := 100 * (list.each + start)
	defer c.bind("#acc", extent{1, accumulator})()
	step := c.of(predicate).total()
	growth := max(1, math.Floor(step/accumulator))
	return extent{list.items, step * math.Pow(growth, list.items)}
}
