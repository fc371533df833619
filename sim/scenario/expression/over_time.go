package expression

import (
	"slices"
	"strings"
	"unicode"

	"github.com/expr-lang/expr/ast"
	"github.com/expr-lang/expr/parser"
)

// A run tests a "never" at every moment, unless the end of the run is known to decide it. This file has what the run
// needs to know about an expression for that. Whatever it does not recognize is watched.

var (
	// summaries are the fields of a load that have a [Latency].
	summaries = []string{"latency", "latency_all", "wait"}
	// totals are the fields that are never negative, and that fall only if a node's counters are reset.
	totals = []string{
		"sent", "attempts", "served", "partial", "timed_out", "throttled", "rejected", "refused", "gave_up", "failed",
		"status_429", "status_other", "queued", "max", "peak", "completed", "cancelled", "uncounted",
		"total_completions", "total_rejections", "total_cancellations", "total_throttled", "total_would_throttle",
		"rejections", "completions", "wait_time_in_millis",
	}
)

// Sources says which of a run's changing values an expression reads.
type Sources struct {
	Loads, Permits, State bool
	// Counters is set for stats and outcomes.
	Counters bool
	// History is set for a load's latencies and periods, which are computed from all its searches so far.
	History bool
}

// ReadsVariable reports whether the expression reads a variable such as outcomes. In an expectation beside a request,
// the fields of the response are variables too.
func (p *Program) ReadsVariable(name string) bool {
	return p.inspection.successReads[name] > 0 || ReadsAllVariables(p.text)
}

// Sources returns what the expression reads, apart from the responses to steps.
func (p *Program) Sources() Sources {
	reads := p.ReadsVariable
	return Sources{
		Loads:    reads("load"),
		Permits:  reads("permits"),
		State:    reads("state") || reads(groupVar),
		Counters: reads("stats") || reads("outcomes"),
		History:  p.inspection.readsHistory,
	}
}

// MustBeWatched reports whether the end of a run cannot decide a "never" with this condition. The end decides a
// condition that stays true once it is true. It also decides one that says that a total falls short, as in
// "load.a.served < 8", since every run begins like that. A response counts with its final value. For the nodes'
// counters, see also [Program.ReadsCounterOf].
func (p *Program) MustBeWatched() bool {
	root := p.syntax()
	return !stays(root, true) && !stays(root, false) && !isShortfall(root)
}

// stays reports whether a condition is known to keep the given value once it has it.
func stays(condition ast.Node, value bool) bool {
	if isFixed(condition) {
		return true
	}
	if not, ok := condition.(*ast.UnaryNode); ok {
		return stays(not.Node, !value)
	}
	n, ok := condition.(*ast.BinaryNode)
	if !ok {
		return false
	}
	if isAnd(n) || isOr(n) {
		return stays(n.Left, value) && stays(n.Right, value)
	}
	total, operator, bound := n.Left, n.Operator, n.Right
	if isFixed(total) {
		total, operator, bound = bound, mirrored[operator], total
	}
	if bound.String() == "0" {
		operator = strings.NewReplacer("!=", ">", "==", "<=").Replace(operator)
	}
	turnsTrue, turnsFalse := operator == ">" || operator == ">=", operator == "<" || operator == "<="
	return grows(total) && isFixed(bound) && ((value && turnsTrue) || (!value && turnsFalse))
}

// grows reports whether a value is known to be 0 or more, and never to fall.
func grows(value ast.Node) bool {
	switch n := value.(type) {
	case *ast.MemberNode:
		computesName := func(part ast.Node) bool {
			member, ok := part.(*ast.MemberNode)
			return ok && !isFixed(member.Property)
		}
		return slices.Contains(totals, fieldName(n)) && isPath(n) && ast.Find(n, computesName) == nil
	case *ast.BuiltinNode:
		return (n.Name == "max" || n.Name == "min") && !slices.ContainsFunc(n.Arguments, func(a ast.Node) bool { return !grows(a) })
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

// isPath reports whether a value is a name followed by fields and periods.
func isPath(value ast.Node) bool {
	switch n := value.(type) {
	case *ast.MemberNode:
		return isPath(n.Node)
	case *ast.CallNode:
		return isPath(n.Callee)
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

// isShortfall reports whether a condition says that a total has not reached a number, as in "load.a.served != 8", or
// that counts of a load have not reached its sent, as in "load.a.served < load.a.sent".
func isShortfall(condition ast.Node) bool {
	fallsShort := func(total ast.Node, operator string, goal ast.Node) bool {
		isSent := fieldName(goal) == "sent" && isPartOf(total, goal)
		return grows(total) && (operator == "!=" || operator == "<") && (isFixed(goal) || isSent)
	}
	n, ok := condition.(*ast.BinaryNode)
	return ok && (fallsShort(n.Left, n.Operator, n.Right) || fallsShort(n.Right, mirrored[n.Operator], n.Left))
}

// MayRead is [Program.Reads] for a field of the nodes. It is also true if the expression uses all fields at once, as
// in "stats.d1.g == stats.d2.g".
func (p *Program) MayRead(field string) bool {
	paths := 0
	for root := range metricRoots {
		paths += p.inspection.successReads[root]
	}
	return p.Reads(field) || paths > p.inspection.numMetrics || ReadsAllVariables(p.text)
}

// LoadsRead returns those of the named loads that the expression may read.
func (p *Program) LoadsRead(names []string) []string {
	words := slices.Collect(IdentifiersIn(p.text))
	named := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !slices.Contains(words, name) })
	computesName := slices.ContainsFunc(p.inspection.loadFields, func(read loadField) bool { return read.load == "" })
	switch {
	case !p.Sources().Loads:
		return nil
	case len(named) == 0 || computesName || ReadsAllVariables(p.text):
		return names
	}
	return named
}

// ReadsCounterOf reports whether the expression may read a counter that is reset when the given node stops, or when
// the given group is deleted. One of the two names is "".
func (p *Program) ReadsCounterOf(node, group string) bool {
	isReset := func(m Metric) bool {
		isSum := m.Word == "stats" && len(m.Names) == 1
		switch m.Word {
		case "stats":
			return m.Names[len(m.Names)-1] == group || (node != "" && (isSum || m.Names[0] == node))
		case "outcomes":
			return m.Names[0] == node
		}
		return false
	}
	// If the expression uses stats or outcomes more often than it has such metrics, it computes some names.
	unnamed := p.inspection.successReads["stats"] + p.inspection.successReads["outcomes"]
	for _, m := range p.inspection.metrics {
		if m.Word == "stats" || m.Word == "outcomes" {
			unnamed--
		}
	}
	return unnamed > 0 || slices.ContainsFunc(p.inspection.metrics, isReset)
}

// noteChanges records whether a field is one of the [gauges], and whether it reads a load's history.
func (in *inspector) noteChanges(n *ast.MemberNode) {
	if root, ok := n.Node.(*ast.IdentifierNode); ok && root.Value == "load" {
		return // This is a load's name, which may also be that of a field.
	}
	field := fieldName(n)
	if slices.Contains(gauges, field) {
		in.gauges = append(in.gauges, field)
	}
	in.readsHistory = in.readsHistory || slices.Contains(summaries, field) || lazyPeriodMethods[field] != nil
}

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
