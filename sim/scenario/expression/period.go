package expression

import (
	"reflect"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/expr-lang/expr/ast"

	"github.com/wlmsim/wlmsim/internal/scenariotime"
	"github.com/wlmsim/wlmsim/internal/spelling"
)

// Period selects the searches of a load by when their clients first sent them.
type Period struct {
	// From (inclusive) and Until (exclusive) are measured from the start of the run.
	From, Until time.Duration
	// During lists ids of faults. A search is selected only if all these faults were active when it
	// was sent.
	During []string
}

// selection records which load and period a [LoadAnswer] covers, together with the function that
// counts the load's results for another period.
type selection struct {
	Period
	load  string
	tally func(load string, p Period) LoadAnswer
}

// From implements load.NAME.from(t) in expressions: it restricts the results to searches first sent
// at or after t. Like Until and During, it returns the zero value outside an expression.
func (l LoadAnswer) From(t time.Duration) LoadAnswer { return l.from(t).counted() }

// Until implements load.NAME.until(t) in expressions: it restricts the results to searches first
// sent before t.
func (l LoadAnswer) Until(t time.Duration) LoadAnswer { return l.until(t).counted() }

// During implements load.NAME.during(ID) in expressions: it restricts the results to searches first
// sent while the fault with that id was active.
func (l LoadAnswer) During(id string) LoadAnswer { return l.during(id).counted() }

func (l LoadAnswer) from(t time.Duration) LoadAnswer {
	return l.narrowed(func(p *Period) { p.From = max(p.From, t) })
}

func (l LoadAnswer) until(t time.Duration) LoadAnswer {
	return l.narrowed(func(p *Period) { p.Until = min(p.Until, t) })
}

func (l LoadAnswer) during(id string) LoadAnswer {
	return l.narrowed(func(p *Period) { p.During = append(slices.Clip(p.During), id) })
}

// narrowed returns a LoadAnswer for a shorter period, to which narrow changes the current one. Its counts are 0
// until [LoadAnswer.counted] fills them in.
func (l LoadAnswer) narrowed(narrow func(*Period)) LoadAnswer {
	if l.selection == nil {
		return LoadAnswer{}
	}
	s := *l.selection
	narrow(&s.Period)
	return LoadAnswer{selection: &s}
}

// counted fills in the results of the selected period.
func (l LoadAnswer) counted() LoadAnswer {
	s := l.selection
	if s == nil {
		return LoadAnswer{}
	}
	l = s.tally(s.load, s.Period)
	l.selection = s
	return l
}

// periodChains is the compiler pass that speeds up a chain of calls such as load.a.from(1m).until(2m). It rewrites
// every call but the last, so that it only narrows the period. Otherwise from(1m) would count all searches until
// the end of the run, and that result would be discarded.
type periodChains struct{}

// lazyPeriodMethods maps the methods From, Until and During to variants that narrow the period without counting
// its searches.
var lazyPeriodMethods = map[string]any{"From": LoadAnswer.from, "Until": LoadAnswer.until, "During": LoadAnswer.during}

// Visit implements [ast.Visitor].
func (periodChains) Visit(node *ast.Node) {
	next, isMember := (*node).(*ast.MemberNode)
	if !isMember || lazyPeriodMethods[fieldName(next)] == nil {
		return
	}
	call, isCall := next.Node.(*ast.CallNode)
	if !isCall || call.Type() != reflect.TypeFor[LoadAnswer]() {
		return
	}
	if lazy := lazyPeriodMethods[fieldName(call.Callee)]; lazy != nil {
		receiver := call.Callee.(*ast.MemberNode).Node
		patchWithCall(&next.Node, lazy, append([]ast.Node{receiver}, call.Arguments...)...)
	}
}

// periodMethods maps the lowercase names that users write, as in load.a.from(36s), to the Go
// methods of [LoadAnswer].
var periodMethods = map[string]string{"from": "From", "until": "Until", "during": "During"}

const periodUsage = "load.NAME.from(15s), load.NAME.from(15s).until(30s) or load.NAME.during(ID)"

// period validates a call such as load.a.from(36s), and rewrites it to call the Go method, here
// [LoadAnswer.From].
func (r *resolver) period(call *ast.CallNode) {
	callee, isMember := call.Callee.(*ast.MemberNode)
	word := fieldName(call.Callee)
	if !isMember || r.rewritten[call] || periodMethods[word] == "" && !strings.HasPrefix(callee.String(), "load") {
		return
	}
	if periodMethods[word] == "" || len(call.Arguments) != 1 {
		r.errorAt(callee.Property, "a period of a load is written %s", periodUsage)
		return
	}
	r.rewritten[call] = true
	ast.Patch(&callee.Property, &ast.StringNode{Value: periodMethods[word]})
	argument := call.Arguments[0]
	id := strings.Trim(argument.String(), `"`)
	switch {
	case word != "during":
		if _, isTime := argument.(*ast.ConstantNode); !isTime {
			r.errorAt(argument, "%s needs a time, such as 36s: a period of a load is written %s", word, periodUsage)
		}
	case len(r.faults) == 0:
		r.errorAt(argument, "during needs the id of a fault, but no fault has one: add id to its step")
	case !slices.Contains(r.faults, id):
		r.errorAt(argument, "%s", spelling.Unknown("fault id", id, r.faults))
	default:
		ast.Patch(&call.Arguments[0], &ast.StringNode{Value: id})
	}
}

var periodCall = regexp.MustCompile(`\.(?:From|Until|During)\("?([^()"]*)"?\)`)

// writtenPeriods restores the user's spelling of period calls in a printed expression, for error
// messages. For example, .From(36000000000) becomes .from(36s).
func writtenPeriods(text string) string {
	return periodCall.ReplaceAllStringFunc(text, func(call string) string {
		argument := periodCall.FindStringSubmatch(call)[1]
		if d, err := time.ParseDuration(argument + "ns"); err == nil {
			argument = scenariotime.Short(d)
		}
		return strings.ToLower(call[:strings.Index(call, "(")]) + "(" + argument + ")"
	})
}
