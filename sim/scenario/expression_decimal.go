package scenario

import (
	"math/big"
	"reflect"
	"strconv"

	"github.com/expr-lang/expr/ast"
	"github.com/expr-lang/expr/vm/runtime"
)

// decimalArithmetic is the compiler pass that makes 7% * 100 equal 7. In binary floating point, that product
// is 7.000000000000001, so a count that is exactly at its bound would miss it.
type decimalArithmetic struct {
	floats map[ast.Node]bool // the new calls that return a float, whose nodes have no type yet
}

// operator is an arithmetic operator, as Expr computes it and on exact numbers.
type operator struct {
	binary func(a, b any) any
	exact  func(result, a, b *big.Rat) *big.Rat
}

var arithmeticOperators = map[string]operator{
	"+": {runtime.Add, (*big.Rat).Add},
	"-": {runtime.Subtract, (*big.Rat).Sub},
	"*": {runtime.Multiply, (*big.Rat).Mul},
	"/": {func(a, b any) any { return runtime.Divide(a, b) }, (*big.Rat).Quo},
}

// Visit implements [ast.Visitor]. It replaces each operation that can yield a float with a call of the same type.
func (d decimalArithmetic) Visit(node *ast.Node) {
	n, isBinary := (*node).(*ast.BinaryNode)
	if !isBinary {
		return
	}
	op, isArithmetic := arithmeticOperators[n.Operator]
	// An invalid operation has no type either, and must stay for the compiler to report it.
	untyped := func(operand ast.Node) bool { return operand.Type().Kind() == reflect.Interface && !d.floats[operand] }
	switch kind := n.Type().Kind(); {
	case !isArithmetic:
	case kind == reflect.Float64:
		patchWithCall(node, func(a, b any) float64 { return runtime.ToFloat64(op.apply(a, b)) }, n.Left, n.Right)
		d.floats[*node] = true
	case kind == reflect.Interface && (untyped(n.Left) || untyped(n.Right)):
		patchWithCall(node, op.apply, n.Left, n.Right)
	}
}

// apply computes with the decimal values of a and b if both have one, and rounds only the result.
func (op operator) apply(a, b any) any {
	result := op.binary(a, b)
	if _, isFloat := result.(float64); !isFloat {
		return result
	}
	x, y := decimalOf(a), decimalOf(b)
	if x == nil || y == nil || y.Sign() == 0 {
		return result
	}
	rounded, _ := op.exact(x, x, y).Float64()
	return rounded
}

// maxDecimalDigits tells a decimal number from an approximation, such as that of 1/3, which has 15 to 17.
const maxDecimalDigits = 12

// decimalOf returns the exact value of an integer or a short decimal number, and otherwise nil.
func decimalOf(v any) *big.Rat {
	switch v := v.(type) {
	case int:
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
