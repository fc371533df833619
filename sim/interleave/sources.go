package interleave

import (
	"bytes"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"os/exec"
	"path"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/wlmsim/wlmsim/internal/goruntime/gotest"
	"github.com/wlmsim/wlmsim/internal/goruntime/stackframe"
)

const howToReportAtomics = "run go test with -race, or drop its -overlay flag and call interleave.Main or interleave.Enable in TestMain"

// reportsAtomics reports whether functions such as atomic.AddInt32 are preemption points in this build,
// which it finds out by calling one. The compiler replaces those calls with machine instructions,
// unless it is given -race or the flags from [atomicsFlags].
var reportsAtomics = sync.OnceValue(func() bool {
	e := newExplorer(nil, Options{}, func(testing.TB) { atomic.AddInt32(new(int32), 1) })
	e.execute(newReplayer(nil))
	return e.sites.calls("sync/atomic.AddInt32")
})

const maxListedUses = 3

// checkSources returns warnings about two ways in which a passing test may have explored less than
// intended: a pattern in Options.Packages matches no package, or the code calls functions such as
// atomic.AddInt32 in a build that cannot preempt at them.
func (s *sites) checkSources() (warnings []string) {
	for _, pattern := range s.packages {
		all := linkedPackages()
		if all != nil && !slices.ContainsFunc(all, func(pkg string) bool { return explored([]string{pattern}, pkg) }) {
			warnings = append(warnings, fmt.Sprintf(
				"%q in Options.Packages selects no package of this test outside the standard library",
				pattern))
		}
	}
	if reportsAtomics() {
		return warnings
	}
	if uses := s.executedAtomics(); len(uses) > 0 {
		warnings = append(warnings, fmt.Sprintf(
			"this build cannot preempt a goroutine at the functions of sync/atomic, so it misses races between calls such as %s (%d in all). "+
				"To explore those races, %s",
			strings.Join(uses[:min(len(uses), maxListedUses)], ", "), len(uses), howToReportAtomics))
	}
	return warnings
}

// linkedPackages returns the import paths in the test binary, or nil if the go command cannot tell.
var linkedPackages = sync.OnceValue(func() []string {
	// Ignore the second result of Targets. If the files that go test was given are unknown, Targets returns the
	// whole directory, which is accurate enough for a warning.
	targets, _ := gotest.Targets()
	args := slices.Concat([]string{"list", "-test", "-deps"}, gotest.BuildFlags(), targets)
	out, err := exec.Command("go", args...).Output()
	if err != nil {
		return nil
	}
	return strings.Fields(string(out))
})

// executedAtomics lists calls such as atomic.AddInt32 that the test has probably executed. It finds
// them in the source code of the explored functions that have appeared on a stack.
func (s *sites) executedAtomics() (uses []string) {
	seen := map[uintptr]bool{}
	for _, at := range s.known {
		frames := slices.DeleteFunc(slices.Clone(at.frames), func(f runtime.Frame) bool { return seen[f.PC] })
		for _, f := range frames {
			seen[f.PC] = true
			if !explored(s.packages, stackframe.PackageOf(f.Function)) {
				continue
			}
			for _, use := range atomicsOf(f) {
				if use.from <= f.Line && f.Line <= use.to {
					uses = append(uses, use.text)
				}
			}
		}
	}
	slices.Sort(uses)
	return slices.Compact(uses)
}

// atomicUse is a use of a function such as atomic.AddInt32 in a source file. The fields from and to are
// the first and last line of the enclosing declaration.
type atomicUse struct {
	text     string
	from, to int
}

// parsedFiles maps the path of a source file to its []atomicUse, so that each file is parsed only once.
var parsedFiles sync.Map

// atomicsOf returns the uses of functions such as atomic.AddInt32 in the source file of a stack frame,
// or nil if the file cannot be read.
func atomicsOf(f runtime.Frame) []atomicUse {
	if uses, found := parsedFiles.Load(f.File); found {
		return uses.([]atomicUse)
	}
	uses := functionStyleAtomics(f.File, sourceOf(f))
	parsedFiles.Store(f.File, uses)
	return uses
}

// sourceOf returns the contents of a stack frame's source file, or nil if the file cannot be read.
func sourceOf(f runtime.Frame) []byte {
	source, err := os.ReadFile(f.File)
	// With -trimpath, a frame has an import path instead of a directory. The files of the package under
	// test can still be read, because go test runs in their directory.
	if err != nil && path.Dir(f.File) == gotest.Package() {
		source, _ = os.ReadFile(path.Base(f.File))
	}
	return source
}

func functionStyleAtomics(name string, source []byte) (uses []atomicUse) {
	const importPath = `"sync/atomic"`
	if !bytes.Contains(source, []byte(importPath)) {
		return nil
	}

	positions := token.NewFileSet()
	// The error is ignored: the file has been compiled into this binary, so it parses.
	file, _ := parser.ParseFile(positions, name, source, parser.SkipObjectResolution)
	line := func(p token.Pos) int { return positions.Position(p).Line }

	imported := "" // imported is the name under which the file imports sync/atomic.
	for _, declaration := range file.Decls {
		for node := range ast.Preorder(declaration) {
			switch n := node.(type) {
			case *ast.ImportSpec:
				if n.Path.Value == importPath {
					imported = "atomic"
					if n.Name != nil {
						imported = n.Name.Name
					}
				}
			case *ast.SelectorExpr:
				pkg, ok := n.X.(*ast.Ident)
				if ok && pkg.Name == imported && atomicFunction.MatchString("sync/atomic."+n.Sel.Name) {
					text := "atomic." + n.Sel.Name + " at " + stackframe.LineOf(runtime.Frame{File: name, Line: line(n.Pos())})
					uses = append(uses, atomicUse{text, line(declaration.Pos()), line(declaration.End())})
				}
			}
		}
	}
	return uses
}
