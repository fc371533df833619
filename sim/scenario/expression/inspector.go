package expression

import (
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"github.com/expr-lang/expr/ast"

	"github.com/wlmsim/wlmsim/internal/groupstats"
)

// mistake describes a part of an expression that cannot test what its author meant, such as
// comparing a count with a percentage. It is a warning rather than a compile error, so that files
// accepted by earlier releases still parse.
type mistake struct {
	message string
	fatal   bool // fatal makes [Program.Eval] return the message as an error.
	// unlessWatched is set if the mistake is none in a "never", which a run tests at every moment.
	unlessWatched bool
}

// inspection holds the results of statically analyzing an expression: what it reads, and its likely
// mistakes.
type inspection struct {
	mistakes []mistake
	// emptyComparison describes a comparison that has the same result in every run, or is "".
	emptyComparison string
	fields          map[string]bool
	loadFields      []loadField
	// successReads counts how often the expression reads each variable. Reads of the fields took and
	// node are excluded, because they say nothing about whether a request succeeded.
	successReads map[string]int
	// responses lists the ids of the requests whose responses the expression reads. It is filled only for
	// the expectations of a run.
	responses []string
	// metrics lists the node metrics that the expression reads, such as stats.g.total_throttled. A
	// metric is left out if its node or group name is computed at run time.
	metrics []Metric
	// numMetrics counts the reads of such metrics, including those that metrics leaves out.
	numMetrics int
	// statuses lists the HTTP statuses that the expression tests for, such as 429 in "a == 429".
	statuses []int
	// noResponse is true if the expression compares a status with 0, which means "no response".
	noResponse   bool
	gauges       []string // These are the [gauges] that the expression names.
	readsHistory bool     // See [Sources].
	// unit is what the whole expression measures, such as a count or a duration.
	unit unit
}

// loadField records that an expression reads load.NAME.FIELD. The load's name is "" if it is known
// only at run time.
type loadField struct {
	load, field string
	node        ast.Node
	companions  []string // see [Program.CompanionsOf]
}

// is reports whether the read may be that of load.NAME.FIELD, which is given as text.
func (read loadField) is(path string) bool {
	if read.load == "" {
		return strings.HasPrefix(path, "load.") && strings.HasSuffix(path, "."+read.field)
	}
	return path == "load."+read.load+"."+read.field
}

// Metric is a field that an expression reads from the nodes, such as stats.g.total_throttled.
type Metric struct {
	// Word is the first part of the metric's path: "stats", "outcomes", "permits" or "state".
	Word string
	// Names holds the node and group names in the path, such as d1 and g in permits.d1.g.held.
	Names []string
	Field string
}

// inspector is the compiler pass that records what an expression reads and looks for mistakes. It
// runs after the [resolver] pass, when every subexpression has a type.
type inspector struct {
	*resolver
	inspection
	guards   guards
	operands map[ast.Node]operand
}

func (in *inspector) report(fatal bool, format string, args ...any) {
	in.addMistake(mistake{message: fmt.Sprintf(format, args...), fatal: fatal})
}

func (in *inspector) addMistake(m mistake) {
	if !slices.Contains(in.mistakes, m) {
		in.mistakes = append(in.mistakes, m)
	}
}

// Visit implements [ast.Visitor]. A node's children are visited before the node itself.
func (in *inspector) Visit(node *ast.Node) {
	switch n := (*node).(type) {
	case *ast.IdentifierNode:
		in.successReads[n.Value]++
		if in.times[n.Value] > 0 {
			in.request(n.Value)
		}
		if _, observed := in.observed[n.Value]; observed {
			// A value of explore.observe may hold an [Absent] error. An empty guard is enough to
			// report it, because [guards.Visit] checks every guarded value for that.
			in.guards[node] = func(any) error { return nil }
		}
	case *ast.MemberNode:
		in.field(n)
		in.noteChanges(n)
	case *ast.SequenceNode:
		in.report(true, `only the part after the last ";" would be checked: write "and"`)
	case *ast.BinaryNode:
		if n.Operator == "/" {
			in.guards.addQuotient(node, n.Right)
		}
		if mirrored[n.Operator] != "" || n.Operator == "in" {
			in.noteCompanions(n)
			in.comparison(n)
		}
	}
	in.operands[*node] = in.operandOf(*node)
	// The root is visited last, so this ends up as the unit of the whole expression.
	in.unit = in.operands[*node].unit
}

// request records that the expression reads the response to a step.
func (in *inspector) request(id string) {
	if !slices.Contains(in.responses, id) {
		in.responses = append(in.responses, id)
	}
	if in.times[id] > 1 {
		const format = "%s is sent %d times, but this reads only the latest response: to check each, put the expectation on that step"
		in.addMistake(mistake{message: fmt.Sprintf(format, id, in.times[id]), unlessWatched: true})
	}
}

func (in *inspector) field(n *ast.MemberNode) {
	field := fieldName(n)
	if field == "" {
		return
	}
	in.fields[field] = true
	if n.Node.Type() == reflect.TypeFor[LoadAnswer]() ||
		n.Node.Type().Kind() == reflect.Interface && in.successReads["load"] > 0 {
		in.loadFields = append(in.loadFields, loadField{load: loadName(n.Node), field: field, node: n})
	}
	if id, ok := n.Node.(*ast.IdentifierNode); ok && (field == "took" || field == "node") {
		in.successReads[id.Value]--
	}
	in.guards.addField(n, in.observedErrors)

	// A counter of the request queue is a field of a field. Its name has both, as in package groupstats.
	owner := n.Node
	if queue, ok := owner.(*ast.MemberNode); ok && queue.Type() == reflect.TypeFor[QueueStats]() {
		owner, field = queue.Node, groupstats.Queue+"."+field
		in.fields[field] = true
	}
	if call, ok := owner.(*ast.CallNode); ok && in.rewritten[call] && field != groupstats.Queue {
		in.numMetrics++
		metric := Metric{Word: metricRootOf(call.Callee), Field: field}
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

// comparison checks that the two sides of a comparison are compatible. It treats "x in [a, b]" as
// the comparisons x == a and x == b.
func (in *inspector) comparison(n *ast.BinaryNode) {
	operator, others := n.Operator, []*ast.Node{&n.Right}
	if list, ok := n.Right.(*ast.ArrayNode); ok && operator == "in" {
		operator, others = "==", nil
		for i := range list.Nodes {
			others = append(others, &list.Nodes[i])
		}
	}
	for _, right := range others {
		if in.comparesWithNil(n.Left, n.Operator, *right) || in.comparesWithNil(*right, n.Operator, n.Left) {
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

// comparesWithNil reports whether other is the literal nil. If so, and value can never be nil, it also records the
// comparison as a mistake, with advice on what to write instead. For example, "a != nil" should be "a.status !=
// 0".
func (in *inspector) comparesWithNil(value ast.Node, operator string, other ast.Node) bool {
	if _, isNil := other.(*ast.NilNode); !isNil {
		return false
	}
	t := value.Type()
	name := sourceText(value)
	advise := func(field, empty string) {
		if operator == "==" || operator == "!=" {
			in.report(true, "%s is never nil: write %[1]s.%s %s %s", name, field, operator, empty)
			return
		}
		// Do not suggest an operator here. Expr parses "not in" as a negated "in", so the direction of the test is
		// unknown, and "<" or ">" has no meaning for nil.
		in.report(true, "%s is never nil: compare %[1]s.%s with %s", name, field, empty)
	}
	switch {
	case in.mayFindNothing(value):
	case t == reflect.TypeFor[Failure]():
		advise("type", `""`)
	case t.Implements(reflect.TypeFor[response]()):
		advise("status", "0")
	case !slices.Contains([]reflect.Kind{reflect.Pointer, reflect.Interface, reflect.Slice}, t.Kind()):
		in.report(true, "%s is never nil: compare it with a value", name)
	}
	return true
}

// mayFindNothing reports whether value comes from a built-in such as find or first. These return
// nil when there is no match, even if their static type cannot be nil.
func (in *inspector) mayFindNothing(value ast.Node) bool {
	if id, ok := value.(*ast.IdentifierNode); ok && in.declared[id.Value] != nil {
		value = in.declared[id.Value].Value
	}
	call, ok := value.(*ast.BuiltinNode)
	selectors := []string{"find", "findLast", "findIndex", "findLastIndex", "first", "last", "get"}
	return ok && slices.Contains(selectors, call.Name)
}

// toStatus rewrites an operand that is a response to its status field, so that "a == b" means
// "a.status == b.status". Other operands are left alone.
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

// sourceText formats a subexpression for an error message, hiding the internal names that the
// compiler inserted.
func sourceText(n ast.Node) string {
	if _, item := n.(*ast.PointerNode); item {
		return "an item of the list"
	}
	text := metricCall.ReplaceAllStringFunc(writtenPeriods(n.String()), strings.NewReplacer(`("`, ".", `", "`, ".", `")`, "").Replace)
	return strings.NewReplacer(responseVar+".", "", responseVar, "the request").Replace(text)
}

// metricCall matches the call into which the [resolver] has turned a path with literal names, such as stats("d1", "g").
var metricCall = regexp.MustCompile(`\b(stats|outcomes|permits|state)\("[\w-]+"(, "[\w-]+")?\)`)

// fieldName returns the field that n accesses, such as "status" for a.status, or "" if n is not a
// field access.
func fieldName(n ast.Node) string {
	if member, ok := n.(*ast.MemberNode); ok {
		if name, literal := member.Property.(*ast.StringNode); literal {
			return name.Value
		}
	}
	return ""
}

// loadName returns NAME if n is load.NAME, optionally followed by calls such as .from(10s).
// Otherwise it returns "".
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

// Reads reports whether the expression reads the named field. A bare name, such as "error", matches
// that field of any value. A name of the form load.NAME.FIELD matches only reads that may refer to
// that load, including load.NAME.from(10s).FIELD.
func (p *Program) Reads(field string) bool {
	isField := func(read loadField) bool { return read.is(field) }
	return p.inspection.fields[field] || slices.ContainsFunc(p.inspection.loadFields, isField)
}

// AllowsNoResponse reports whether the expression compares a status with 0. Status 0 means "no
// response", so the author expects that a response may be missing.
func (p *Program) AllowsNoResponse() bool { return p.inspection.noResponse }

// EmptyComparison says why a part of the expression checks nothing, as in throttled_share < 5, or returns "". Such an
// expectation can still fail, but must not pass.
func (p *Program) EmptyComparison() string { return p.inspection.emptyComparison }

// Warnings returns a message for each likely mistake in the expression, such as comparing a status
// with 999.
func (p *Program) Warnings() []string { return p.warnings(false) }

// WarningsIfWatched is [Program.Warnings] for an expression that a run tests at every moment, as it does a "never".
func (p *Program) WarningsIfWatched() []string { return p.warnings(true) }

func (p *Program) warnings(isWatched bool) (messages []string) {
	for _, m := range p.inspection.mistakes {
		if !isWatched || !m.unlessWatched {
			messages = append(messages, m.message)
		}
	}
	return messages
}

// WarningsFor returns reasons why the result of evaluating the expression with vars may mislead.
// Either the expression reads a metric that env reports as incomplete, or it is true only because a
// response is still pending.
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
			messages = append(messages, fmt.Sprintf(
				"%s has no response yet, so its status is 0: wait for it, or write %[1]s == 0 if that is intended", id))
		}
	}
	return messages
}
