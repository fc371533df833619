package scenariov1

import (
	"slices"

	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/token"

	"github.com/wlmsim/wlmsim/sim/scenario/internal/swallowed"
)

// shape is the kind of a YAML value, as error messages name it.
type shape string

const (
	scalar  shape = "a single value"
	list    shape = "a list"
	mapping shape = "a mapping"
)

// node is a YAML value that is easy to rearrange. The methods text, items, get and remove accept a nil
// receiver, which stands for a missing key.
type node struct {
	shape    shape
	at       *token.Position
	key      string // key is this node's key if its parent is a mapping.
	keyAt    *token.Position
	value    ast.Node // value is set only if this node is a scalar.
	children []*node
}

func fromAST(from ast.Node) *node {
	at := from.GetToken().Position
	n := &node{at: at, keyAt: at}
	switch from := from.(type) {
	case *ast.SequenceNode:
		n.shape = list
		for _, item := range from.Values {
			n.add(fromAST(item))
		}
	case *ast.MappingNode:
		n.shape = mapping
		for _, pair := range from.Values {
			n.add(fromAST(pair.Value).keyedBy(fromAST(pair.Key)))
		}
		// The parser positions a block mapping at its first colon. Use the first key's position
		// instead.
		if !from.IsFlowStyle && len(n.children) > 0 {
			n.at = n.children[0].keyAt
		}
	default:
		n.shape, n.value = scalar, from
	}
	return n
}

func (n *node) toAST() ast.Node {
	start := tokenAt(n.at, "")
	switch n.shape {
	case list:
		made := ast.Sequence(start, true)
		for _, c := range n.children {
			made.Values = append(made.Values, c.toAST())
		}
		return made
	case mapping:
		made := ast.Mapping(start, true)
		for _, c := range n.children {
			key := tokenAt(c.keyAt, c.key)
			made.Values = append(made.Values, ast.MappingValue(key, ast.String(key), c.toAST()))
		}
		return made
	}
	return n.value
}

// IsTranslated reports whether a mapping was built by this package's translation. The token of such a mapping is
// empty. In a mapping from the YAML parser, it is a brace or a colon.
func IsTranslated(mapping ast.Node) bool { return mapping.GetToken().Value == "" }

func tokenAt(at *token.Position, text string) *token.Token { return token.String(text, text, at) }

// derive returns a new node at the position of n.
func (n *node) derive(s shape, key string, children ...*node) *node {
	return &node{shape: s, key: key, at: n.at, keyAt: n.at, children: children}
}

// deriveText returns a new scalar at the position of n.
func (n *node) deriveText(key, text string) *node {
	made := n.derive(scalar, key)
	made.setText(text)
	return made
}

// keyedBy returns a copy of n whose key is the text of the scalar name. Errors about the key point at the position
// of name.
func (n *node) keyedBy(name *node) *node {
	c := *n
	c.key, c.keyAt = name.text(), name.at
	return &c
}

// text returns the text of a scalar, or "".
func (n *node) text() string {
	if n == nil {
		return ""
	}
	switch v := n.value.(type) {
	case nil, *ast.NullNode:
		return ""
	case *ast.StringNode:
		return v.Value
	case *ast.LiteralNode:
		return v.Value.Value
	}
	return n.value.GetToken().Value
}

// setText replaces the text of a scalar. The new token keeps the text that the user typed as its origin, because
// [swallowed.Unquoted] reads it later to find typing mistakes.
func (n *node) setText(text string) {
	n.value = ast.String(token.String(text, swallowed.Unquoted(n.value), n.at))
}

func (n *node) items() []*node {
	if n == nil {
		return nil
	}
	return n.children
}

// get returns the value of a key, or nil.
func (n *node) get(key string) *node {
	for _, c := range n.items() {
		if c.key == key {
			return c
		}
	}
	return nil
}

// remove removes a key and returns its value, or nil.
func (n *node) remove(key string) *node {
	found := n.get(key)
	if found != nil {
		n.children = slices.DeleteFunc(n.children, func(c *node) bool { return c == found })
	}
	return found
}

func (n *node) add(children ...*node) { n.children = append(n.children, children...) }

// setDefault sets key to text in the mapping n if the key is missing or its value is the empty
// string.
func (n *node) setDefault(key, text string) {
	found := n.get(key)
	if found == nil {
		n.add(n.deriveText(key, text))
	} else if s, ok := found.value.(*ast.StringNode); ok && s.Value == "" {
		found.setText(text)
	}
}
