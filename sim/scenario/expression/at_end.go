package expression

import (
	"errors"
	"fmt"
	"reflect"
	"slices"

	"github.com/expr-lang/expr/ast"
	"github.com/expr-lang/expr/parser"

	"github.com/wlmsim/wlmsim/cluster"
)

// When the searches have ended, a comparison of a gauge can only test for a leak. This file finds out whether it does,
// by evaluating it again with a leak.

// gauges are the fields that return to 0 when the searches have ended.
var gauges = []string{"held", "buckets", "shared", "in_flight", "current"}

// gauge is one such value of a run. owner tells the nodes, groups and loads apart.
type gauge struct{ field, owner string }

// EmptyAtEnd returns the name of a gauge if the expression has a comparison of it that tests nothing at the end of a
// run, as in "permits.d1.g.held <= 5". Neither one leak more nor the lack of a leak would change that comparison's
// result. env has the data of the end, and makeVars turns an Env into variables. The error says that some comparison
// could not be evaluated, and that no other one is empty.
func (p *Program) EmptyAtEnd(env Env, makeVars func(Env) map[string]any) (field string, err error) {
	if len(p.inspection.gauges) == 0 {
		return "", nil
	}
	env = env.Cached()
	for _, node := range comparisonsIn(p.syntax()) {
		comparison, ok := p.subexpression(node)
		if !ok || len(comparison.inspection.gauges) == 0 {
			continue
		}
		read := map[gauge]int{}
		found, missing := comparison.Eval(makeVars(env.withGauges(func(g gauge, value int) int {
			if comparison.readsGauge(g) {
				read[g] = value
			}
			return value
		})))
		if err = errors.Join(err, missing); missing != nil {
			continue
		}

		differs := func(changed gauge, to int) bool {
			other, err := comparison.Eval(makeVars(env.withGauges(func(g gauge, value int) int {
				if g == changed {
					return to
				}
				return value
			})))
			return err != nil || !reflect.DeepEqual(other, found)
		}
		isTest := len(read) == 0
		for g, value := range read {
			isTest = isTest || differs(g, value+1) || differs(g, 0)
		}
		if !isTest {
			return comparison.inspection.gauges[0], nil
		}
	}
	return "", err
}

func (p *Program) readsGauge(g gauge) bool {
	if g.field == "in_flight" {
		return p.Reads("load." + g.owner + "." + g.field)
	}
	return slices.Contains(p.inspection.gauges, g.field)
}

// AlwaysEmptyAtEnd is [Program.EmptyAtEnd] before any run. It knows only the expressions that read nothing but gauges,
// and that hold if those are 0.
func (p *Program) AlwaysEmptyAtEnd(makeVars func(Env) map[string]any) (field string) {
	if len(p.inspection.gauges) == 0 || len(p.Responses()) > 0 || slices.ContainsFunc(totals, p.Reads) {
		return ""
	}
	unknown := errors.New("no run has begun")
	drained := Env{
		Stats:    func(_, _ string) (Stats, error) { return Stats{}, nil },
		Outcomes: func(_, _ string) (Outcomes, error) { return Outcomes{}, unknown },
		Permits:  func(_, _ string) (Permits, error) { return Permits{}, nil },
		State:    func(string) (NodeState, error) { return NodeState{}, unknown },
		Group:    func(_, _ string) (*cluster.Group, error) { return nil, unknown },
		Loads:    map[string]LoadAnswer{},
	}
	for _, read := range p.inspection.loadFields {
		drained.Loads[read.load] = LoadAnswer{}
	}
	if holds, _ := p.Holds(makeVars(drained)); holds {
		field, _ = p.EmptyAtEnd(drained, makeVars)
	}
	return field
}

// DescribeEmptyBound says why a run's expectation is inconclusive, given the result of [Program.EmptyAtEnd].
func DescribeEmptyBound(field string) string {
	const format = "the bound on %s checks nothing, because %[1]s is 0 at the end of a run: to check every moment, write its opposite after never:"
	return fmt.Sprintf(format, field)
}

// comparisonsIn splits a condition at "and", "or" and "not". Inside all(LIST, ...) and the like, each part becomes the
// list of its results.
func comparisonsIn(condition ast.Node) (parts []ast.Node) {
	switch n := condition.(type) {
	case *ast.UnaryNode:
		return comparisonsIn(n.Node)
	case *ast.BinaryNode:
		if isAnd(n) || isOr(n) {
			return append(comparisonsIn(n.Left), comparisonsIn(n.Right)...)
		}
	case *ast.BuiltinNode:
		if slices.Contains([]string{"all", "any", "none"}, n.Name) {
			for _, part := range comparisonsIn(n.Arguments[1].(*ast.PredicateNode).Node) {
				parts = append(parts, &ast.BuiltinNode{Name: "map", Arguments: []ast.Node{n.Arguments[0], &ast.PredicateNode{Node: part}}})
			}
			return parts
		}
	}
	return []ast.Node{condition}
}

// withGauges returns an Env in which each gauge has the value that change returns for it.
func (e Env) withGauges(change func(g gauge, value int) int) Env {
	changed := e
	changed.Permits = func(node, group string) (Permits, error) {
		p, err := e.Permits(node, group)
		owner := node + "." + group
		p.Held = change(gauge{"held", owner}, p.Held)
		p.Buckets = change(gauge{"buckets", owner}, p.Buckets)
		p.Shared = change(gauge{"shared", owner}, p.Shared)
		return p, err
	}
	changed.Stats = func(node, group string) (Stats, error) {
		s, err := e.Stats(node, group)
		s.Queue.Current = change(gauge{"current", node + "." + group}, s.Queue.Current)
		return s, err
	}
	ofLoad := func(name string, l LoadAnswer) LoadAnswer {
		l.InFlight = change(gauge{"in_flight", name}, l.InFlight)
		return l
	}
	changed.Loads = map[string]LoadAnswer{}
	for name, l := range e.Loads {
		changed.Loads[name] = ofLoad(name, l)
	}
	if e.Period != nil {
		changed.Period = func(name string, p Period) LoadAnswer { return ofLoad(name, e.Period(name, p)) }
	}
	return changed
}

// ThroughObserved returns an exploration's expectation with the definitions of explore.observe in place of their
// names, if it then reads a gauge. Otherwise it returns nil.
func (p *Program) ThroughObserved() *Program {
	root := p.syntax()
	ast.Walk(&root, inliner(p.names.definitions))
	whole, _, err := p.names.explored.compileText(unescapeTokens(root.String()), true)
	if err != nil || len(whole.inspection.gauges) == 0 {
		return nil
	}
	return whole
}

// inliner replaces each name that it has with the syntax tree of that name's text.
type inliner map[string]string

// Visit implements [ast.Visitor].
func (texts inliner) Visit(node *ast.Node) {
	if id, ok := (*node).(*ast.IdentifierNode); ok && texts[unescapeTokens(id.Value)] != "" {
		tree, _ := parser.Parse(escapeTokens(texts[unescapeTokens(id.Value)])) // The text has been compiled.
		*node = tree.Node
	}
}
