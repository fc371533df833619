package scenario

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/expr-lang/expr/ast"
)

// mistake is a part of an expression that does not check what it says. It is not a
// compile error, because files that have one must still open.
type mistake struct {
	message string
	fatal   bool // the expression cannot be evaluated
}

// inspection is what the syntax tree of an expression shows.
type inspection struct {
	mistakes   []mistake
	fields     map[string]bool
	loadFields []loadField
	outcomes   map[string]int // by variable: how often it is read, other than for took or node
	responses  []string       // the ids of the requests that it reads
	metrics    []Metric       // unless it computes their names
	statuses   []int          // that a status is tested for
	noResponse bool           // a status is compared with 0
	boundsHeld bool           // held is compared with a number, other than to test for 0
	unit       unit           // of the whole expression
}

// loadField is a field that an expression reads from a load. The load is "" if it is computed.
type loadField struct{ load, field string }

// Metric is a field that an expression reads from the nodes, such as stats.g.total_throttled.
type Metric struct {
	Word  string   // stats, outcomes, permits or state
	Names []string // the node and group after it, as written
	Field string
}

// inspector visits an expression after the [resolver], when all its parts have types.
type inspector struct {
	*resolver
	inspection
	guards   guards
	operands map[ast.Node]operand
}

func (in *inspector) report(fatal bool, format string, args ...any) {
	if m := (mistake{fmt.Sprintf(format, args...), fatal}); !slices.Contains(in.mistakes, m) {
		in.mistakes = append(in.mistakes, m)
	}
}

// Visit implements [ast.Visitor]. It sees the parts of a node before the node itself.
func (in *inspector) Visit(node *ast.Node) {
	switch n := (*node).(type) {
	case *ast.IdentifierNode:
		in.outcomes[n.Value]++
		if request := in.requests[n.Value]; request != nil {
			in.request(request)
		}
		if _, observed := in.observed[n.Value]; observed {
			in.guards[node] = func(any) error { return nil } // every guard rejects an Absent
		}
	case *ast.MemberNode:
		in.field(n)
	case *ast.SequenceNode:
		in.report(true, `only the part after the last ";" would be checked: write "and"`)
	case *ast.BinaryNode:
		if n.Operator == "/" {
			in.guards.addQuotient(node, n.Right)
		}
		if mirrored[n.Operator] != "" || n.Operator == "in" {
			in.comparison(n)
		}
	}
	in.operands[*node] = in.operandOf(*node)
	in.unit = in.operands[*node].unit // the root comes last
}

// request records that the expression reads the response to a step.
func (in *inspector) request(s *Step) {
	if !slices.Contains(in.responses, s.ID()) {
		in.responses = append(in.responses, s.ID())
	}
	if s.Times > 1 {
		in.report(false, "%s is sent %d times, but this reads only the latest response: to check each, put the expectation on that step", s.ID(), s.Times)
	}
}

func (in *inspector) field(n *ast.MemberNode) {
	field := fieldName(n)
	if field == "" {
		return
	}
	in.fields[field] = true
	if n.Node.Type() == reflect.TypeFor[LoadAnswer]() || n.Node.Type().Kind() == reflect.Interface && in.outcomes["load"] > 0 {
		in.loadFields = append(in.loadFields, loadField{loadName(n.Node), field})
	}
	if id, ok := n.Node.(*ast.IdentifierNode); ok && (field == "took" || field == "node") {
		in.outcomes[id.Value]--
	}
	in.guards.addField(n)
	if call, ok := n.Node.(*ast.CallNode); ok && in.made[call] {
		metric := Metric{Word: wordOf(call.Callee), Field: field}
		for _, argument := range call.Arguments {
			name, literal := argument.(*ast.StringNode)
			if !literal {
				return
			}
			metric.Names = append(metric.Names, name.Value)
		}
		in.metrics = append(in.metrics, metric)
	}
}

// comparison checks the operands of a comparison, or of "in" with each item of its list.
func (in *inspector) comparison(n *ast.BinaryNode) {
	operator, others := n.Operator, []*ast.Node{&n.Right}
	if list, ok := n.Right.(*ast.ArrayNode); ok && operator == "in" {
		operator, others = "==", nil
		for i := range list.Nodes {
			others = append(others, &list.Nodes[i])
		}
	}
	for _, right := range others {
		if in.comparesWithNil(n.Left, *right) || in.comparesWithNil(*right, n.Left) {
			continue
		}
		in.toStatus(&n.Left)
		in.toStatus(right)
		if !isEmptyList(n.Left) && !isEmptyList(*right) {
			in.guards.addCompared(&n.Left)
			in.guards.addCompared(right)
		}
		in.checkUnits(n.Left, operator, *right)
		in.checkUnits(*right, mirrored[operator], n.Left)
	}
}

func isEmptyList(n ast.Node) bool {
	list, ok := n.(*ast.ArrayNode)
	return ok && len(list.Nodes) == 0
}

// comparesWithNil reports whether other is nil, which is a mistake unless value can be nil.
func (in *inspector) comparesWithNil(value, other ast.Node) bool {
	if _, isNil := other.(*ast.NilNode); !isNil {
		return false
	}
	switch t, name := value.Type(), sourceText(value); {
	case in.mayFindNothing(value):
	case t == reflect.TypeFor[Failure]():
		in.report(true, `%s is never nil: write %[1]s.type != ""`, name)
	case t.Implements(reflect.TypeFor[response]()):
		in.report(true, "%s is never nil: write %[1]s.status != 0", name)
	case !slices.Contains([]reflect.Kind{reflect.Pointer, reflect.Interface, reflect.Slice}, t.Kind()):
		in.report(true, "%s is never nil: compare it with a value", name)
	}
	return true
}

// mayFindNothing reports whether a value is the result of a function that returns nil without a
// match, whatever its type.
func (in *inspector) mayFindNothing(value ast.Node) bool {
	if id, ok := value.(*ast.IdentifierNode); ok && in.declared[id.Value] != nil {
		value = in.declared[id.Value].Value
	}
	call, ok := value.(*ast.BuiltinNode)
	return ok && slices.Contains([]string{"find", "findLast", "findIndex", "findLastIndex", "first", "last", "get"}, call.Name)
}

// toStatus replaces a response with its status.
func (in *inspector) toStatus(node *ast.Node) {
	if !(*node).Type().Implements(reflect.TypeFor[response]()) {
		return
	}
	member := &ast.MemberNode{Node: *node, Property: &ast.StringNode{Value: "status"}}
	if guard := in.guards[node]; guard != nil {
		delete(in.guards, node)
		in.guards[&member.Node] = guard
	}
	ast.Patch(node, member)
	in.operands[member] = operand{unit: statusUnit}
}

// sourceText returns a part of an expression for a message.
func sourceText(n ast.Node) string {
	if _, item := n.(*ast.PointerNode); item {
		return "an item of the list"
	}
	return strings.NewReplacer(responseVar+".", "", responseVar, "the request").Replace(writtenPeriods(n.String()))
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

// loadName returns NAME for load.NAME and for its periods, or "" for other nodes.
func loadName(n ast.Node) string {
	switch n := n.(type) {
	case *ast.CallNode:
		if period, ok := n.Callee.(*ast.MemberNode); ok {
			return loadName(period.Node)
		}
	case *ast.MemberNode:
		if id, ok := n.Node.(*ast.IdentifierNode); ok && id.Value == "load" {
			return fieldName(n)
		}
	}
	return ""
}

// Reads reports whether the expression has a field with this name. For a name of the form
// load.NAME.FIELD, it reports whether the expression may read that field of that load, in any period.
func (p *Program) Reads(field string) bool {
	return p.inspection.fields[field] || slices.ContainsFunc(p.inspection.loadFields, func(read loadField) bool {
		if read.load == "" {
			return strings.HasPrefix(field, "load.") && strings.HasSuffix(field, "."+read.field)
		}
		return field == "load."+read.load+"."+read.field
	})
}

// AllowsNoResponse reports whether the expression compares a status with 0, and thus
// provides for a request without a response.
func (p *Program) AllowsNoResponse() bool { return p.inspection.noResponse }

// Warnings describes the parts of the expression that do not check what they say.
// [File.Warnings] has those of the file's expressions.
func (p *Program) Warnings() (messages []string) {
	for _, m := range p.inspection.mistakes {
		messages = append(messages, m.message)
	}
	return messages
}

// WarningsFor describes why the value that the expression has with vars may mislead: it reads a
// metric of env that is incomplete, or it is true only because a response is still pending.
func (p *Program) WarningsFor(env Env, vars map[string]any) (messages []string) {
	if env.Incomplete != nil {
		for _, m := range p.inspection.metrics {
			if why := env.Incomplete(m); why != "" {
				messages = append(messages, why)
			}
		}
	}
	for _, id := range p.inspection.responses {
		if p.holdsOnlyWhilePending(id, vars) {
			messages = append(messages, fmt.Sprintf("%s has no response yet, so its status is 0: wait for it, or write %[1]s == 0 if that is intended", id))
		}
	}
	return messages
}
