package expression

import (
	"errors"
	"math"
	"math/big"
	"reflect"
	"strconv"
	"time"

	"github.com/expr-lang/expr/ast"
	"github.com/expr-lang/expr/vm/runtime"
)

// decimalArithmetic is the compiler pass that makes 7% * 100 equal 7. In binary floating point, that product
// is 7.000000000000001, so a count that is exactly at its bound would miss it.
type decimalArithmetic struct {
	// typed marks the calls that this pass has inserted and that return a float or a duration. Their syntax nodes
	// have no type yet, so they would otherwise look like operands of unknown type.
	typed map[ast.Node]bool
}

// operator is an arithmetic operator, as Expr computes it (native) and on rational numbers (exact).
type operator struct {
	native func(a, b any) any
	exact  func(result, a, b *big.Rat) *big.Rat
}

var arithmeticOperators = map[string]operator{
	"+": {runtime.Add, (*big.Rat).Add},
	"-": {runtime.Subtract, (*big.Rat).Sub},
	"*": {runtime.Multiply, (*big.Rat).Mul},
	"/": {func(a, b any) any { return runtime.Divide(a, b) }, (*big.Rat).Quo},
}

// Visit implements [ast.Visitor]. It replaces each arithmetic operation that can yield a float, and each product
// that yields a duration, with a call of [operator.apply] or of its variant for that result type.
func (d decimalArithmetic) Visit(node *ast.Node) {
	n, isBinary := (*node).(*ast.BinaryNode)
	if !isBinary {
		return
	}
	op, isArithmetic := arithmeticOperators[n.Operator]
	// An operation of unknown type is replaced only if one of its operands also has an unknown type. If both types
	// are known, the operation is invalid, and must stay so that the compiler reports it.
	untyped := func(operand ast.Node) bool { return operand.Type().Kind() == reflect.Interface && !d.typed[operand] }
	switch kind := n.Type().Kind(); {
	case !isArithmetic:
	case kind == reflect.Float64:
		patchWithCall(node, op.applyToFloats, n.Left, n.Right)
		d.typed[*node] = true
	case n.Operator == "*" && n.Type() == reflect.TypeFor[time.Duration]():
		patchWithCall(node, op.applyToDurations, n.Left, n.Right)
		d.typed[*node] = true
	case kind == reflect.Interface && (untyped(n.Left) || untyped(n.Right)):
		patchWithCall(node, op.apply, n.Left, n.Right)
	}
}

// errDurationRange is the evaluation error of an operation whose result does not fit in a duration.
var errDurationRange = errors.New("a computed duration is out of range: it must be within 292 years")

// apply computes the operation. If a and b are integers, durations or short decimal numbers (see [decimalOf]), it
// uses exact arithmetic, and rounds only the result.
func (op operator) apply(a, b any) (any, error) {
	result := op.native(a, b)
	if isDuration(result) {
		// Check for overflow, because Expr lets a product such as 10000000000 * 1s wrap around.
		if x, y := decimalOf(a), decimalOf(b); x != nil && y != nil && !op.exact(x, x, y).Num().IsInt64() {
			return nil, errDurationRange
		}
	}
	value, isFloat := result.(float64)
	if !isFloat {
		return result, nil
	}
	if x, y := decimalOf(a), decimalOf(b); x != nil && y != nil && y.Sign() != 0 {
		value, _ = op.exact(x, x, y).Float64()
	}
	// Convert the result back to a duration. Expr yields a float for 0.5 * 100s, and a float would never equal
	// 50s.
	if isDuration(a) || isDuration(b) {
		return nearestDuration(value)
	}
	return value, nil
}

// applyToFloats is like [operator.apply], but returns a float64. Expr needs that static type to check the enclosing
// expression.
func (op operator) applyToFloats(a, b any) (float64, error) {
	result, err := op.apply(a, b)
	if err != nil {
		return 0, err
	}
	return runtime.ToFloat64(result), nil
}

// applyToDurations is like applyToFloats, for a product that is a duration.
func (op operator) applyToDurations(a, b any) (time.Duration, error) {
	result, err := op.apply(a, b)
	if err != nil {
		return 0, err
	}
	return result.(time.Duration), nil
}

func isDuration(v any) bool {
	_, is := v.(time.Duration)
	return is
}

// nearestDuration rounds a number of nanoseconds.
func nearestDuration(ns float64) (time.Duration, error) {
	if math.IsNaN(ns) || math.Abs(ns) >= math.MaxInt64 {
		return 0, errDurationRange
	}
	return time.Duration(math.Round(ns)), nil
}

// maxDecimalDigits is the most significant digits that a float may have to count as an exact decimal number, such
// as 0.07. An approximation, such as the float for 1/3, has 15 to 17 digits.
const maxDecimalDigits = 12

// decimalOf returns the exact value of an integer, a duration (in nanoseconds) or a float with at most
// [maxDecimalDigits] significant digits. Otherwise it returns nil.
func decimalOf(v any) *big.Rat {
	switch v := v.(type) {
	case int:
		return big.NewRat(int64(v), 1)
	case time.Duration:
		return big.NewRat(int64(v), 1)
	case float64:
		decimal, finite := new(big.Rat).SetString(strconv.FormatFloat(v, 'g', maxDecimalDigits, 64))
		if !finite {
			return nil
		}
		if rounded, _ := decimal.Float64(); rounded == v {
			return decimal
		}
	}
	return nil
}
