package interleave

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"sync"

	"github.com/wlmsim/wlmsim/sim/internal/gotest"
)

// sourcePackage is a package of the test binary.
type sourcePackage struct {
	ImportPath, Dir  string
	GoFiles, Imports []string
	atomics          []string // its uses of function-style atomics
}

// checkSources warns of what the runtime cannot report: function-style atomics in explored
// packages, and patterns that select no package.
func checkSources(patterns []string) (warnings []string) {
	packages, err := sourcePackages()
	if err != nil {
		return []string{fmt.Sprintf("not checked for function-style atomics, which are not explored: %v", err)}
	}
	for _, pattern := range patterns {
		if !slices.ContainsFunc(packages, func(p sourcePackage) bool { return explored([]string{pattern}, p.ImportPath) }) {
			warnings = append(warnings, fmt.Sprintf("%q in Options.Packages selects no package of this test outside the standard library", pattern))
		}
	}
	var uses []string
	// By default, leave out what only unexplored packages import, such as the Raft library of simtest.
	needed := map[string]bool{}
	for _, p := range slices.Backward(packages) { // importers first
		isMain := strings.HasSuffix(p.ImportPath, ".test")
		if isMain || explored(patterns, p.ImportPath) && (len(patterns) > 0 || needed[p.ImportPath]) {
			uses = append(uses, p.atomics...)
			for _, path := range p.Imports {
				path, _, _ = strings.Cut(path, " ")
				needed[path] = true
			}
		}
	}
	if len(uses) > 0 {
		warnings = append(warnings, fmt.Sprintf("function-style atomics are no preemption points, so races between them are missed: %s (%d in all); "+
			"use typed atomics such as atomic.Int32, or leave the package out of Options.Packages", strings.Join(uses[:min(len(uses), maxListedUses)], ", "), len(uses)))
	}
	return warnings
}

const maxListedUses = 3

// sourcePackages asks the go command, once: a package that uses nothing but function-style
// atomics appears on no stack.
var sourcePackages = sync.OnceValues(func() (packages []sourcePackage, err error) {
	args := slices.Concat([]string{"list", "-e", "-test", "-deps", "-json=ImportPath,Dir,GoFiles,Imports"}, gotest.BuildFlags(), []string{gotest.Package()})
	out, err := exec.Command("go", args...).Output()
	if err != nil {
		return nil, fmt.Errorf("go list: %w", err)
	}
	seen := map[string]bool{} // a package under test is listed twice
	for decoder := json.NewDecoder(bytes.NewReader(out)); decoder.More(); {
		var p sourcePackage
		if err := decoder.Decode(&p); err != nil {
			return nil, err
		}
		if p.Dir == "" {
			return nil, fmt.Errorf("go list does not find the source of %s", p.ImportPath)
		}
		p.ImportPath, _, _ = strings.Cut(p.ImportPath, " ")
		for _, name := range p.GoFiles {
			file := filepath.Join(p.Dir, name)
			if seen[file] || standard.MatchString(p.ImportPath) || !slices.Contains(p.Imports, "sync/atomic") {
				continue
			}
			seen[file] = true
			uses, err := functionStyleAtomics(file)
			if err != nil {
				return nil, err
			}
			p.atomics = append(p.atomics, uses...)
		}
		packages = append(packages, p)
	}
	return packages, nil
})

var atomicFunction = regexp.MustCompile(`^(Add|And|Or|Load|Store|Swap|CompareAndSwap)(Int|Uint|Pointer)`)

func functionStyleAtomics(path string) (uses []string, err error) {
	positions := token.NewFileSet()
	file, err := parser.ParseFile(positions, path, nil, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	imported := "" // the file's name for sync/atomic
	for node := range ast.Preorder(file) {
		switch n := node.(type) {
		case *ast.ImportSpec:
			if n.Path.Value == `"sync/atomic"` {
				imported = cmp.Or(n.Name, ast.NewIdent("atomic")).Name
			}
		case *ast.SelectorExpr:
			if pkg, ok := n.X.(*ast.Ident); ok && pkg.Name == imported && atomicFunction.MatchString(n.Sel.Name) {
				line := lineOf(runtime.Frame{File: filepath.ToSlash(path), Line: positions.Position(n.Pos()).Line})
				uses = append(uses, "atomic."+n.Sel.Name+" at "+line)
			}
		}
	}
	return uses, nil
}
