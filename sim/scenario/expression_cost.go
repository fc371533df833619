package scenario

import (
	"fmt"
	"math"
	"reflect"
	"strings"

	"github.com/expr-lang/expr/ast"
	"github.com/expr-lang/expr/parser"
)

// maxExpressionCost bounds the bytes and steps of an expression. The library's own budget
// covers ranges, but neither text nor values that are used several times.
const maxExpressionCost = 50_000_000

// maxVisits ends the estimate of chained comparisons, which share their operands.
const maxVisits = 100_000

// extent estimates a value: how many items it has, and the cost of each.
type extent struct{ items, each float64 }

func (e extent) total() float64 { return e.items * e.each }

// resultExtent stands for a value of the run, such as the items of a multi-search.
var resultExtent = extent{8, 2}

// checkCost returns an error if an expression could take too much memory or time.
func checkCost(text string) error {
	if !strings.ContainsAny(text, "([{;") { // nothing is repeated
		return nil
	}
	tree, err := parser.Parse(disguised(text))
	if err != nil {
		return nil // the compiler explains it
	}
	c := &costEstimator{bound: map[string]extent{}}
	if c.of(tree.Node); c.exceeded {
		return fmt.Errorf("memory budget exceeded: the expression could need more than %d bytes or steps", maxExpressionCost)
	}
	return nil
}

type costEstimator struct {
	bound    map[string]extent // variables of let, # and #acc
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
		defer c.bind(n.Name, c.of(n.Value))()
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

// operandsOf returns the children of a node, whatever its kind. The name of a field is none.
func operandsOf(node ast.Node) (operands []ast.Node) {
	if n, ok := node.(*ast.MemberNode); ok && fieldName(n) != "" {
		return []ast.Node{n.Node}
	}
	for field, value := range reflect.ValueOf(node).Elem().Fields() {
		if !field.IsExported() {
			continue
		}
		switch child := value.Interface().(type) {
		case ast.Node:
			operands = append(operands, child)
		case []ast.Node:
			operands = append(operands, child...)
		}
	}
	return operands
}

// sum returns the extent of the concatenation of some values.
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
	if e := c.bound[name]; e != (extent{}) {
		return e
	}
	return resultExtent
}

func (c *costEstimator) bind(name string, e extent) (restore func()) {
	outer := c.bound[name]
	c.bound[name] = e
	return func() { c.bound[name] = outer }
}

// count returns a number of repetitions. The library stops at a million.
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

// loop estimates a function that evaluates a predicate for each item of a list.
func (c *costEstimator) loop(name string, list extent, predicate ast.Node, initial []ast.Node) extent {
	defer c.bind("#", extent{1, list.each})()
	start := c.sum(initial).total()
	if name != "reduce" {
		return extent{list.items, max(list.each, c.of(predicate).total())}
	}
	accumulator := 100 * (list.each + start) // large, so that it dominates the result
	defer c.bind("#acc", extent{1, accumulator})()
	step := c.of(predicate).total()
	growth := max(1, math.Floor(step/accumulator))
	return extent{list.items, step * math.Pow(growth, list.items)}
}
