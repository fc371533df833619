package expression

import (
	"slices"
	"unicode"

	"github.com/expr-lang/expr/ast"
)

// A run tests a "never" at every moment, unless the end of the run is known to decide it. This file has that proof.
// Whatever it does not recognize is watched, so a gap here costs time, but gives no wrong pass.

// totals are the fields that are never negative, and that fall only if a node's counters are reset. A field that can
// fall must not be listed, or a "never" on it would pass although it was true.
var totals = []string{
	"sent", "attempts", "served", "partial", "timed_out", "throttled", "rejected", "refused", "gave_up", "failed",
	"status_429", "status_other", "queued", "max", "peak", "completed", "cancelled", "uncounted",
	"total_completions", "total_rejections", "total_cancellations", "total_throttled", "total_would_throttle",
	"rejections", "completions", "wait_time_in_millis",
}

// MustBeWatched reports whether a "never" with this condition must be tested at every moment of a run. The end of the
// run decides a condition that stays true once it is true, such as "load.a.throttled > 5". Two other forms mean the end:
//
//   - A total falls short, as in "load.a.served < 8". Every run begins like that.
//   - Two totals differ, as in "stats.g.total_throttled != load.a.throttled". They do while a response is on its way.
//
// The answer holds only until a counter is reset; see [Program.ReadsCounterOf].
func (p *Program) MustBeWatched() bool {
	// A condition on responses alone has no value until they arrive, unless it compares a status with 0 for "pending".
	if p.Sources() == (Sources{}) && !p.AllowsNoResponse() {
		return false
	}
	root := p.syntax()
	isShortfall := p.stays(root, false) || isShortOfSent(root)
	return !p.stays(root, true) && !isShortfall && !p.isInequalityOfTotals(root)
}

// stays reports whether a condition is known to keep the given value once it has it.
func (p *Program) stays(condition ast.Node, value bool) bool {
	return !slices.ContainsFunc(termsOf(condition), func(t term) bool {
		if isFixed(t.node) {
			return !p.responseKeeps(t.signed(), value)
		}
		return !p.comparisonKeeps(t.node, value != t.isNegated)
	})
}

// comparisonKeeps is [Program.stays] for a term that reads a load or a node.
func (p *Program) comparisonKeeps(condition ast.Node, value bool) bool {
	n, ok := condition.(*ast.BinaryNode)
	if !ok {
		return false
	}
	total, operator, bound := n.Left, n.Operator, n.Right
	if isFixed(total) {
		total, operator, bound = bound, mirrored[operator], total
	}

	// No total is negative, so it differs from 0 only if it is above.
	isZero := slices.Contains([]string{"0", "0s"}, unescapeTokens(bound.String()))
	turnsTrue := operator == ">" || operator == ">=" || (operator == "!=" && isZero)
	turnsFalse := operator == "<" || operator == "<=" || (operator == "==" && isZero)
	// A field of a response is a fixed bound too, but only from the moment at which that response arrives.
	isResponseBound := isFixed(bound) && !p.AllowsNoResponse() && turnsTrue && value
	return grows(total) && (p.isConstant(bound) || isResponseBound) && ((value && turnsTrue) || (!value && turnsFalse))
}

// responseKeeps is [Program.stays] for a term that reads nothing but responses. With one response, the term changes
// at most once, when that response arrives. So it keeps the value that it does not begin with.
func (p *Program) responseKeeps(condition ast.Node, value bool) bool {
	part, ok := p.subexpression(condition)
	if !ok || len(part.Responses()) > 1 {
		return false
	}
	holdsWhilePending, _ := part.Holds(VarsMaker([]*Program{part}, nil)(Env{})) // A missing value makes it false.
	return holdsWhilePending != value
}

// grows reports whether a value is known to be 0 or more, and never to fall.
func grows(value ast.Node) bool {
	switch n := value.(type) {
	case *ast.MemberNode:
		return slices.Contains(totals, fieldName(n)) && isFixedPath(n)
	case *ast.BuiltinNode:
		canFall := func(argument ast.Node) bool { return !grows(argument) }
		return (n.Name == "max" || n.Name == "min") && !slices.ContainsFunc(n.Arguments, canFall)
	case *ast.BinaryNode:
		isQuotient := n.Operator == "/" && isFixed(n.Right)
		return (n.Operator == "+" || n.Operator == "*" || isQuotient) && grows(n.Left) && grows(n.Right)
	case *ast.IdentifierNode: // This is how the parser sees a percentage or a duration.
		return unicode.IsDigit(rune(unescapeTokens(n.Value)[0]))
	case *ast.IntegerNode, *ast.FloatNode:
		return true
	}
	return false
}

// isFixedPath reports whether a value is a name followed by fields and periods, none of which can change during a
// run. The path stats[state.m1.leader].g is not fixed.
func isFixedPath(value ast.Node) bool {
	switch n := value.(type) {
	case *ast.MemberNode:
		return isFixed(n.Property) && isFixedPath(n.Node)
	case *ast.CallNode:
		return isFixedPath(n.Callee)
	}
	_, isName := value.(*ast.IdentifierNode)
	return isName
}

// isFixed reports whether a value reads neither a load nor a node.
func isFixed(value ast.Node) bool {
	return ast.Find(value, func(n ast.Node) bool {
		id, ok := n.(*ast.IdentifierNode)
		return ok && (id.Value == "load" || metricRootOf(id) != "" || ReadsAllVariables(id.Value))
	}) == nil
}

// isConstant reports whether a value reads no load, no node and no response.
func (p *Program) isConstant(value ast.Node) bool {
	readsResponse := func(id string) bool { return mentions(value, id) }
	return isFixed(value) && !slices.ContainsFunc(p.inspection.responses, readsResponse)
}

// isShortOfSent reports whether a condition says that counts of a load have not reached its sent, as in
// "load.a.served + load.a.throttled < load.a.sent".
func isShortOfSent(condition ast.Node) bool {
	n, ok := condition.(*ast.BinaryNode)
	if !ok {
		return false
	}
	counts, operator, sent := n.Left, n.Operator, n.Right
	if operator == ">" {
		counts, operator, sent = sent, "<", counts
	}
	return operator == "<" && fieldName(sent) == "sent" && grows(counts) && isPartOf(counts, sent)
}

// isInequalityOfTotals reports whether a condition is "!=" between two totals, or between a total and a number.
func (p *Program) isInequalityOfTotals(condition ast.Node) bool {
	n, ok := condition.(*ast.BinaryNode)
	return ok && n.Operator == "!=" && !isFixed(n) && p.isSumOfTotals(n.Left) && p.isSumOfTotals(n.Right)
}

// isSumOfTotals reports whether a value is a total, a number, or a sum of those.
func (p *Program) isSumOfTotals(value ast.Node) bool {
	if sum, ok := value.(*ast.BinaryNode); ok && sum.Operator == "+" {
		return p.isSumOfTotals(sum.Left) && p.isSumOfTotals(sum.Right)
	}
	return p.isConstant(value) || (fieldName(value) != "" && grows(value))
}
