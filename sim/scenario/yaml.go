package scenario

import (
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/lexer"
	"github.com/goccy/go-yaml/token"
)

// MaxFileBytes was the size limit of a file.
//
// Deprecated: files can be larger now; [Parse] reports the limit.
const MaxFileBytes = 1 << 20

// maxNesting bounds brackets within brackets, and dashes on one line, to protect the stack.
const maxNesting = 32

// source is the text to which errors refer.
type source struct {
	name   string
	lines  []string
	widths []int // characters of each line; a JSON file can have all its values on one
	shift  int   // characters of the first line before the text that was parsed
}

func sourceOf(name string, text []byte) source {
	s := source{name: name, lines: strings.Split(strings.ReplaceAll(string(text), "\r\n", "\n"), "\n")}
	for _, line := range s.lines {
		s.widths = append(s.widths, utf8.RuneCountInString(line))
	}
	return s
}

// at returns a place in the source; a position outside it is moved inside.
func (s source) at(line, col int) Fault {
	line = max(1, min(line, len(s.lines)))
	text := s.lines[line-1]
	if line == 1 {
		col += s.shift
	}
	return Fault{File: s.name, Line: line, Col: max(1, min(col, s.widths[line-1]+1)), Text: text}
}

// top is the place of errors about the whole text.
var top = &token.Position{Line: 1, Column: 1}

// parse returns the only value of a text, or nil after an error.
func (d *decoder) parse(text []byte) (node ast.Node) {
	defer func() {
		if p := recover(); p != nil { // the YAML parser's own fault, not the file's
			d.fault(top, "the YAML parser failed: %v", p)
			node = nil
		}
	}()
	if why := unreadable(text); why != "" {
		d.fault(top, "%s", why)
		return nil
	}
	tokens := lexer.Tokenize(string(text))
	if !d.admit(tokens) || !d.admitCost(tokens) {
		return nil
	}
	file, err := parseInChunks(tokens, chunkEntries)
	if err != nil {
		d.syntax(err)
		return nil
	}
	return d.only(file)
}

func unreadable(text []byte) string {
	switch {
	case len(text) > maxTextBytes:
		return fmt.Sprintf("the file has %d bytes: at most %d", len(text), maxTextBytes)
	case !utf8.Valid(text):
		return "the file is not UTF-8 text"
	}
	return tooCostlyToScan(string(text))
}

// admit reports YAML features that the format does not have, and nesting that is too
// deep to parse.
func (d *decoder) admit(tokens token.Tokens) bool {
	before, depth, dashes, line := len(d.faults), 0, 0, 0
	for _, t := range tokens {
		if t.Position.Line != line {
			line, dashes = t.Position.Line, 0
		}
		switch t.Type {
		case token.AnchorType, token.AliasType, token.TagType, token.MergeKeyType, token.MappingKeyType, token.DirectiveType:
			d.fault(t.Position, "%s is YAML that scenario files do not support", strings.TrimSpace(t.Origin))
		case token.SequenceStartType, token.MappingStartType:
			depth++
		case token.SequenceEndType, token.MappingEndType:
			depth = max(0, depth-1)
		case token.SequenceEntryType:
			dashes++
		}
		if depth > maxNesting || dashes > maxNesting {
			d.fault(t.Position, "nested deeper than %d", maxNesting)
			return false
		}
	}
	return len(d.faults) == before
}

// syntaxErrors has plainer messages for some of the YAML parser's, by their beginnings.
var syntaxErrors = []struct{ theirs, ours string }{
	{"value is not allowed", "unexpected text: check the indentation, and whether quotes begin and end where the whole text does"},
	{"mapping value is not allowed", "unexpected colon: put a text with a colon in quotes, and each key on a line of its own or in { }"},
	{"sequence end token", "this [ has no ]"},
	{"could not find flow mapping end token", "this { has no }"},
	{"tab character", "indent with spaces, not with tabs"},
	{"found character '\t'", "indent with spaces, not with tabs"},
}

func (d *decoder) syntax(err error) {
	var broken *yaml.SyntaxError
	if errors.As(err, &broken) && broken.Token != nil {
		why := broken.Message
		for _, e := range syntaxErrors {
			if strings.HasPrefix(why, e.theirs) {
				why = e.ours
				break
			}
		}
		d.fault(broken.Token.Position, "%s", why)
		return
	}
	d.fault(top, "%s", yaml.FormatError(err, false, false))
}

func (d *decoder) only(file *ast.File) ast.Node {
	var bodies []ast.Node
	for _, doc := range file.Docs {
		if doc.Body != nil {
			bodies = append(bodies, doc.Body)
		}
	}
	switch len(bodies) {
	case 0:
		d.fault(top, "the file is empty")
		return nil
	case 1:
		return bodies[0]
	}
	d.faultAt(bodies[1], "a second document: a file holds one scenario")
	return nil
}
