package expression

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
	"sync"

	"github.com/expr-lang/expr"
	"github.com/expr-lang/expr/file"
	"github.com/expr-lang/expr/vm"
)

// MaxLength bounds the text of one expression, so that parsing it cannot
// exhaust the stack.
const MaxLength = 2000

// Program is a compiled expression, whose names have been validated against a scenario file.
type Program struct {
	text       string
	vm         *vm.Program
	resultType reflect.Type
	names      *Names
	// subexpressions caches compiled subexpressions by their text. Reports show their values, and an exploration
	// would otherwise recompile them for every schedule.
	subexpressions *sync.Map

	// inspection holds the results of static analysis. It is a pointer because its slices and maps
	// would make Program unusable with ==.
	inspection *inspection
}

// Eval evaluates the expression. vars comes from [VarsMaker] or, after [Names.ForOutcome], holds
// the values of explore.observe. Eval returns an [Absent] error if the expression reads data that
// does not exist. It also fails if the expression compares different units, such as a count and a
// percentage. It is safe for concurrent use.
func (p *Program) Eval(vars map[string]any) (any, error) {
	for _, m := range p.inspection.mistakes {
		if m.fatal {
			return nil, fmt.Errorf("%s: %s", p.text, m.message)
		}
	}
	v, err := expr.Run(p.vm, vars)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", p.text, plainError(err))
	}
	return v, nil
}

// Holds evaluates a boolean expression.
func (p *Program) Holds(vars map[string]any) (bool, error) {
	v, err := p.Eval(vars)
	if err != nil {
		return false, err
	}
	holds, _ := v.(bool)
	return holds, nil
}

func plainError(err error) error {
	if absent, ok := errors.AsType[Absent](err); ok {
		return absent
	}
	at, located := errors.AsType[*file.Error](err)
	switch {
	case !located:
		return err
	// Expr's message ends like this when an expression reads a percentile of a nil latency.
	case strings.HasSuffix(at.Message, " from latency"):
		return Absent{"the load has no latency because none of its searches was served"}
	}
	return errors.New(at.Message)
}
