package expression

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

	"github.com/wlmsim/wlmsim/internal/groupstats"
)

// Absent is the error returned when an expression reads data that does not exist, such as the
// latency of a pending request. An Absent can also be stored in place of a value of
// explore.observe; an expression that reads the value then fails with that Absent.
type Absent struct{ Reason string }

// Error returns the reason.
func (a Absent) Error() string { return a.Reason }

// NoNode is the error for the values of a node that is down, or that has not joined yet.
type NoNode struct{ Reason string }

// Error returns the reason.
func (n NoNode) Error() string { return n.Reason }

// withOptionalFields is implemented by results whose fields are not always meaningful. For example, a search that
// got a 429 has no shard counts.
type withOptionalFields interface {
	// whyAbsent returns "" if the field has a value. Otherwise it returns a reason, such as "has no
	// response", which the caller appends to the result's name.
	whyAbsent(field string) string
}

// response is implemented by all types that embed [Answer].
type response interface{ answer() Answer }

func (a Answer) answer() Answer { return a }

func (a Answer) whyAbsent(field string) string {
	switch {
	case field == "status":
		return ""
	case a == Answer{}:
		return "has no response"
	// These fields have a value once the request has ended, even if it failed.
	case slices.Contains([]string{"error", "node", "took", "items", "successful"}, field):
		return ""
	case a.Status == 0:
		return fmt.Sprintf("has no response (%s)", a.Error.Reason)
	case field == "permit", field == "waited", a.Status == http.StatusOK:
		return ""
	}
	return fmt.Sprintf("got an error with status %d, which has no %s", a.Status, field)
}

func (a SearchAnswer) whyAbsent(field string) string {
	switch {
	case field == "shards" && a.Shards.Total > 0: // Even an error response has shard counts if it lists the failed shards.
		return ""
	case field == "waited" && a.WhyWaitIsUnknown != "":
		return "has no known wait, because " + a.WhyWaitIsUnknown
	case field == "waited" && a.Waited > 0: // The client has left, or the node has crashed.
		return ""
	}
	return a.Answer.whyAbsent(field)
}

func (a ItemAnswer) whyAbsent(field string) string { return SearchAnswer(a).whyAbsent(field) }

func (a StatsAnswer) whyAbsent(field string) string {
	// A node that cannot read its counters responds with status 200, and names the failure in the body.
	failed := a.Status == http.StatusOK && groupstats.Unreadable(a.Error.Type, a.Error.Reason)
	if failed && slices.Contains(metricRoots["stats"].fields, field) {
		return fmt.Sprintf("has no counters, because %s could not read them (%s)", a.Node, cmp.Or(a.Error.Reason, a.Error.Type))
	}
	return a.Answer.whyAbsent(field)
}

func (f Failure) whyAbsent(field string) string {
	if field == "type" && f.Type == "" && f.Reason != "" {
		return fmt.Sprintf("has no type (%s)", f.Reason)
	}
	return ""
}

func (l LoadAnswer) whyAbsent(field string) string {
	switch {
	case field == "sent", field == "in_flight":
	// An expression may compare latency with nil, so the field always counts as present.
	// [guards.addLatency] reports reading a percentile of a nil latency.
	case field == "latency":
	case periodMethods[strings.ToLower(field)] != "":
	case l.CountsFromZero && slices.Contains(totals, field):
	case l.Sent == 0:
		return "has sent no searches"
	case l.Served+l.Refused+l.GaveUp+l.Failed == 0 && (field == "latency_all" || isShare(field)):
		return "has no finished searches"
	case field == "wait" && !l.HasWaits && l.Served == 0:
		return "has no waits, because none of its searches was admitted or queued"
	}
	return ""
}

// holdsOnlyWhilePending reports whether the expression is true only because request id has no
// response yet. For example, "a != 429" holds while a's status is still 0, but may turn false. The
// function finds out by trying every known HTTP status from 200 up.
//
// An expression that compares a status with 0 is exempt, because its author has considered pending
// requests.
func (p *Program) holdsOnlyWhilePending(id string, vars map[string]any) bool {
	answer := reflect.ValueOf(vars[id])
	if p.inspection.noResponse || !answer.IsValid() || !answer.IsZero() {
		return false
	}
	if holds, err := p.Holds(vars); err != nil || !holds {
		return false
	}
	later := maps.Clone(vars)
	answered := reflect.New(answer.Type()).Elem()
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

// guards maps operands of an expression to checks that run on their values during evaluation.
// Checking at that moment respects short circuits: "a == 200 and a.shards.failed == 0" is false,
// rather than an error, if search a got a 429 and so has no shard counts.
type guards map[*ast.Node]func(value any) error

// addField adds a run-time check to a field access such as a.took. The check returns an [Absent] error if the field
// has no value, for example because request a is still pending.
//
// observedErrors lists the IDs of the requests for which an expression of explore.observe reads ID.error. If such a
// request is a get_stats that could not read the node's counters, the counters are 0 instead of absent. The
// observed error already shows the failure next to them, and example files from earlier releases expect the 0.
func (g guards) addField(n *ast.MemberNode, observedErrors []string) {
	if of, ok := n.Node.(*ast.MemberNode); ok && !n.Optional && of.Type() == reflect.TypeFor[*Latency]() {
		g.addLatency(of)
	}
	if t := n.Node.Type(); t.Kind() != reflect.Interface && !t.Implements(reflect.TypeFor[withOptionalFields]()) {
		return
	}
	subject := sourceText(n.Node)
	field := fieldName(n)
	g[&n.Node] = func(value any) error {
		if stats, ok := value.(StatsAnswer); ok && slices.Contains(observedErrors, subject) {
			value = stats.Answer
		}
		if result, ok := value.(withOptionalFields); ok && result.whyAbsent(field) != "" {
			return Absent{subject + " " + result.whyAbsent(field)}
		}
		return nil
	}
}

// addLatency adds a run-time check to an access such as load.a.latency.p99. The check returns an
// [Absent] error if the load has served no search, so that its latency is nil.
func (g guards) addLatency(latency *ast.MemberNode) {
	subject := sourceText(latency.Node)
	g[&latency.Node] = func(value any) error {
		switch l, isLoad := value.(LoadAnswer); {
		case !isLoad || l.Latency != nil:
			return nil
		case l.whyAbsent("latency_all") != "":
			return Absent{subject + " " + l.whyAbsent("latency_all")}
		}
		return Absent{subject + " has no latency because none of its searches was served"}
	}
}

// addQuotient adds a run-time check to a division, so that dividing by 0 gives an [Absent] error
// instead of NaN or infinity.
func (g guards) addQuotient(node *ast.Node, divisor ast.Node) {
	absent := Absent{fmt.Sprintf("the divisor %s is 0", sourceText(divisor))}
	g[node] = func(value any) error {
		if x, ok := value.(float64); ok && (math.IsNaN(x) || math.IsInf(x, 0)) {
			return absent
		}
		return nil
	}
}

// addCompared adds a run-time check that an operand of a comparison contains no response object.
//
// The compiler rewrites "a == 200" to "a.status == 200", but it does not rewrite responses nested
// in a list or map. Without the check, "[a, b] == [200, 200]" would silently be false.
func (g guards) addCompared(node *ast.Node) {
	t := (*node).Type()
	if t.Kind() == reflect.Slice || t.Kind() == reflect.Map {
		t = cmp.Or((*node).Nature().Elem(nil).Type, reflect.TypeFor[any]())
	}
	containers := []reflect.Kind{reflect.Interface, reflect.Slice, reflect.Map}
	if !slices.Contains(containers, t.Kind()) && !t.Implements(reflect.TypeFor[response]()) {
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

// Visit implements [ast.Visitor]. It wraps each guarded operand in a call that runs the guard and
// then returns the operand's value with its type unchanged. The rewritten syntax tree contains Go
// functions, so it can no longer be printed.
func (g guards) Visit(node *ast.Node) {
	guard, guarded := g[node]
	if !guarded {
		return
	}
	// Wrap each operand only once: in a chained comparison such as 1 < x < 3, x is visited twice.
	delete(g, node)
	t := (*node).Type()
	if t == reflect.TypeFor[LoadAnswer]() {
		// A "never" reads a load twice for each search, and a function that reflection has made is slow to call.
		patchWithCall(node, func(l LoadAnswer) (LoadAnswer, error) { return l, guard(l) }, *node)
		return
	}
	parameters := []reflect.Type{reflect.TypeFor[any]()}
	signature := reflect.FuncOf(parameters, []reflect.Type{t, reflect.TypeFor[error]()}, false)
	call := reflect.MakeFunc(signature, func(args []reflect.Value) []reflect.Value {
		value := args[0].Interface()
		result := reflect.New(t).Elem()
		err := guard(value)
		if absent, ok := value.(Absent); ok {
			err = absent
		}
		if err == nil && value != nil {
			err = assign(result, reflect.ValueOf(value))
		}
		return []reflect.Value{result, reflect.ValueOf(&err).Elem()}
	})
	patchWithCall(node, call.Interface(), *node)
}

// assign stores value in result, whose type is the static type that the Expr library inferred. The
// two types can differ in two ways. Expr infers []any for some typed slices, which assign converts.
// Expr also gives all items of a mixed list the same type, which assign reports as an error.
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
