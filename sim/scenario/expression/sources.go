package expression

import (
	"slices"

	"github.com/expr-lang/expr/ast"
)

// summaries are the fields of a load that have a [Latency].
var summaries = []string{"latency", "latency_all", "wait"}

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
