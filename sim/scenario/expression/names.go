package expression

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

	"github.com/wlmsim/wlmsim/internal/scenariotime"
	"github.com/wlmsim/wlmsim/internal/spelling"
)

// Names is the symbol table against which an expression is compiled.
type Names struct {
	// vars maps each variable to a placeholder value, from which the compiler takes its type.
	vars map[string]any
	// nodes and groups list the names that can appear in a path such as stats.NODE.GROUP, or as
	// unquoted strings, such as m1 in "state.d1.leader == m1".
	nodes, groups []string
	// answer is set only for an expectation in the same step as a request. It is the zero value of
	// that request's response type.
	answer any
	// ownID is the id of the request in whose step the expression is written, if any.
	ownID string
	// responses caches the expectations about responses, by [responseKey]. All symbol tables of [Names.ForResponse]
	// share it, since most steps of a file expect one of a few statuses.
	responses *sync.Map

	// faults lists the ids of the injected faults, which load.NAME.during(ID) accepts.
	faults []string
	// times maps the id of each request to how often it is sent. It is filled only for a run.
	times map[string]int
	// observed maps each name in explore.observe to the unit of its value, such as a count. It is
	// filled only by [Names.ForOutcome].
	observed map[string]unit
	// definitions has the texts of those values, and explored is the symbol table against which they compile.
	definitions map[string]string
	explored    *Names
	// observedErrors lists each request ID for which an expression of explore.observe reads ID.error; see
	// [guards.addField]. It is filled only for the expressions of explore.observe.
	observedErrors []string
}

type responseKey struct {
	answer   reflect.Type
	text     string
	wantBool bool
}

// responseVar is the hidden variable that holds the response for an expectation in a request's own
// step. The compiler rewrites "took < 1s" to "$response.took < 1s".
const responseVar = "$response"

// Declared lists the names that a file declares.
type Declared struct {
	// Vars maps each variable to a placeholder value, from which the compiler takes its type.
	Vars                  map[string]any
	Nodes, Groups, Faults []string
	Times                 map[string]int // Times says how often each request of a run is sent, by its id.
	Observed              []Observed     // Observed is set for the expressions of explore.observe.
}

// Observed is an entry of explore.observe.
type Observed struct{ Name, Text string }

// NewNames returns the symbol table of a file.
func NewNames(d Declared) *Names {
	n := &Names{vars: d.Vars, nodes: d.Nodes, groups: d.Groups, faults: d.Faults, times: d.Times, responses: &sync.Map{}}
	if n.vars == nil {
		n.vars = map[string]any{}
	}
	n.observedErrors = errorsReadBy(d.Observed)
	return n
}

// ForOutcome returns the symbol table for an exploration's expectations. Its variables are the observed values that
// compile against n.
func (n *Names) ForOutcome(observed []Observed) *Names {
	outcome := &Names{vars: map[string]any{}, nodes: n.nodes, groups: n.groups, observed: map[string]unit{}}
	outcome.definitions, outcome.explored = map[string]string{}, n
	for _, o := range observed {
		if p, _, err := n.Compile(o.Text, false); err == nil {
			outcome.vars[o.Name] = reflect.Zero(p.resultType).Interface()
			outcome.observed[o.Name], outcome.definitions[o.Name] = p.inspection.unit, o.Text
		}
	}
	return outcome
}

// errorsReadBy returns the id of each request whose error an expression of explore.observe reads, as in
// a.error.type.
func errorsReadBy(observed []Observed) (ids []string) {
	for _, o := range observed {
		for _, match := range errorField.FindAllStringSubmatch(o.Text, -1) {
			ids = append(ids, match[1])
		}
	}
	return ids
}

var errorField = regexp.MustCompile(`([\w-]+)\.error\b`)

// ForResponse returns the symbol table for expectations in the same step as a request. Its
// variables are the fields of the response, such as status and took.
func (n *Names) ForResponse(id string, unanswered any) *Names {
	return &Names{
		vars:      fieldsOfAnswer(unanswered),
		nodes:     n.nodes,
		groups:    n.groups,
		answer:    unanswered,
		ownID:     id,
		responses: n.responses,
	}
}

// Identifier matches names that an expression can contain.
var Identifier = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]*(-[A-Za-z0-9_]+)*$`)

// Reserved lists the built-in names and keywords of expressions, which a file cannot use as ids.
var Reserved = []string{
	"load", "stats", "outcomes", "permits", "state",
	"true", "false", "nil", "not", "in", "and", "or", "let", "if", "else",
	"matches", "contains", "startsWith", "endsWith",
}

// escapeOffset is the offset that turns an ASCII character into a Unicode letter (a CJK ideograph).
//
// The Expr library cannot parse 250ms, 5% or far-d1 as one token. Before parsing, the digits and
// punctuation in such tokens are shifted by this offset, so that Expr reads each token as an
// identifier. The number of characters is unchanged, so error columns stay correct.
const escapeOffset = 0x20000

var (
	stringOrEscapable = regexp.MustCompile("\"[^\"]*\"|'[^']*'|`[^`]*`|" + hyphened + "|" + quantity)
	hyphened          = `[A-Za-z_][A-Za-z0-9_]*(?:-[A-Za-z0-9_]+)+`
	quantity          = `\b[0-9][0-9.]*(?:%|(?:ns|us|µs|ms|s|m|h)(?:[0-9.]+(?:ns|us|µs|ms|s|m|h))*\b)`
)

// escapeTokens rewrites durations, percentages and hyphenated names so that the Expr library parses
// each as one identifier; see [escapeOffset]. String literals are left alone.
func escapeTokens(text string) string {
	return stringOrEscapable.ReplaceAllStringFunc(text, func(token string) string {
		if strings.ContainsRune("\"'`", rune(token[0])) {
			return token
		}
		return strings.Map(func(r rune) rune {
			if r < 128 && strings.ContainsRune("0123456789.%-", r) {
				return r + escapeOffset
			}
			return r
		}, token)
	})
}

// unescapeTokens restores the digits and punctuation that [escapeTokens] replaced with letters.
func unescapeTokens(text string) string {
	return strings.Map(func(r rune) rune {
		if r >= escapeOffset && r < escapeOffset+128 {
			return r - escapeOffset
		}
		return r
	}, text)
}

// Compile compiles an expression, which must be boolean if wantBool is set. On failure, the int result is the
// error's offset in text, in characters from 0.
func (n *Names) Compile(text string, wantBool bool) (*Program, int, error) {
	if len(text) > MaxLength {
		return nil, 0, fmt.Errorf("the expression is %d bytes long: the maximum is %d", len(text), MaxLength)
	}
	if status, err := strconv.Atoi(text); err == nil && n.answer != nil && wantBool {
		text = fmt.Sprintf("status == %d", status)
	}
	if col, err := n.checkComments(text); err != nil {
		return nil, col, err
	}
	if n.responses == nil || n.answer == nil {
		return n.compileText(text, wantBool)
	}

	key := responseKey{reflect.TypeOf(n.answer), text, wantBool}
	if p, known := n.responses.Load(key); known {
		return p.(*Program), 0, nil
	}
	p, col, err := n.compileText(text, wantBool)
	if err == nil { // Only an error can mention the request's id.
		n.responses.Store(key, p)
	}
	return p, col, err
}

// compileText is [Names.Compile] for a text whose length and comments have been checked.
func (n *Names) compileText(text string, wantBool bool) (*Program, int, error) {
	if err := checkCost(text); err != nil {
		return nil, 0, err
	}

	r := &resolver{
		Names:       n,
		rewritten:   map[ast.Node]bool{},
		percentages: map[ast.Node]string{},
		declared:    map[string]*ast.VariableDeclaratorNode{},
	}
	in := &inspector{
		resolver:     r,
		fields:       map[string]bool{},
		successReads: map[string]int{},
		guards:       guards{},
		operands:     map[ast.Node]operand{},
	}

	vars := n.mentioned(text)
	if n.answer != nil {
		vars[responseVar] = n.answer
	}
	if vars["state"] != nil {
		vars[groupVar] = n.vars[groupVar]
	}

	// Each Patch is a pass over the syntax tree, and they run in this order. The inspector needs the plain Expr
	// syntax that the resolver produces. It prints subexpressions for its messages, so the three passes that
	// insert Go functions, which cannot be printed, come after it.
	options := []expr.Option{
		expr.Env(vars),
		expr.Patch(r),
		expr.Patch(in),
		expr.Patch(periodChains{}),
		expr.Patch(in.guards),
		expr.Patch(decimalArithmetic{typed: map[ast.Node]bool{}}),
		expr.DisableBuiltin("duration"),
	}
	if wantBool {
		options = append(options, expr.AsBool())
	}

	program, err := expr.Compile(escapeTokens(text), options...)
	if r.err != nil {
		return nil, r.col, r.err
	}
	if err != nil {
		col, why := n.explain(text, err)
		return nil, col, errors.New(why)
	}

	resultType := program.Node().Type()
	if resultType == nil || resultType.Kind() == reflect.Interface {
		return nil, 0, errors.New("the value has no fixed type")
	}
	return &Program{
		text:           text,
		vm:             program,
		resultType:     resultType,
		names:          n,
		subexpressions: &sync.Map{},
		inspection:     new(in.inspection),
	}, 0, nil
}

// patchWithCall replaces a node with a call of a Go function.
func patchWithCall(node *ast.Node, function any, arguments ...ast.Node) {
	ast.Patch(node, &ast.CallNode{Callee: &ast.ConstantNode{Value: function}, Arguments: arguments})
}

// resolver is the compiler pass that rewrites scenario syntax into plain Expr syntax. For example,
// 5% becomes 0.05, and stats.d1.g becomes stats("d1", "g").
type resolver struct {
	*Names
	// rewritten marks the calls that the resolver has produced, so that a second visit does not
	// mistake them for calls that the user wrote. In 1 < x < 3, x is visited twice.
	rewritten map[ast.Node]bool
	err       error
	col       int

	// percentages keeps the original text of each percentage, such as "5%", for error messages.
	percentages map[ast.Node]string
	// declared maps the name of each variable declared with "let" to its declaration.
	declared map[string]*ast.VariableDeclaratorNode
}

func (r *resolver) errorAt(at ast.Node, format string, args ...any) {
	if r.err == nil {
		r.err, r.col = fmt.Errorf(format, args...), at.Location().From
	}
}

// Visit implements [ast.Visitor]. A node's children are visited before the node itself.
func (r *resolver) Visit(node *ast.Node) {
	switch n := (*node).(type) {
	case *ast.StringNode:
		n.Value = unescapeTokens(n.Value)
	case *ast.IdentifierNode:
		n.Value = unescapeTokens(n.Value)
		r.identifier(node, n)
	case *ast.MemberNode:
		// Accept "median" as another name for p50, in each of a load's summaries.
		if fieldName(n) == "median" && slices.Contains(summaries, fieldName(n.Node)) {
			ast.Patch(&n.Property, &ast.StringNode{Value: "p50"})
		}
		r.path(node, n)
		r.groupPath(node, n)
	case *ast.BinaryNode:
		if _, number := n.Right.(*ast.IntegerNode); number {
			r.status(&n.Left)
		}
	case *ast.VariableDeclaratorNode:
		r.declared[n.Name] = n
	case *ast.CallNode:
		r.period(n)
		if root := metricRootOf(n.Callee); root != "" && !r.rewritten[n] {
			r.errorAt(n, "%s is not a function: write %s", root, metricRoots[root].usage)
		}
	}
}

// status rewrites a request's id to its status field, so that "a == 200" means "a.status == 200".
// Other nodes are left alone.
func (r *resolver) status(node *ast.Node) {
	id, ok := (*node).(*ast.IdentifierNode)
	if !ok {
		return
	}
	if _, answer := r.vars[unescapeTokens(id.Value)].(response); answer {
		ast.Patch(node, &ast.MemberNode{Node: id, Property: &ast.StringNode{Value: "status"}})
	}
}

// identifier rewrites tokens that were parsed as identifiers but are really literals: percentages,
// durations, and names of nodes or groups. In a request's own step, it also rewrites a bare field
// name, such as took, to that field of the response.
func (r *resolver) identifier(node *ast.Node, n *ast.IdentifierNode) {
	if share, ok := strings.CutSuffix(n.Value, "%"); ok {
		// Divide by 100 by appending an exponent. Parsing and then dividing would round twice.
		value, err := strconv.ParseFloat(share+"e-2", 64)
		if err != nil {
			r.errorAt(n, "%q is not a percentage", n.Value)
		}
		ast.Patch(node, &ast.FloatNode{Value: value})
		r.percentages[*node] = n.Value
		return
	}

	if n.Value[0] >= '0' && n.Value[0] <= '9' {
		value, err := scenariotime.Parse(n.Value)
		if err != nil {
			r.errorAt(n, "%v", err)
		}
		ast.Patch(node, &ast.ConstantNode{Value: value})
		return
	}

	switch _, known := r.vars[n.Value]; {
	case known && r.answer != nil:
		ast.Patch(node, &ast.MemberNode{
			Node:     &ast.IdentifierNode{Value: responseVar},
			Property: &ast.StringNode{Value: n.Value},
		})
	case !known && slices.Contains(slices.Concat(r.nodes, r.groups), n.Value):
		ast.Patch(node, &ast.StringNode{Value: n.Value})
	// An undeclared id such as "first" is also the name of an Expr built-in function. Report it as
	// unknown here, or Expr would treat it as that function.
	case !known && slices.Contains(builtin.Names, n.Value) && !slices.Contains(r.faults, n.Value):
		r.errorAt(n, "%s", r.unknown(n.Value))
	}
}

// metricRoots describes the four names with which a node metric can begin, such as "stats" in
// stats.g.total_throttled. Each entry has the fields that can end the path, and a usage example for
// error messages.
var metricRoots = map[string]struct {
	fields []string
	usage  string
}{
	"stats": {
		exprFields(reflect.TypeFor[Stats]()),
		"stats.GROUP.total_throttled or stats.NODE.GROUP.total_throttled",
	},
	"outcomes": {exprFields(reflect.TypeFor[Outcomes]()), "outcomes.NODE.completed or outcomes.NODE.GROUP.completed"},
	"permits":  {exprFields(reflect.TypeFor[Permits]()), "permits.NODE.GROUP.held"},
	"state":    {exprFields(reflect.TypeFor[NodeState]()), "state.NODE.leader"},
}

// metricRootOf returns the name of n if n is the identifier stats, outcomes, permits or state.
// Otherwise it returns "".
func metricRootOf(n ast.Node) string {
	if id, ok := n.(*ast.IdentifierNode); ok && metricRoots[id.Value].usage != "" {
		return id.Value
	}
	return ""
}

// path rewrites a metric path into a function call, one name per visit: stats.d1 becomes
// stats("d1"), and then stats("d1").g becomes stats("d1", "g"). It reports unknown nodes and
// groups.
func (r *resolver) path(node *ast.Node, n *ast.MemberNode) {
	root := metricRootOf(n.Node)
	var args []ast.Node
	if call, ok := n.Node.(*ast.CallNode); ok {
		root = metricRootOf(call.Callee)
		args = call.Arguments
	}
	if _, known := r.vars[root]; root == "" || !known {
		return
	}
	what, known := r.next(root, args)
	name, literal := n.Property.(*ast.StringNode)
	isField := literal && slices.Contains(metricRoots[root].fields, name.Value) && !slices.Contains(known, name.Value)
	switch {
	case what == "" || isField && len(args) == 1 && (root == "outcomes" || root == "stats" && r.mayBeGroup(args[0])):
		// The path needs no further node or group, so this is an ordinary field access.
		return
	case isField:
		r.errorAt(n.Property, "%s is missing the %s: write %s", root, what, metricRoots[root].usage)
	case literal && !slices.Contains(known, name.Value):
		r.errorAt(n.Property, "%s", spelling.Unknown(what, name.Value, known))
	}
	call := &ast.CallNode{Callee: &ast.IdentifierNode{Value: root}, Arguments: append(slices.Clone(args), n.Property)}
	r.rewritten[call] = true
	ast.Patch(node, call)
}

// mayBeGroup reports whether name could refer to a group: either it is a known group's name, or its
// value is not known until run time.
func (r *resolver) mayBeGroup(name ast.Node) bool {
	text, literal := name.(*ast.StringNode)
	return !literal || slices.Contains(r.groups, text.Value)
}

// next returns what may come next in a metric path that so far consists of root and args. For
// example, after permits.d1 it returns "group" and the names of all groups. It returns "" if only a
// field can follow.
func (r *resolver) next(root string, args []ast.Node) (what string, names []string) {
	switch {
	case len(args) == 0 && root == "stats":
		return "group or node", slices.Concat(r.groups, r.nodes)
	case len(args) == 0:
		return "node", r.nodes
	case len(args) == 2 || root == "state":
		return "", nil
	}
	if first, literal := args[0].(*ast.StringNode); literal && !slices.Contains(r.nodes, first.Value) {
		// The first name is not a node, so the path is stats.GROUP, which only a field can follow.
		return "", nil
	}
	return "group", r.groups
}
