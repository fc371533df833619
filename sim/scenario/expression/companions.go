package expression

import (
	"slices"

	"github.com/expr-lang/expr/ast"
)

// CompanionsOf has an element for each place where the expression reads load.NAME.FIELD, which is given as text. The
// element says what else can decide the comparison at that place if the field is 0. It has the names of loads, and
// "" for a metric or a response. For example, load.a.throttled + load.b.throttled < 5 gives [["b"]] for
// load.a.throttled, and load.a.throttled == 0 gives one empty element.
func (p *Program) CompanionsOf(path string) (places [][]string) {
	for _, read := range p.inspection.loadFields {
		if read.is(path) {
			places = append(places, read.companions)
		}
	}
	return places
}

// noteCompanions records the companions of each field of a load that a comparison reads.
func (in *inspector) noteCompanions(comparison *ast.BinaryNode) {
	var reads []*loadField
	readsOther := false
	ast.Find(comparison, func(n ast.Node) bool {
		for i := range in.loadFields {
			if in.loadFields[i].node == n {
				reads = append(reads, &in.loadFields[i])
			}
		}
		switch n := n.(type) {
		case *ast.CallNode:
			readsOther = readsOther || (in.rewritten[n] && metricRootOf(n.Callee) != "")
		case *ast.IdentifierNode:
			readsOther = readsOther || in.times[n.Value] > 0
		}
		return false
	})

	isField := func(n ast.Node) bool {
		return slices.ContainsFunc(reads, func(r *loadField) bool { return r.node == n })
	}
	for _, read := range reads {
		// No field is negative. So 0 <= x and 0 > x have a fixed result if x is only another field.
		operator, other := comparison.Operator, comparison.Right
		if read.node == comparison.Right {
			operator, other = mirrored[operator], comparison.Left
		}
		isWholeSide := read.node == comparison.Left || read.node == comparison.Right
		if isWholeSide && isField(other) && (operator == "<=" || operator == ">") {
			continue
		}

		if readsOther {
			read.companions = append(read.companions, "")
		}
		for _, companion := range reads {
			if companion.load != read.load {
				read.companions = append(read.companions, companion.load)
			}
		}
	}
}
