package interleave

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"runtime"
	"strings"
)

// maxCaseWidth is how many characters of a select case's source code a failure report shows.
const maxCaseWidth = 48

// takenCase returns a suffix such as ": case <-done", which says which case a step's select took. It
// returns "" if the step did not begin at a select, or blocked there.
func (s step) takenCase(selects selectCache) string {
	if name := operationName(s.site.callee); s.took.Kind == 0 || name != "select" && name != "reflect.Select" {
		return ""
	}
	if s.took.Kind == defaultCase {
		return ": default"
	}
	if text := selects.caseInSource(s.site.caller, s.took); text != "" {
		return ": case " + text
	}
	if s.took.Kind == sendCase {
		return fmt.Sprintf(": its send number %d", s.took.Nth)
	}
	return fmt.Sprintf(": its receive number %d", s.took.Nth)
}

// caseInSource returns the source code of the case that was taken by the select statement at the frame
// f. It returns "" if the file cannot be read, or does not have exactly one select at that line.
func (c selectCache) caseInSource(f runtime.Frame, took selectCase) string {
	if _, parsed := c[f.File]; !parsed {
		c[f.File] = parseSelects(sourceOf(f))
	}
	var found []selectStatement
	for _, s := range c[f.File] {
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

// selectStatement is a select statement parsed from a source file.
type selectStatement struct {
	// lines holds the line numbers of the select keyword and of each case. A stack frame normally
	// points to the keyword, but points to the case if the select has only one.
	lines map[int]bool
	// cases holds the source code of the send cases and of the receive cases, each in source order.
	cases map[byte][]string
}

// selectCache maps the path of a source file to its select statements, so that a failure report
// parses each file only once.
type selectCache map[string][]selectStatement

// parseSelects returns the select statements in a Go source file.
func parseSelects(source []byte) (selects []selectStatement) {
	positions := token.NewFileSet()
	file, err := parser.ParseFile(positions, "", string(source), parser.SkipObjectResolution)
	if err != nil { // Without the source, the failure report identifies a select case by its number.
		return nil
	}
	for node := range ast.Preorder(file) {
		if statement, is := node.(*ast.SelectStmt); is {
			selects = append(selects, readSelect(statement, positions, source))
		}
	}
	return selects
}

func readSelect(statement *ast.SelectStmt, positions *token.FileSet, source []byte) selectStatement {
	s := selectStatement{
		lines: map[int]bool{positions.Position(statement.Pos()).Line: true},
		cases: map[byte][]string{},
	}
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
