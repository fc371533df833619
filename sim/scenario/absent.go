package scenario

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"math"
	"net/http"
	"reflect"
	"slices"
	"strings"

	"github.com/expr-lang/expr/ast"
)

// Absent is the error of an expression that reads data that does not exist, such as the
// latency of a pending request. An observed value can be one, too: reading it returns it
// as the error.
type Absent struct{ Reason string }

// Error returns the reason.
func (a Absent) Error() string { return a.Reason }

// partial is a result of which some fields may not exist.
type partial interface {
	// lacks says why a field does not exist, as the predicate of a sentence, or returns "".
	lacks(field string) string
}

// response is implemented by all types that embed [Answer].
type response interface{ answer() Answer }

func (a Answer) answer() Answer { return a }

func (a Answer) lacks(field string) string {
	switch {
	case field == "status":
		return ""
	case a == Answer{}:
		return "has no response"
	case slices.Contains([]string{"error", "node", "took", "items", "successful"}, field): // the client knows them once the request has ended
		return ""
	case a.Status == 0:
		return fmt.Sprintf("has no response (%s)", a.Error.Reason)
	case field == "permit", a.Status == http.StatusOK:
		return ""
	}
	return fmt.Sprintf("got an error with status %d, which has no %s", a.Status, field)
}

func (a SearchAnswer) lacks(field string) string {
	if field == "shards" && a.Shards.Total > 0 { // an error can list the failed shards
		return ""
	}
	return a.Answer.lacks(field)
}

func (a ItemAnswer) lacks(field string) string { return SearchAnswer(a).lacks(field) }

func (f Failure) lacks(field string) string {
	if field == "type" && f.Type == "" && f.Reason != "" {
		return fmt.Sprintf("has no type (%s)", f.Reason)
	}
	return ""
}

func (l LoadAnswer) lacks(field string) string {
	switch {
	case field == "sent", field == "in_flight":
	case field == "latency": // nil without a sample, and [guards.addLatency] says why
	case periodMethods[strings.ToLower(field)] != "":
	case l.Sent == 0:
		return "has sent no searches"
	case l.Served+l.Refused+l.GaveUp+l.Failed == 0 && (field == "latency_all" || isShare(field)):
		return "has no finished searches"
	}
	return ""
}

// holdsOnlyWhilePending reports whether the expression is true while a request has no response,
// but false for some status that it may still get. Comparing a status with 0 allows for that.
func (p *Program) holdsOnlyWhilePending(id string, vars map[string]any) bool {
	answer := reflect.ValueOf(vars[id])
	if p.inspection.noResponse || !answer.IsValid() || !answer.IsZero() {
		return false
	}
	if holds, err := p.Holds(vars); err != nil || !holds {
		return false
	}
	later, answered := maps.Clone(vars), reflect.New(answer.Type()).Elem()
	for status := http.StatusOK; status < 600; status++ {
		if http.StatusText(status) == "" {
			continue
		}
		answered.FieldByName("Status").SetInt(int64(status))
		later[id] = answered.Interface()
		if holds, err := p.Holds(later); err == nil && !holds {
			return true
		}
	}
	return false
}

// guards check the values of some operands during evaluation, so that what a short circuit
// skips need not exist.
type guards map[*ast.Node]func(value any) error

// addField requires that a field of a result exists.
func (g guards) addField(n *ast.MemberNode) {
	if of, ok := n.Node.(*ast.MemberNode); ok && !n.Optional && of.Type() == reflect.TypeFor[*Latency]() {
		g.addLatency(of)
	}
	if t := n.Node.Type(); t.Kind() != reflect.Interface && !t.Implements(reflect.TypeFor[partial]()) {
		return
	}
	subject, field := sourceText(n.Node), fieldName(n)
	g[&n.Node] = func(value any) error {
		if result, ok := value.(partial); ok && result.lacks(field) != "" {
			return Absent{subject + " " + result.lacks(field)}
		}
		return nil
	}
}

// addLatency requires that the load whose percentile is read has served a search. The latency itself
// need not exist, since an expression may compare it with nil.
func (g guards) addLatency(latency *ast.MemberNode) {
	subject := sourceText(latency.Node)
	g[&latency.Node] = func(value any) error {
		switch l, isLoad := value.(LoadAnswer); {
		case !isLoad || l.Latency != nil:
			return nil
		case l.lacks("latency_all") != "":
			return Absent{subject + " " + l.lacks("latency_all")}
		}
		return Absent{subject + " has no latency because none of its searches was served"}
	}
}

// addQuotient requires a divisor other than 0.
func (g guards) addQuotient(node *ast.Node, divisor ast.Node) {
	absent := Absent{fmt.Sprintf("the divisor %s is 0", sourceText(divisor))}
	g[node] = func(value any) error {
		if x, ok := value.(float64); ok && (math.IsNaN(x) || math.IsInf(x, 0)) {
			return absent
		}
		return nil
	}
}

// addCompared requires that an operand of a comparison has no response that its type hides, as a
// list does. Such a response would not stand for its status, and equal no number.
func (g guards) addCompared(node *ast.Node) {
	t := (*node).Type()
	if t.Kind() == reflect.Slice || t.Kind() == reflect.Map {
		t = cmp.Or((*node).Nature().Elem(nil).Type, reflect.TypeFor[any]())
	}
	if !slices.Contains([]reflect.Kind{reflect.Interface, reflect.Slice, reflect.Map}, t.Kind()) && !t.Implements(reflect.TypeFor[response]()) {
		return
	}
	err := errors.New("a response in a list, map or condition does not stand for its status: write ID.status")
	g[node] = func(value any) error {
		if hasResponse(value) {
			return err
		}
		return nil
	}
}

// hasResponse reports whether a value is a response, or a list or map with one.
func hasResponse(value any) bool {
	if v := reflect.ValueOf(value); v.Kind() == reflect.Slice || v.Kind() == reflect.Map {
		for _, item := range v.Seq2() {
			if hasResponse(item.Interface()) {
				return true
			}
		}
	}
	_, is := value.(response)
	return is
}

// Visit implements [ast.Visitor]. It wraps a guarded operand in a call that has the same
// type. The tree cannot be printed afterwards.
func (g guards) Visit(node *ast.Node) {
	guard, guarded := g[node]
	if !guarded {
		return
	}
	delete(g, node) // 1 < x < 3 visits x twice
	t := (*node).Type()
	signature := reflect.FuncOf([]reflect.Type{reflect.TypeFor[any]()}, []reflect.Type{t, reflect.TypeFor[error]()}, false)
	call := reflect.MakeFunc(signature, func(args []reflect.Value) []reflect.Value {
		value, result := args[0].Interface(), reflect.New(t).Elem()
		err := guard(value)
		if absent, ok := value.(Absent); ok {
			err = absent
		}
		if err == nil && value != nil {
			err = assign(result, reflect.ValueOf(value))
		}
		return []reflect.Value{result, reflect.ValueOf(&err).Elem()}
	})
	ast.Patch(node, &ast.CallNode{Callee: &ast.ConstantNode{Value: call.Interface()}, Arguments: []ast.Node{*node}})
}

// assign sets result, which has the type that Expr inferred for value. That is []any for some lists
// of another type, and for an item of a list it is the type of any one of the items.
func assign(result, value reflect.Value) error {
	switch {
	case value.Type().AssignableTo(result.Type()):
		result.Set(value)
	case value.Kind() == reflect.Slice && result.Type() == reflect.TypeFor[[]any]():
		result.Set(reflect.ValueOf([]any{}))
		for _, item := range value.Seq2() {
			result.Set(reflect.Append(result, item))
		}
	default:
		return errors.New("a list mixes different kinds of response: list their fields instead, as in [a.status, b.status]")
	}
	return nil
}
