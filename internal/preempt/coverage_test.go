package preempt_test

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/require"
)

// preemptible are the directories whose locks and atomics the explorer must see.
var preemptible = []string{"wlm", "applier", "coordinator"}

// exempt has the uses of the standard packages that decide nothing on an explored admission or release path.
var exempt = map[string]string{
	"coordinator/async.go":  "sync.Mutex",     // the cancel functions of requests to other nodes
	"coordinator/copies.go": "sync.Mutex",     // statistics for replica selection
	"coordinator/each.go":   "atomic.Int64",   // the next item of a multi-search
	"wlm/notified.go":       "atomic.Pointer", // the groups whose resource limits are in effect
}

// aliases are the names for which the replacement is the standard package.
var aliases = []string{"Cond", "Locker", "NewCond", "Pool", "WaitGroup"}

// standardUses returns a message for each use of sync or sync/atomic that hides operations
// from the explorer.
func standardUses(t *testing.T, tree fs.FS) (found []string) {
	for _, dir := range preemptible {
		names, err := fs.Glob(tree, dir+"/*.go")
		require.NoError(t, err)
		for _, name := range names {
			if !strings.HasSuffix(name, "_test.go") {
				found = append(found, standardUsesIn(t, tree, name)...)
			}
		}
	}
	return found
}

func standardUsesIn(t *testing.T, tree fs.FS, name string) (found []string) {
	text, err := fs.ReadFile(tree, name)
	require.NoError(t, err)
	positions := token.NewFileSet()
	file, err := parser.ParseFile(positions, name, text, parser.SkipObjectResolution)
	require.NoError(t, err)
	report := func(at ast.Node, what, imported string) {
		found = append(found, fmt.Sprintf("%s:%d: the explorer cannot preempt at %s: import %q instead of %q",
			name, positions.Position(at.Pos()).Line, what, "github.com/wlmsim/wlmsim/internal/preempt/"+path.Base(imported), imported))
	}
	standard := map[string]string{} // import paths by local name
	for _, spec := range file.Imports {
		switch imported := strings.Trim(spec.Path.Value, "\"`"); {
		case imported != "sync" && imported != "sync/atomic":
		case spec.Name == nil:
			standard[path.Base(imported)] = imported
		case spec.Name.Name == ".":
			report(spec, "a dot import", imported)
		default:
			standard[spec.Name.Name] = imported
		}
	}
	allowed := exempt[name]
	for node := range ast.Preorder(file) {
		use, ok := node.(*ast.SelectorExpr)
		if !ok {
			continue
		}
		imported := standard[fmt.Sprint(use.X)]
		switch what := path.Base(imported) + "." + use.Sel.Name; {
		case imported == "" || slices.Contains(aliases, use.Sel.Name):
		case what == allowed:
			allowed = "" // only once
		default:
			report(use, what, imported)
		}
	}
	return found
}

func TestLocksAndAtomicsArePreemptible(t *testing.T) {
	for _, dir := range preemptible {
		require.DirExists(t, "../../"+dir)
	}
	for _, message := range standardUses(t, os.DirFS("../..")) {
		t.Error(message)
	}
}

func TestStandardSyncIsReportedWithItsReplacement(t *testing.T) {
	found := standardUses(t, fstest.MapFS{
		"wlm/a.go":              {Data: []byte("package a\nimport std \"sync/atomic\"\nvar n std.Int64")},
		"wlm/a_test.go":         {Data: []byte("package a\nimport \"sync\"\nvar m sync.Mutex")},
		"applier/a.go":          {Data: []byte("package a\nimport \"sync\"\nvar w sync.WaitGroup")},
		"coordinator/copies.go": {Data: []byte("package a\nimport \"sync\"\nvar m sync.Mutex\nvar n sync.Mutex")},
	})
	require.Equal(t, []string{
		`wlm/a.go:3: the explorer cannot preempt at atomic.Int64: import "github.com/wlmsim/wlmsim/internal/preempt/atomic" instead of "sync/atomic"`,
		`coordinator/copies.go:4: the explorer cannot preempt at sync.Mutex: import "github.com/wlmsim/wlmsim/internal/preempt/sync" instead of "sync"`,
	}, found)
}
