package expression

import (
	"cmp"
	"fmt"
	"math"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/expr-lang/expr/ast"

	"github.com/wlmsim/wlmsim/internal/spelling"
)

// unit is what a value in an expression measures, such as a count or a duration. A list has the
// unit of its items. The empty unit means unknown, and is compatible with every unit.
type unit string

const (
	countUnit    unit = "a count"
	shareUnit    unit = "a share"
	durationUnit unit = "a duration"
	statusUnit   unit = "a status"
	nodeUnit     unit = "a node"
	groupUnit    unit = "a group"
)

// operand is what static analysis knows about a subexpression. It is used to detect meaningless
// comparisons, such as a count with a percentage.
type operand struct {
	unit unit
	// constant is true if the operand is a number or percentage known at compile time. The field
	// value then holds it.
	constant bool
	value    float64

	// excess is how far the operand can exceed 100% if it is a ratio. For example, it is 0 for
	// throttled_share, and 1 for the sum of two such ratios.
	excess float64
	// fractional is true if the operand need not be an integer, like the mean of several counts.
	fractional bool
}

// upperBound returns the largest value that o can have, assuming that o is a constant or a ratio
// such as throttled_share.
func (o operand) upperBound() float64 {
	if o.constant {
		return o.value
	}
	return 1 + o.excess
}

// cannotCross reports whether bound is so high that comparing o with it always has the same result, as
// in "throttled_share <= 100%".
func (o operand) cannotCross(operator string, bound float64) bool {
	if operator == "<=" || operator == ">" {
		return bound >= o.upperBound()
	}
	return bound > o.upperBound()
}

// mirrored maps each comparison to the one that means the same with its operands swapped.
// An operator without an entry is not a comparison.
var mirrored = map[string]string{"<": ">", "<=": ">=", ">": "<", ">=": "<=", "==": "==", "!=": "!="}

func isShare(field string) bool { return strings.HasSuffix(field, "_share") }

// operandOf infers the unit of a syntax node, and its value if it is constant, from the node's
// children.
func (in *inspector) operandOf(node ast.Node) operand {
	if node.Type() == reflect.TypeFor[time.Duration]() {
		return operand{unit: durationUnit}
	}
	switch n := node.(type) {
	case *ast.IntegerNode:
		return operand{constant: true, value: float64(n.Value)}
	case *ast.FloatNode:
		if in.percentages[n] != "" {
			return operand{unit: shareUnit, constant: true, value: n.Value, fractional: true}
		}
		return operand{constant: true, value: n.Value, fractional: true}
	case *ast.IdentifierNode:
		if declared := in.declared[n.Value]; declared != nil {
			return in.operands[declared.Value]
		}
		return operand{unit: in.observed[n.Value]}
	case *ast.MemberNode:
		return operand{unit: in.unitOfField(n)}
	case *ast.VariableDeclaratorNode:
		return in.operands[n.Expr]
	case *ast.PredicateNode:
		return in.operands[n.Node]
	case *ast.ArrayNode:
		return in.either(n.Nodes...)
	case *ast.ConditionalNode:
		return in.either(n.Exp1, n.Exp2)
	case *ast.UnaryNode:
		if n.Operator == "-" {
			o := in.operands[n.Node]
			o.value = -o.value
			return o
		}
	case *ast.BinaryNode:
		return in.arithmetic(n)
	case *ast.BuiltinNode:
		switch n.Name {
		case "len", "count":
			return operand{unit: countUnit}
		case "abs", "min", "max", "float", "int", "round", "ceil", "floor":
			return in.either(n.Arguments...)
		case "mean", "median":
			o := in.either(n.Arguments...)
			o.fractional = true
			return o
		case "map", "sum":
			o := in.either(n.Arguments[len(n.Arguments)-1])
			if n.Name == "sum" {
				o.excess = math.Inf(1)
			}
			return o
		}
	}
	return operand{}
}

func (in *inspector) unitOfField(n *ast.MemberNode) unit {
	switch field := fieldName(n); {
	// An index expression such as list[0] has the same unit as the list.
	case field == "":
		return in.operands[n.Node].unit
	case field == "status":
		return statusUnit
	case field == "node", field == "leader", field == "failed_nodes":
		return nodeUnit
	case field == "groups":
		return groupUnit
	case isShare(field):
		return shareUnit
	case n.Type() == reflect.TypeFor[int]():
		return countUnit
	}
	return ""
}

// either describes a value that may come from any of the nodes, such as the two branches of a
// conditional. If their units conflict, the result's unit is unknown.
func (in *inspector) either(nodes ...ast.Node) (o operand) {
	for _, n := range nodes {
		u := in.operands[n].unit
		if o.unit != "" && u != "" && u != o.unit {
			return operand{}
		}
		o.unit = cmp.Or(o.unit, u)
		o.excess = max(o.excess, in.operands[n].excess)
		o.fractional = o.fractional || in.operands[n].fractional
	}
	return o
}

func (in *inspector) arithmetic(n *ast.BinaryNode) operand {
	l, r := in.operands[n.Left], in.operands[n.Right]
	o := operand{constant: l.constant && r.constant, fractional: l.fractional || r.fractional}
	switch n.Operator {
	case "+", "-":
		if l.unit != "" && r.unit != "" && l.unit != r.unit {
			in.report(true, "cannot use %s with %s and %s", n.Operator, l.unit, r.unit)
		}
		o.unit = in.either(n.Left, n.Right).unit
		o.value = l.value + r.value
		o.excess = max(0, l.upperBound()+r.upperBound()-1)
		if n.Operator == "-" {
			o.value = l.value - r.value
			o.excess = max(0, l.upperBound()-1)
		}
		// The sum or difference of HTTP statuses is not itself a status.
		if o.unit == statusUnit {
			o.unit = ""
		}
	case "*":
		o.value = l.value * r.value
		// A count times anything is a count, and a ratio times a ratio is a ratio. Other products
		// have no known unit: in 5% * 200, the number could be a count or a mere factor.
		if l.unit == countUnit || r.unit == countUnit {
			o.unit = countUnit
			hasUnknownFactor := l.unit != r.unit && !l.constant && !r.constant
			o.fractional = o.fractional || hasUnknownFactor
		} else if l.unit == shareUnit && r.unit == shareUnit {
			o.unit = shareUnit
			o.excess = max(0, l.upperBound()*r.upperBound()-1)
		}
	case "/":
		o.value = l.value / r.value
		o.fractional = true
		if r.constant {
			o.excess = max(0, l.upperBound()/r.value-1)
		}
		scalesShare := l.unit == shareUnit && r.unit == ""
		if scalesShare || (r.unit == countUnit && isPartOf(n.Left, n.Right)) {
			o.unit = shareUnit
		}
	default:
		return operand{}
	}
	return o
}

// isPartOf guesses from the names of fields whether part counts a subset of what whole counts, so that part / whole
// is at most 1. For example, load.a.served is part of load.a.sent, but load.a.attempts is not. It assumes that the
// terms of a sum do not overlap.
func isPartOf(part, whole ast.Node) bool {
	if sum, ok := part.(*ast.BinaryNode); ok && sum.Operator == "+" {
		return isPartOf(sum.Left, whole) && isPartOf(sum.Right, whole)
	}
	if sum, ok := whole.(*ast.BinaryNode); ok && sum.Operator == "+" {
		return isPartOf(part, sum.Left) || isPartOf(part, sum.Right)
	}
	p, isField := part.(*ast.MemberNode)
	w, ofField := whole.(*ast.MemberNode)
	if !isField || !ofField || p.Node.String() != w.Node.String() || strings.HasSuffix(fieldName(p), "attempts") {
		return false
	}
	return slices.Contains([]string{fieldName(p), "sent", "attempts", "total"}, fieldName(w))
}

// checkUnits records a mistake if comparing value with bound is meaningless, as in "a.status ==
// 999". It also notes which statuses and permit counts the expression tests. It is called twice per
// comparison, with the sides swapped.
func (in *inspector) checkUnits(value ast.Node, operator string, bound ast.Node) {
	v, b := in.operands[value], in.operands[bound]
	testsEquality := operator == "==" || operator == "!="
	if v.unit == statusUnit && b.constant && testsEquality {
		in.statuses = append(in.statuses, int(b.value))
	}

	name, isText := bound.(*ast.StringNode)
	isName := isText && name.Value != ""
	isFraction := b.value > 0 && b.value < 1
	boundIsShare := b.unit == shareUnit || (!v.fractional && isFraction)
	switch {
	case v.constant || v.unit == "":
	case b.constant && b.value == 0:
		in.noResponse = in.noResponse || v.unit == statusUnit
	case v.unit == countUnit && b.constant && boundIsShare:
		in.countWithShare(value, operator, cmp.Or(in.percentages[bound], formatValue(100*b.value)+"%"))
	case b.unit != "" && b.unit != v.unit:
		in.report(true, "%s is compared with %s", min(v.unit, b.unit), max(v.unit, b.unit))
	case v.unit == nodeUnit && isName && !slices.Contains(in.nodes, name.Value):
		in.reportEmpty("this comparison checks nothing: %s", spelling.Unknown("node", name.Value, in.nodes))
	case v.unit == groupUnit && isText && !slices.Contains(in.groups, name.Value):
		// This comparison may still pass, because a Go test may create the group later.
		in.report(false, "this comparison checks nothing: %s", spelling.Unknown("group", name.Value, in.groups))
	case !b.constant:
	case v.unit == statusUnit && !isStatusBound(operator, b.value):
		in.reportEmpty("%v is not an HTTP status, so this comparison checks nothing", b.value)
	case v.unit == shareUnit && v.cannotCross(operator, b.value):
		if b.unit == shareUnit {
			in.reportEmpty("%s is at most %s%%, so this comparison checks nothing",
				sourceText(value), formatValue(100*v.upperBound()))
		} else {
			in.reportEmpty("%s is between 0 and %v, so comparing it with %v checks nothing: write %[3]v%%",
				sourceText(value), v.upperBound(), b.value)
		}
	}
}

// reportEmpty records a comparison that has the same result in every run. See [Program.EmptyComparison].
func (in *inspector) reportEmpty(format string, args ...any) {
	in.report(false, format, args...)
	in.emptyComparison = fmt.Sprintf(format, args...)
}

// isStatusBound reports whether comparing a status with bound makes sense. With == or !=, bound must be a known
// HTTP status. With any other operator, it can range from 1 ("a < 1" means no response) to 600 ("a < 600" includes
// all 5xx statuses).
func isStatusBound(operator string, bound float64) bool {
	if operator == "==" || operator == "!=" {
		return http.StatusText(int(bound)) != ""
	}
	return bound >= 1 && bound <= 600
}

// countWithShare records the mistake of comparing a count with a percentage, and suggests
// multiplying the percentage by a total.
func (in *inspector) countWithShare(count ast.Node, operator, percentage string) {
	field, ok := count.(*ast.MemberNode)
	if ok && field.Node.Type() == reflect.TypeFor[LoadAnswer]() && fieldName(field) != "sent" {
		in.report(true, "%s is a count, not a share: write %[1]s %s %s * %s.sent",
			sourceText(field), operator, percentage, sourceText(field.Node))
		return
	}
	in.report(true, "a count is compared with %s: multiply the percentage by a total, as in %[1]s * TOTAL", percentage)
}
