package scenario

import (
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/expr-lang/expr"
	"github.com/expr-lang/expr/ast"
	"github.com/expr-lang/expr/builtin"

	"github.com/wlmsim/wlmsim/cluster"
)

// names are those that an expression can use.
type names struct {
	vars          map[string]any // with values of the right types
	nodes, groups []string       // for stats.NODE.GROUP and so on, and as texts: leader == m1
	answer        any            // an empty one, if the expression is about a single answer
	ownID         string         // of the request with that answer

	faults   []string         // the ids of the steps that last
	requests map[string]*Step // by id
	observed map[string]unit  // of each observed value, in [InOutcome]
}

// responseVar has the whole response for the expectations beside a request.
const responseVar = "$response"

func (f *File) names(scope Scope) *names {
	n := &names{vars: map[string]any{}, requests: map[string]*Step{}, observed: map[string]unit{}}
	if scope != InOutcome {
		c := &checker{file: f.Filled()}
		c.collect()
		n.vars, n.nodes, n.groups = f.Vars(scope, Env{}), c.nodes, append(c.groups, cluster.DefaultGroupID)
		for i := range f.Steps {
			if s := &f.Steps[i]; scope == InRun && s.Answered() {
				n.requests[s.ID()] = s
			} else if s.Lasting() != nil && s.ID() != "" {
				n.faults = append(n.faults, s.ID())
			}
		}
		return n
	}
	if f.Explore == nil {
		return n
	}
	known := f.names(InExplore)
	n.nodes, n.groups = known.nodes, known.groups
	for _, o := range f.Filled().Explore.Observe {
		if p, _, err := known.compile(o.Value, false); err == nil {
			n.vars[o.Name], n.observed[o.Name] = reflect.Zero(p.kind).Interface(), p.inspection.unit
		}
	}
	return n
}

// beside returns the names for expectations of an action's answer.
func (n *names) beside(a *Action) *names {
	return &names{vars: fieldsOfAnswer(a.Unanswered()), nodes: n.nodes, groups: n.groups, answer: a.Unanswered(), ownID: a.ID()}
}

// identifier matches names that an expression can contain.
var identifier = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]*(-[A-Za-z0-9_]+)*$`)

// reserved words cannot be ids.
var reserved = []string{
	"load", "stats", "outcomes", "permits", "state",
	"true", "false", "nil", "not", "in", "and", "or", "let", "if", "else", "matches", "contains", "startsWith", "endsWith",
}

// The expression language knows neither times nor percentages, nor names with a hyphen.
// While it parses a text, other letters stand for the characters that it would not accept,
// one for one, so that positions in the text stay right.
const disguise = 0x20000

var (
	special  = regexp.MustCompile("\"[^\"]*\"|'[^']*'|`[^`]*`|" + hyphened + "|" + quantity)
	hyphened = `[A-Za-z_][A-Za-z0-9_]*(?:-[A-Za-z0-9_]+)+`
	quantity = `\b[0-9][0-9.]*(?:%|(?:ns|us|µs|ms|s|m|h)(?:[0-9.]+(?:ns|us|µs|ms|s|m|h))*\b)`
)

func disguised(text string) string {
	return special.ReplaceAllStringFunc(text, func(found string) string {
		if strings.ContainsRune("\"'`", rune(found[0])) {
			return found
		}
		return strings.Map(func(r rune) rune {
			if r < 128 && strings.ContainsRune("0123456789.%-", r) {
				return r + disguise
			}
			return r
		}, found)
	})
}

func plain(text string) string {
	return strings.Map(func(r rune) rune {
		if r >= disguise && r < disguise+128 {
			return r - disguise
		}
		return r
	}, text)
}

// compile returns the program, or the error and its position in the text, in characters
// from 0.
func (n *names) compile(e Expression, truth bool) (*Program, int, error) {
	text := string(e)
	if len(text) > maxExpression {
		return nil, 0, fmt.Errorf("the expression is %d bytes long: the maximum is %d", len(text), maxExpression)
	}
	if status, err := strconv.Atoi(text); err == nil && n.answer != nil && truth {
		text = fmt.Sprintf("status == %d", status)
	}
	if err := checkCost(text); err != nil {
		return nil, 0, err
	}
	r := &resolver{names: n, made: map[ast.Node]bool{}, percentages: map[ast.Node]string{}, declared: map[string]*ast.VariableDeclaratorNode{}}
	in := &inspector{resolver: r, inspection: inspection{fields: map[string]bool{}, outcomes: map[string]int{}}, guards: guards{}, operands: map[ast.Node]operand{}}
	vars := n.mentioned(text)
	if n.answer != nil {
		vars[responseVar] = n.answer
	}
	options := []expr.Option{expr.Env(vars), expr.Patch(r), expr.Patch(in), expr.Patch(in.guards), expr.DisableBuiltin("duration")}
	if truth {
		options = append(options, expr.AsBool())
	}
	program, err := expr.Compile(disguised(text), options...)
	if r.err != nil {
		return nil, r.col, r.err
	}
	if err != nil {
		col, why := n.explain(text, err)
		return nil, col, errors.New(why)
	}
	kind := program.Node().Type()
	if kind == nil || kind.Kind() == reflect.Interface {
		return nil, 0, errors.New("the value has no fixed type")
	}
	return &Program{text: Expression(text), vm: program, kind: kind, names: n, parts: &sync.Map{}, inspection: new(in.inspection)}, 0, nil
}

// resolver gives the parts of a parsed expression their meaning.
type resolver struct {
	*names
	made map[ast.Node]bool // calls that stand for paths; 1 < x < 3 visits x twice
	err  error
	col  int

	percentages map[ast.Node]string                    // as they were written
	declared    map[string]*ast.VariableDeclaratorNode // by let
}

func (r *resolver) fault(at ast.Node, format string, args ...any) {
	if r.err == nil {
		r.err, r.col = fmt.Errorf(format, args...), at.Location().From
	}
}

// Visit implements [ast.Visitor]. It sees the parts of a node before the node itself.
func (r *resolver) Visit(node *ast.Node) {
	switch n := (*node).(type) {
	case *ast.StringNode:
		n.Value = plain(n.Value)
	case *ast.IdentifierNode:
		n.Value = plain(n.Value)
		r.identifier(node, n)
	case *ast.MemberNode:
		if of := fieldName(n.Node); fieldName(n) == "median" && (of == "latency" || of == "latency_all") {
			ast.Patch(&n.Property, &ast.StringNode{Value: "p50"})
		}
		r.path(node, n)
	case *ast.BinaryNode:
		if _, number := n.Right.(*ast.IntegerNode); number {
			r.status(&n.Left)
		}
	case *ast.VariableDeclaratorNode:
		r.declared[n.Name] = n
	case *ast.CallNode:
		r.period(n)
		if word := wordOf(n.Callee); word != "" && !r.made[n] {
			r.fault(n, "%s is not a function: write %s", word, results[word].form)
		}
	}
}

// status turns the id of a request that is compared with a number into its status.
func (r *resolver) status(node *ast.Node) {
	id, ok := (*node).(*ast.IdentifierNode)
	if !ok {
		return
	}
	if _, answer := r.vars[plain(id.Value)].(response); answer {
		ast.Patch(node, &ast.MemberNode{Node: id, Property: &ast.StringNode{Value: "status"}})
	}
}

// identifier turns a time, a percentage, or the name of a node or group into a value. Beside
// a request, it turns the name of a field into that field of the response.
func (r *resolver) identifier(node *ast.Node, n *ast.IdentifierNode) {
	if share, ok := strings.CutSuffix(n.Value, "%"); ok {
		value, err := strconv.ParseFloat(share, 64)
		if err != nil {
			r.fault(n, "%q is not a percentage", n.Value)
		}
		ast.Patch(node, &ast.FloatNode{Value: value / 100})
		r.percentages[*node] = n.Value
		return
	}
	if n.Value[0] >= '0' && n.Value[0] <= '9' {
		value, err := parseTime(n.Value)
		if err != nil {
			r.fault(n, "%v", err)
		}
		ast.Patch(node, &ast.ConstantNode{Value: value})
		return
	}
	switch _, known := r.vars[n.Value]; {
	case known && r.answer != nil:
		ast.Patch(node, &ast.MemberNode{Node: &ast.IdentifierNode{Value: responseVar}, Property: &ast.StringNode{Value: n.Value}})
	case !known && slices.Contains(slices.Concat(r.nodes, r.groups), n.Value):
		ast.Patch(node, &ast.StringNode{Value: n.Value})
	case !known && slices.Contains(builtin.Names, n.Value) && !slices.Contains(r.faults, n.Value): // first or one, which Expr would take for its function
		r.fault(n, "%s", r.unknown(n.Value))
	}
}

// results are the words for what nodes count and see, with the fields of each and the way
// to write them.
var results = map[string]struct {
	fields []string
	form   string
}{
	"stats":    {exprFields(reflect.TypeFor[Stats]()), "stats.GROUP.total_throttled or stats.NODE.GROUP.total_throttled"},
	"outcomes": {exprFields(reflect.TypeFor[Outcomes]()), "outcomes.NODE.completed or outcomes.NODE.GROUP.completed"},
	"permits":  {exprFields(reflect.TypeFor[Permits]()), "permits.NODE.GROUP.held"},
	"state":    {exprFields(reflect.TypeFor[NodeState]()), "state.NODE.leader"},
}

// wordOf returns a word of results, or "" for other nodes.
func wordOf(n ast.Node) string {
	if id, ok := n.(*ast.IdentifierNode); ok && results[id.Value].form != "" {
		return id.Value
	}
	return ""
}

// path turns stats.d1.g into a call of the function stats, and so on.
func (r *resolver) path(node *ast.Node, n *ast.MemberNode) {
	word, args := wordOf(n.Node), []ast.Node(nil)
	if call, ok := n.Node.(*ast.CallNode); ok {
		word, args = wordOf(call.Callee), call.Arguments
	}
	if _, known := r.vars[word]; word == "" || !known {
		return
	}
	what, known := r.next(word, args)
	name, literal := n.Property.(*ast.StringNode)
	isField := literal && slices.Contains(results[word].fields, name.Value) && !slices.Contains(known, name.Value)
	switch {
	case what == "" || isField && len(args) == 1 && (word == "outcomes" || word == "stats" && r.mayBeGroup(args[0])):
		return // a field of the result
	case isField:
		r.fault(n.Property, "%s is missing the %s: write %s", word, what, results[word].form)
	case literal && !slices.Contains(known, name.Value):
		r.fault(n.Property, "%s", unknown(what, name.Value, known))
	}
	call := &ast.CallNode{Callee: &ast.IdentifierNode{Value: word}, Arguments: append(slices.Clone(args), n.Property)}
	r.made[call] = true
	ast.Patch(node, call)
}

// mayBeGroup reports whether a name is computed or that of a group.
func (r *resolver) mayBeGroup(name ast.Node) bool {
	text, literal := name.(*ast.StringNode)
	return !literal || slices.Contains(r.groups, text.Value)
}

// next returns which names can follow a word of results and the names after it: none
// before a field.
func (r *resolver) next(word string, args []ast.Node) (what string, names []string) {
	switch {
	case len(args) == 0 && word == "stats":
		return "group or node", slices.Concat(r.groups, r.nodes)
	case len(args) == 0:
		return "node", r.nodes
	case len(args) == 2 || word == "state":
		return "", nil
	}
	if first, literal := args[0].(*ast.StringNode); literal && !slices.Contains(r.nodes, first.Value) {
		return "", nil // stats.GROUP
	}
	return "group", r.groups
}
