package scenario

import (
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/expr-lang/expr/ast"
)

// Periods selects the searches of a load by when their clients first sent them.
type Periods interface {
	// Between returns those sent from one time on, and before another.
	Between(from, until time.Duration) LoadAnswer
	// During returns those sent while the fault with an id was in force.
	During(id string) LoadAnswer
}

// From is load.NAME.from(36s). Like the other selections, it is empty without [LoadAnswer.Periods].
func (l LoadAnswer) From(t time.Duration) LoadAnswer { return l.between(t, 1<<63-1) }

// Until is load.NAME.until(10s).
func (l LoadAnswer) Until(t time.Duration) LoadAnswer { return l.between(0, t) }

func (l LoadAnswer) between(from, until time.Duration) LoadAnswer {
	if l.Periods == nil {
		return LoadAnswer{}
	}
	return l.Periods.Between(from, until)
}

// During is load.NAME.during(ID).
func (l LoadAnswer) During(id string) LoadAnswer {
	if l.Periods == nil {
		return LoadAnswer{}
	}
	return l.Periods.During(id)
}

// periodMethods has the method of [LoadAnswer] for each word that selects a period.
var periodMethods = map[string]string{"from": "From", "until": "Until", "during": "During"}

const periodForms = "load.NAME.from(15s), load.NAME.from(15s).until(30s) or load.NAME.during(ID)"

// period turns a call such as load.a.from(36s) into that of its method.
func (r *resolver) period(call *ast.CallNode) {
	callee, isMember := call.Callee.(*ast.MemberNode)
	word := fieldName(call.Callee)
	if !isMember || r.made[call] || !strings.HasPrefix(callee.String(), "load") {
		return
	}
	if periodMethods[word] == "" || len(call.Arguments) != 1 {
		r.fault(callee.Property, "a period of a load is written %s", periodForms)
		return
	}
	r.made[call] = true
	ast.Patch(&callee.Property, &ast.StringNode{Value: periodMethods[word]})
	argument := call.Arguments[0]
	switch id := strings.Trim(argument.String(), `"`); {
	case word != "during":
		switch argument.(type) {
		case *ast.IntegerNode, *ast.FloatNode, *ast.StringNode:
			r.fault(argument, "%s needs a time with a unit, such as 36s", word)
		}
	case len(r.faults) == 0:
		r.fault(argument, "during needs the id of a fault, but no fault has one: add id to its step")
	case !slices.Contains(r.faults, id):
		r.fault(argument, "%s", unknown("fault id", id, r.faults))
	default:
		ast.Patch(&call.Arguments[0], &ast.StringNode{Value: id})
	}
}

var periodCall = regexp.MustCompile(`\.(?:From|Until|During)\("?([^()"]*)"?\)`)

// writtenPeriods undoes [resolver.period] in the text of a node, which has times in nanoseconds.
func writtenPeriods(text string) string {
	return periodCall.ReplaceAllStringFunc(text, func(call string) string {
		argument := periodCall.FindStringSubmatch(call)[1]
		if d, err := time.ParseDuration(argument + "ns"); err == nil {
			argument = shortTime(d)
		}
		return strings.ToLower(call[:strings.Index(call, "(")]) + "(" + argument + ")"
	})
}
