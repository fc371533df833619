package check_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/history"
)

func TestFaultKindTableIsComplete(t *testing.T) {
	want := append(declaredFaultKinds(t), "")
	for _, step := range probe.Steps() {
		want = append(want, history.FaultKind(step))
	}
	require.ElementsMatch(t, want, check.FaultKinds(), "the table in fault_kinds.go must say what each kind of fault can do")
}

// declaredFaultKinds reads the constants of type FaultKind from the source of package history.
func declaredFaultKinds(t *testing.T) (kinds []history.FaultKind) {
	paths, err := filepath.Glob("../history/*.go")
	require.NoError(t, err)
	for _, path := range paths {
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, 0)
		require.NoError(t, err)
		for node := range ast.Preorder(file) {
			spec, ok := node.(*ast.ValueSpec)
			if !ok {
				continue
			}
			if typeName, ok := spec.Type.(*ast.Ident); !ok || typeName.Name != "FaultKind" {
				continue
			}
			for _, value := range spec.Values {
				kind, err := strconv.Unquote(value.(*ast.BasicLit).Value)
				require.NoError(t, err)
				kinds = append(kinds, history.FaultKind(kind))
			}
		}
	}
	return kinds
}
