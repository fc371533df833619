package releases

import (
	"bytes"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/constant"
	"go/parser"
	"go/token"
	"go/types"
	"iter"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/golden"
	"github.com/wlmsim/wlmsim/internal/testenv"
)

const module = "github.com/wlmsim/wlmsim/"

// Guards against a stored type that changes while the format of data directories does not. An earlier release would
// then write to a directory that it cannot read, instead of refusing it. The test sees neither new keys of a map,
// nor a change inside a method MarshalJSON.
func TestStoredTypesChangeOnlyWithTheDataFormat(t *testing.T) {
	testenv.Slow(t)
	testenv.NeedClone(t)
	const path, header = "testdata/stored_types.golden", "data format %d\n"
	code := loadNodeCode(t)
	format, _ := constant.Int64Val(code.lookUp("sim/internal/live", "dataFormat").(*types.Const).Val())

	text, err := os.ReadFile(path)
	require.NoError(t, err)
	var recordedFormat int64
	_, err = fmt.Sscanf(string(text), header, &recordedFormat)
	require.NoError(t, err)

	lines := code.storedShapes()
	if format <= recordedFormat { // This comparison also runs with -update.
		const advice = "a stored type has changed: raise dataFormat in sim/internal/live/format.go, and run make golden"
		recorded := contentLines(string(text))[1:]
		require.Equal(t, recordedFormat, format, "dataFormat must not fall")
		require.Empty(t, without(lines, recorded), advice)
		require.Empty(t, without(recorded, lines), advice)
	}
	golden.Check(t, path, fmt.Sprintf(header, format)+strings.Join(lines, "\n")+"\n")
}

// nodeCode is the type-checked source of a live node. Reflection would not do, since most stored types are private
// to their packages, and it cannot list the constants of a type.
type nodeCode struct {
	t        *testing.T
	packages map[string]*types.Package // by import path
	syntax   map[string][]*ast.File    // only of this module's packages, by their paths within it
	info     *types.Info
}

// Import implements [types.Importer].
func (c nodeCode) Import(path string) (*types.Package, error) {
	if path == "unsafe" {
		return types.Unsafe, nil
	}
	if p := c.packages[path]; p != nil {
		return p, nil
	}
	return nil, fmt.Errorf("package %s is not loaded", path)
}

func loadNodeCode(t *testing.T) nodeCode {
	list := exec.Command("go", "list", "-deps", "-json=ImportPath,Dir,GoFiles", module+"sim/internal/live")
	list.Env = append(os.Environ(), "GOFLAGS=") // An overlay would list files that are not on disk.
	listing, err := list.Output()
	require.NoError(t, err)

	info := &types.Info{Types: map[ast.Expr]types.TypeAndValue{}}
	code := nodeCode{t, map[string]*types.Package{}, map[string][]*ast.File{}, info}
	positions := token.NewFileSet()
	for in := json.NewDecoder(bytes.NewReader(listing)); in.More(); { // A package follows those that it imports.
		var listed struct {
			ImportPath, Dir string
			GoFiles         []string
		}
		require.NoError(t, in.Decode(&listed))
		var files []*ast.File
		for _, name := range listed.GoFiles {
			file, err := parser.ParseFile(positions, filepath.Join(listed.Dir, name), nil, parser.SkipObjectResolution)
			require.NoError(t, err)
			files = append(files, file)
		}

		dir, isOurs := strings.CutPrefix(listed.ImportPath, module)
		// Other modules have errors here, for lack of cgo and of vendored packages. No stored type depends on those.
		config := types.Config{Importer: code, IgnoreFuncBodies: !isOurs, Error: func(error) {}}
		code.packages[listed.ImportPath], err = config.Check(listed.ImportPath, positions, files, info)
		if isOurs {
			require.NoError(t, err)
			code.syntax[dir] = files
		}
	}
	return code
}

func (c nodeCode) lookUp(dir, name string) types.Object {
	object := c.packages[module+dir].Scope().Lookup(name)
	require.NotNil(c.t, object, "%s has no %s", dir, name)
	return object
}

// storedShapes returns a sorted line for each value that a data directory can hold. The lines have the names in
// JSON, so renaming a Go type or moving a field changes none.
func (c nodeCode) storedShapes() (lines []string) {
	for _, roots := range []map[string]types.Type{c.jsonFiles(), c.raftRecords()} {
		for name, root := range roots {
			lines = append(lines, name) // A command without fields has no other line.
			lines = append(lines, shapeOf(name, root)...)
		}
	}
	for value := range nodesOf[*ast.ValueSpec](c.syntax["cluster/replica"]...) {
		if strings.HasPrefix(value.Names[0].Name, "key") {
			lines = append(lines, "raft.db key "+types.ExprString(value.Values[0]))
		}
	}
	slices.Sort(lines)
	return lines
}

// jsonFiles returns the type of each JSON file. It fails if a node writes a file of any other type.
func (c nodeCode) jsonFiles() map[string]types.Type {
	files := map[string]types.Type{
		"cluster.json": c.lookUp("sim/internal/live", "record").Type(),
		"node.json":    c.lookUp("sim/internal/live", "identity").Type(),
		"meta.json":    c.lookUp("cluster/replica", "snapshotDescription").Type(),
	}
	for dir, syntax := range c.syntax {
		for call := range nodesOf[*ast.CallExpr](syntax...) {
			if types.ExprString(call.Fun) == "atomicfile.WriteJSON" {
				isListed := slices.Contains(slices.Collect(maps.Values(files)), c.info.TypeOf(call.Args[1]))
				require.True(c.t, isListed, "list the file of %s in %s", types.ExprString(call), dir)
			}
		}
	}
	return files
}

// raftRecords returns the type of each command in the log, and of each record in a snapshot. A command is a type
// with the method kind. A record is a value that EncodeState passes to a function after the name of its kind.
func (c nodeCode) raftRecords() map[string]types.Type {
	records := map[string]types.Type{"envelope": c.lookUp("cluster", "envelope").Type()}
	add := func(prefix string, kind, value ast.Expr) {
		if name := c.info.Types[kind].Value; name != nil {
			records[prefix+constant.StringVal(name)] = c.info.TypeOf(value)
		}
	}
	for f := range nodesOf[*ast.FuncDecl](c.syntax["cluster"]...) {
		switch f.Name.Name {
		case "kind":
			add("command ", f.Body.List[0].(*ast.ReturnStmt).Results[0], f.Recv.List[0].Type)
		case "EncodeState":
			for call := range nodesOf[*ast.CallExpr](f) {
				if n := len(call.Args); n >= 2 {
					add("snapshot ", call.Args[n-2], call.Args[n-1])
				}
			}
		}
	}
	return records
}

// nodesOf returns the syntax nodes of type N in the given trees.
func nodesOf[N, Root ast.Node](roots ...Root) iter.Seq[N] {
	return func(yield func(N) bool) {
		for _, root := range roots {
			for node := range ast.Preorder(root) {
				if found, ok := node.(N); ok && !yield(found) {
					return
				}
			}
		}
	}
}

// shapeOf returns a line for each plain value in the JSON of a type, such as "node.json.peers,omitempty[] string".
// In the path, * stands for a pointer, [] for a list's items, and {} for a map's values.
// A type with constants gets a line for each, since an earlier release may not know a new one.
func shapeOf(path string, t types.Type) (lines []string) {
	for method := range types.NewMethodSet(types.NewPointer(t)).Methods() {
		if name := method.Obj().Name(); name == "MarshalJSON" || name == "MarshalText" {
			lines = append(lines, path+" has "+name)
		}
	}
	switch u := t.Underlying().(type) {
	case *types.Pointer:
		return shapeOf(path+"*", u.Elem())
	case *types.Slice:
		return append(lines, shapeOf(path+"[]", u.Elem())...)
	case *types.Map:
		return slices.Concat(lines, shapeOf(path+"{key}", u.Key()), shapeOf(path+"{}", u.Elem()))
	case *types.Struct:
		for i := range u.NumFields() {
			field, tag := u.Field(i), reflect.StructTag(u.Tag(i)).Get("json")
			name, _, _ := strings.Cut(tag, ",")
			switch {
			case field.Embedded() && name == "":
				lines = append(lines, shapeOf(path, field.Type())...)
			case !field.Exported() || tag == "-":
			case name == "":
				lines = append(lines, shapeOf(path+"."+field.Name()+tag, field.Type())...)
			default:
				lines = append(lines, shapeOf(path+"."+tag, field.Type())...)
			}
		}
		return lines
	}

	lines = append(lines, path+" "+t.Underlying().String())
	if named, ok := types.Unalias(t).(*types.Named); ok && strings.HasPrefix(named.Obj().Pkg().Path(), module) {
		scope := named.Obj().Pkg().Scope()
		for _, name := range scope.Names() {
			if value, ok := scope.Lookup(name).(*types.Const); ok && types.Identical(value.Type(), t) {
				lines = append(lines, path+" = "+value.Val().ExactString())
			}
		}
	}
	return lines
}
