package scenario

import (
	"fmt"
	"reflect"
	"strings"

	"github.com/expr-lang/expr/ast"
)

// mirrored maps each comparison to the one that means the same with its operands swapped.
var mirrored = map[string]string{"<": ">", "<=": ">=", ">": "<", ">=": "<=", "==": "==", "!=": "!="}

// comparison is a part of an expression, such as load.a.served > 99%.
type comparison struct {
	value    ast.Node
	operator string
	bound    ast.Node
}

// unitMistake is a comparison that confuses counts, shares and percentages. It is not a
// compile error, because files that have one must still open.
type unitMistake struct {
	message string
	fatal   bool // the expression cannot be evaluated
}

// noteComparison records a comparison in both directions. The types of its operands are
// not known until the expression is compiled.
func (r *resolver) noteComparison(n *ast.BinaryNode) {
	if mirror, compares := mirrored[n.Operator]; compares {
		r.comparisons = append(r.comparisons, comparison{n.Left, n.Operator, n.Right}, comparison{n.Right, mirror, n.Left})
	}
}

// unitMistakes returns the mistakes of a compiled expression.
func (r *resolver) unitMistakes() (found []unitMistake) {
	for _, c := range r.comparisons {
		bound, literal := numberOf(c.bound)
		_, constant := numberOf(c.value)
		percentage := r.percentages[c.bound]
		switch {
		case !literal || constant || bound == 0:
		case percentage != "" && c.value.Type() == reflect.TypeFor[int]():
			found = append(found, unitMistake{c.countAdvice(percentage), true})
		case percentage == "" && strings.HasSuffix(fieldName(c.value), "_share") && c.sameForAllShares(bound):
			message := fmt.Sprintf("%s is between 0 and 1, so comparing it with %v checks nothing: write %[2]v%%", c.value, bound)
			found = append(found, unitMistake{message, false})
		}
	}
	return found
}

func (c comparison) sameForAllShares(bound float64) bool {
	return bound > 1 || bound == 1 && (c.operator == "<=" || c.operator == ">")
}

// countAdvice says what to write instead of comparing a count with a percentage.
func (c comparison) countAdvice(percentage string) string {
	if field, ok := c.value.(*ast.MemberNode); ok && field.Node.Type() == reflect.TypeFor[LoadAnswer]() && fieldName(field) != "sent" {
		return fmt.Sprintf("%s is a count, not a share: write %[1]s %s %s * %s.sent", field, c.operator, percentage, field.Node)
	}
	return fmt.Sprintf("a count is compared with %s: multiply the percentage by a total, as in %[1]s * TOTAL", percentage)
}

// numberOf returns the value of a literal number.
func numberOf(n ast.Node) (value float64, literal bool) {
	switch n := n.(type) {
	case *ast.IntegerNode:
		return float64(n.Value), true
	case *ast.FloatNode:
		return n.Value, true
	}
	return 0, false
}

// fieldName returns the last name of a path, or "" for other nodes.
func fieldName(n ast.Node) string {
	if member, ok := n.(*ast.MemberNode); ok {
		if name, literal := member.Property.(*ast.StringNode); literal {
			return name.Value
		}
	}
	return ""
}

// unitError returns the first mistake that prevents evaluation, or nil.
func (p *Program) unitError() error {
	if p.mistakes == nil {
		return nil
	}
	for _, mistake := range *p.mistakes {
		if mistake.fatal {
			return fmt.Errorf("%s: %s", p.text, mistake.message)
		}
	}
	return nil
}
