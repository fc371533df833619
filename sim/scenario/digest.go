package scenario

import (
	"crypto/sha256"
	"fmt"
	"io"

	"github.com/goccy/go-yaml/ast"

	"github.com/wlmsim/wlmsim/internal/textfile"
)

// Digest returns a hash of the keys and values in the text of a valid scenario file. Comments, the layout and the
// encoding do not change it.
func Digest(text []byte) []byte {
	text = textfile.Decode(text)
	hash := sha256.New()
	if root := newDecoder(sourceOf("", text)).parse(text); root != nil {
		ast.Walk(outline{to: hash}, root)
	}
	return hash.Sum(nil)
}

// outline writes each node of a syntax tree with its depth, so that a key's indentation shows in the text.
type outline struct {
	to    io.Writer
	depth int
}

// Visit implements [ast.Visitor].
func (o outline) Visit(n ast.Node) ast.Visitor {
	fmt.Fprintln(o.to, o.depth, n.Type())
	if scalar, ok := n.(ast.ScalarNode); ok {
		fmt.Fprintf(o.to, "%#v\n", scalar.GetValue())
	}
	return outline{o.to, o.depth + 1}
}
