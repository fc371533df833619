package main

import (
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// selector is the environment variable that turns on one mutant of a shared build (see [schemata]). Its name has no
// prefix, because worker processes do not inherit a variable that begins with WLMSIM_.
const selector = "MUTANT"

// helperSuffix ends the name of a file that a mutant can add and still share the build. The file has the types,
// functions and state that the mutated bodies use. It is compiled into the build that all mutants of the [schemata]
// share, so it must have no effect until it is called.
const helperSuffix = "_mutant.go"

// schemata are many mutants in one build, since compiling a mutant takes longer than catching it. Each mutated
// function begins with one if statement for each of its mutants, which runs that mutant's body if [selector] names
// the mutant. A mutant that changes more than function bodies and its helper files needs a build of its own.
type schemata struct {
	included map[string]bool   // the names of the mutants that share the build
	replace  map[string]string // for go build -overlay
}

// writeSchemata combines the mutants that can share a build, and writes the files to dir.
func writeSchemata(root, dir string, mutants []mutant) (*schemata, error) {
	s := &schemata{included: map[string]bool{}, replace: map[string]string{}}
	branches := map[string][]branch{}
	for _, m := range mutants {
		patched, err := m.apply(root, filepath.Join(dir, m.name))
		if err != nil {
			return nil, err
		}
		own, err := m.branches(patched)
		if err != nil {
			return nil, err
		}
		if len(own) == 0 {
			continue
		}

		s.included[m.name] = true
		for file, patchedFile := range patched {
			if !strings.HasSuffix(file, helperSuffix) {
				continue
			}
			if s.replace[file] != "" {
				return nil, fmt.Errorf("%s adds %s, as another mutant does: rename the file", m.name, file)
			}
			s.replace[file] = patchedFile
		}
		for file, list := range own {
			branches[file] = append(branches[file], list...)
		}
	}

	for _, file := range slices.Sorted(maps.Keys(branches)) {
		original, err := parseSource(file)
		if err != nil {
			return nil, err
		}
		if err := s.add(dir, file, original.with(branches[file])); err != nil {
			return nil, err
		}

		variable := fmt.Sprintf("package %s\nimport \"os\"\nvar activeMutant = os.Getenv(%q)\n",
			original.syntax.Name, selector)
		if err := s.add(dir, filepath.Join(filepath.Dir(file), "mutant_selector.go"), variable); err != nil {
			return nil, err
		}
	}
	return s, nil
}

func (s *schemata) add(dir, file, text string) error {
	if s.replace[file] == "" {
		s.replace[file] = filepath.Join(dir, fmt.Sprintf("schema%d.go", len(s.replace)))
	}
	return os.WriteFile(s.replace[file], []byte(text), 0o644)
}

// branch is an if statement that runs one mutant's version of a function. It is inserted at the start of the
// original body.
type branch struct {
	at   token.Position
	code string
}

// branches returns the mutant's branches by file, or nil if it needs a build of its own. patched is
// the result of [mutant.apply].
func (m *mutant) branches(patched map[string]string) (map[string][]branch, error) {
	all := map[string][]branch{}
	for file, patchedFile := range patched {
		if filepath.Ext(file) != ".go" {
			return nil, nil
		}
		after, err := parseSource(patchedFile)
		if err != nil {
			return nil, err
		}
		if strings.HasSuffix(file, helperSuffix) && !after.hasInit() {
			continue
		}
		before, err := parseSource(file)
		if errors.Is(err, fs.ErrNotExist) { // The mutant adds this file.
			return nil, nil
		}
		if err != nil {
			return nil, err
		}
		if all[file] = before.branchesTo(after, m.name); all[file] == nil {
			return nil, nil
		}
	}
	return all, nil
}

// source is a parsed Go file.
type source struct {
	text      string
	syntax    *ast.File
	positions *token.FileSet
}

func parseSource(file string) (*source, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	s := &source{text: string(text), positions: token.NewFileSet()}
	s.syntax, err = parser.ParseFile(s.positions, file, text, parser.SkipObjectResolution)
	return s, err
}

func (s *source) of(n ast.Node) string {
	return s.text[s.positions.Position(n.Pos()).Offset:s.positions.Position(n.End()).Offset]
}

// hasInit reports whether the file has an init function, which would run under every mutant of a build.
func (s *source) hasInit() bool {
	return slices.ContainsFunc(s.syntax.Decls, func(decl ast.Decl) bool {
		f, ok := decl.(*ast.FuncDecl)
		return ok && f.Recv == nil && f.Name.Name == "init"
	})
}

// branchesTo returns a branch for each function whose body differs in mutated. It returns nil if the files differ
// in anything else, or if a mutated body calls recover.
func (s *source) branchesTo(mutated *source, name string) (branches []branch) {
	if len(s.syntax.Decls) != len(mutated.syntax.Decls) {
		return nil
	}
	for i, decl := range s.syntax.Decls {
		if s.of(decl) == mutated.of(mutated.syntax.Decls[i]) {
			continue
		}
		before, _ := decl.(*ast.FuncDecl)
		after, _ := mutated.syntax.Decls[i].(*ast.FuncDecl)
		if before == nil || after == nil || s.of(before.Type) != mutated.of(after.Type) || callsRecover(after) {
			return nil
		}
		code := fmt.Sprintf("if activeMutant == %q { %s };", name, mutated.inlineCall(after))
		branches = append(branches, branch{s.positions.Position(before.Body.Lbrace + 1), code})
	}
	return branches
}

// callsRecover reports whether f calls recover outside its function literals. Such a call works only
// directly in a deferred function, so it would not work in the literal of [source.inlineCall].
func callsRecover(f *ast.FuncDecl) (found bool) {
	ast.Inspect(f.Body, func(n ast.Node) bool {
		if name, ok := n.(*ast.Ident); ok && name.Name == "recover" {
			found = true
		}
		_, literal := n.(*ast.FuncLit)
		return !literal
	})
	return found
}

// inlineCall returns statements that run the body of f as a function literal and return.
// The literal has f's parameters and results, so that := in the body keeps its meaning.
func (s *source) inlineCall(f *ast.FuncDecl) string {
	var parameters, arguments []string
	for _, field := range f.Type.Params.List {
		fieldType := s.of(field.Type)
		if element, variadic := strings.CutPrefix(fieldType, "..."); variadic {
			fieldType = "[]" + element
		}
		for _, name := range field.Names {
			if name.Name != "_" {
				parameters = append(parameters, name.Name+" "+fieldType)
				arguments = append(arguments, name.Name)
			}
		}
	}
	head := "func(" + strings.Join(parameters, ", ") + ") "
	directive := lineDirective(s.positions.Position(f.Body.Lbrace))
	tail := directive + s.of(f.Body) + "(" + strings.Join(arguments, ", ") + ")"
	if f.Type.Results == nil {
		return head + tail + "; return"
	}
	return "return " + head + s.of(f.Type.Results) + tail
}

// with returns the file's text with the branches. Every line keeps its number.
func (s *source) with(branches []branch) string {
	slices.SortStableFunc(branches, func(a, b branch) int { return b.at.Offset - a.at.Offset })
	text := s.text
	for _, b := range branches {
		text = text[:b.at.Offset] + b.code + lineDirective(b.at) + text[b.at.Offset:]
	}
	return text
}

func lineDirective(at token.Position) string {
	return fmt.Sprintf("/*line :%d:%d*/", at.Line, at.Column)
}
