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

// gauge is one such value of a run.
type gauge struct {
	field string
	owner string // the load, or the node and group, whose gauge it is
}

// EmptyAtEnd returns the name of a gauge if the expression has a comparison of it that tests nothing at the end of a
// run, as in "permits.d1.g.held <= 5". env has the data of the end, and makeVars turns an Env into variables. The error
// says that some comparison could not be evaluated, and that no other one is empty.
func (p *Program) EmptyAtEnd(env Env, makeVars func(Env) map[string]any) (field string, err error) {
	if len(p.inspection.gauges) == 0 {
		return "", nil
	}
	env = env.Cached()
	for _, comparison := range p.comparisons() {
		if len(comparison.inspection.gauges) == 0 {
			continue
		}
		ignores, missing := comparison.ignoresLeaks(env, makeVars)
		if ignores {
			return comparison.inspection.gauges[0], nil
		}
		err = errors.Join(err, missing)
	}
	return "", err
}

// ignoresLeaks reports whether a comparison reads gauges, but has the same result if any one of them is higher by 1, or
// is 0. The second trial is for a run that has leaked, and whose file expects that.
func (p *Program) ignoresLeaks(env Env, makeVars func(Env) map[string]any) (bool, error) {
	read := map[gauge]int{}
	actual, err := p.Eval(makeVars(env.withGauges(func(g gauge, value int) int {
		if p.readsGauge(g) {
			read[g] = value
		}
		return value
	})))
	if err != nil {
		return false, err
	}

	changesResult := func(changed gauge, to int) bool {
		other, err := p.Eval(makeVars(env.withGauges(func(g gauge, value int) int {
			if g == changed {
				return to
			}
			return value
		})))
		return err != nil || !reflect.DeepEqual(other, actual)
	}
	for g, value := range read {
		if changesResult(g, value+1) || changesResult(g, 0) {
			return false, nil
		}
	}
	return len(read) > 0, nil // A field of a response, such as a.queue.current, only has the name of a gauge.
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
		if read.load == "" { // Only a run can tell which load this is.
			return ""
		}
		drained.Loads[read.load] = LoadAnswer{}
	}
	if holds, _ := p.Holds(makeVars(drained)); holds {
		field, _ = p.EmptyAtEnd(drained, makeVars)
	}
	return field
}

// DescribeEmptyBound says why a run's expectation is inconclusive, given the result of [Program.EmptyAtEnd].
func (p *Program) DescribeEmptyBound(field string) string {
	const format = "the bound on %s checks nothing, because %[1]s is 0 at the end of a run: to check every moment, write its opposite after never:"
	text := fmt.Sprintf(format, field)
	if slices.ContainsFunc(totals, p.Reads) {
		text += "\nto check only the other values at the end, leave out " + field
	}
	return text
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

// inliner maps the names of explore.observe to their texts. It replaces each such name with the syntax tree of its text.
type inliner map[string]string

// Visit implements [ast.Visitor].
func (texts inliner) Visit(node *ast.Node) {
	if id, ok := (*node).(*ast.IdentifierNode); ok && texts[unescapeTokens(id.Value)] != "" {
		tree, _ := parser.Parse(escapeTokens(texts[unescapeTokens(id.Value)])) // The text has been compiled.
		*node = tree.Node
	}
}
