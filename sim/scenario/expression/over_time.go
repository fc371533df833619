package expression

import (
	"slices"
	"strings"

	"github.com/expr-lang/expr/ast"
	"github.com/expr-lang/expr/parser"
)

// A run tests a "never" throughout if it reads a value that can fall again. This file has what the run needs to know
// about an expression for that.

var (
	// drainingGauges are the fields that return to 0 when the searches have ended.
	drainingGauges = []string{"held", "buckets", "shared", "in_flight", "current"}
	// summaries are the fields of a load that have a [Latency].
	summaries = []string{"latency", "latency_all", "wait"}
	// latencyStatistics are the fields of a [Latency] that can fall.
	latencyStatistics = []string{"mean", "p50", "p90", "p95", "p99"}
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

// CanFall reports whether the expression reads a value that can both rise and fall: a gauge, a node's state, a share,
// a statistic of latencies, or a difference or quotient of totals. For the nodes' counters, see [Program.ReadsCounterOf].
func (p *Program) CanFall() bool {
	sources := p.Sources()
	return sources.State || (p.inspection.canFall && sources != Sources{})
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

// noteChanges records whether a syntax node has a value that can fall, and whether it reads a load's history.
func (in *inspector) noteChanges(node ast.Node) {
	switch n := node.(type) {
	case *ast.MemberNode:
		if root, ok := n.Node.(*ast.IdentifierNode); ok && root.Value == "load" {
			return // This is a load's name, which may also be that of a field.
		}
		field := fieldName(n)
		in.canFall = in.canFall || isShare(field) || slices.Contains(drainingGauges, field) || slices.Contains(latencyStatistics, field)
		in.readsHistory = in.readsHistory || slices.Contains(summaries, field) || lazyPeriodMethods[field] != nil
	case *ast.BinaryNode:
		isFixed := in.operands[n.Right].constant || isDurationLiteral(n.Right)
		in.canFall = in.canFall || (!isFixed && (n.Operator == "-" || n.Operator == "/"))
		if mirrored[n.Operator] != "" {
			in.canFall = in.canFall || in.comparesWithPartOf(n.Left, n.Right) || in.comparesWithPartOf(n.Right, n.Left)
		}
	}
}

// comparesWithPartOf reports whether the two sides of a comparison are a count, and a multiple or fraction of a count.
// That is another way to write a share, as in "load.a.throttled > 5% * load.a.sent".
func (in *inspector) comparesWithPartOf(count, part ast.Node) bool {
	isCount := func(n ast.Node) bool { return in.operands[n].unit == countUnit }
	scaled, ok := part.(*ast.BinaryNode)
	isScaled := ok && (scaled.Operator == "*" || scaled.Operator == "/")
	return isCount(count) && isScaled && (isCount(scaled.Left) || isCount(scaled.Right))
}

func isDurationLiteral(n ast.Node) bool {
	_, is := n.(*ast.ConstantNode)
	return is
}

// drainingGaugeOf returns the name of one of the [drainingGauges] if value is such a field, or a sum of them.
// Otherwise it returns "".
func drainingGaugeOf(value ast.Node) string {
	if sum, ok := value.(*ast.BinaryNode); ok && sum.Operator == "+" && drainingGaugeOf(sum.Left) != "" {
		return drainingGaugeOf(sum.Right)
	}
	if field := fieldName(value); slices.Contains(drainingGauges, field) {
		return field
	}
	return ""
}

// readsDrainingGauge reports whether a value depends on one of the [drainingGauges]. As a bound, it may then be 0 at the
// end of a run, and so test for a leak.
func readsDrainingGauge(value ast.Node) bool {
	return ast.Find(value, func(n ast.Node) bool { return drainingGaugeOf(n) != "" }) != nil
}

// EmptyAtEnd says why the expression checks nothing at the end of a run, or returns "". That is so if it has a bound
// on a gauge that is then 0, as in "permits.d1.g.held <= 5". A test for 0 does check something: a leak.
func (p *Program) EmptyAtEnd() string {
	gauge := p.inspection.boundedGauge
	if gauge == "" {
		return ""
	}
	return "the bound on " + gauge + " checks nothing, because " + gauge +
		" is 0 at the end of a run: to check every moment, write its opposite after never:"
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
	isAnd := func(node ast.Node) bool {
		n, ok := node.(*ast.BinaryNode)
		return ok && (n.Operator == "and" || n.Operator == "&&")
	}
	return ast.Find(p.syntax(), func(node ast.Node) bool {
		switch n := node.(type) {
		case *ast.BuiltinNode:
			return n.Name != "abs"
		case *ast.ConditionalNode:
			return true
		case *ast.BinaryNode:
			return isOr(n)
		case *ast.UnaryNode:
			return ast.Find(n.Node, isAnd) != nil
		}
		return false
	}) == nil
}

func isOr(n *ast.BinaryNode) bool { return n.Operator == "or" || n.Operator == "||" }

// Opposite returns the text of an expression that is true whenever this one is false.
func (p *Program) Opposite() string {
	opposites := map[string]string{"==": "!=", "!=": "==", "<": ">=", "<=": ">", ">": "<=", ">=": "<"}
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
