package interleave

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"runtime"
	"strings"
	"sync"
)

// maxCaseWidth is how many characters of a case's source the step table shows.
const maxCaseWidth = 48

// takenCase names the case that a step took if it began in a select, with a separator before it.
func (s step) takenCase() string {
	if name := operationName(s.site.callee); s.took.Kind == 0 || name != "select" && name != "reflect.Select" {
		return ""
	}
	if s.took.Kind == defaultCase {
		return ": default"
	}
	if text := caseInSource(s.site.caller, s.took); text != "" {
		return ": case " + text
	}
	if s.took.Kind == sendCase {
		return fmt.Sprintf(": its send number %d", s.took.Nth)
	}
	return fmt.Sprintf(": its receive number %d", s.took.Nth)
}

// caseInSource returns the source of a case of the select at a frame. It returns "" if the source
// cannot be read, or does not have exactly one select there.
func caseInSource(f runtime.Frame, took selectCase) string {
	var found []selectStatement
	for _, s := range selectsOf(f) {
		if s.lines[f.Line] {
			found = append(found, s)
		}
	}
	if len(found) != 1 || took.Nth > len(found[0].cases[took.Kind]) {
		return ""
	}
	text := []rune(found[0].cases[took.Kind][took.Nth-1])
	if len(text) > maxCaseWidth {
		return string(text[:maxCaseWidth-1]) + "…"
	}
	return string(text)
}

// selectStatement is a select in the source.
type selectStatement struct {
	lines map[int]bool      // A stack has the line of the statement or, if it has only one, of its case.
	cases map[byte][]string // by their kind, in the order of the source
}

// parsedSelects has the []selectStatement of each file.
var parsedSelects sync.Map

// selectsOf returns the selects in the file of a frame.
func selectsOf(f runtime.Frame) (selects []selectStatement) {
	if known, found := parsedSelects.Load(f.File); found {
		return known.([]selectStatement)
	}
	source, positions := sourceOf(f), token.NewFileSet()
	file, err := parser.ParseFile(positions, "", string(source), parser.SkipObjectResolution)
	if err != nil { // The report then gives the number of the case.
		return nil
	}
	for node := range ast.Preorder(file) {
		if statement, is := node.(*ast.SelectStmt); is {
			selects = append(selects, readSelect(statement, positions, source))
		}
	}
	parsedSelects.Store(f.File, selects)
	return selects
}

func readSelect(statement *ast.SelectStmt, positions *token.FileSet, source []byte) selectStatement {
	s := selectStatement{lines: map[int]bool{positions.Position(statement.Pos()).Line: true}, cases: map[byte][]string{}}
	for _, clause := range statement.Body.List {
		operation := clause.(*ast.CommClause).Comm
		if operation == nil {
			continue
		}
		kind := byte(receiveCase)
		if _, sends := operation.(*ast.SendStmt); sends {
			kind = sendCase
		}
		from, to := positions.Position(operation.Pos()), positions.Position(operation.End())
		s.lines[from.Line] = true
		s.cases[kind] = append(s.cases[kind], strings.Join(strings.Fields(string(source[from.Offset:to.Offset])), " "))
	}
	return s
}
