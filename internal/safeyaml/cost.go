package safeyaml

import (
	"cmp"

	"github.com/goccy/go-yaml/token"
)

// Bounds on the parser's work.
const (
	// maxNesting bounds brackets within brackets, and dashes on one line, to protect the stack.
	maxNesting = 32
	// maxPathBytes bounds the total length of the paths of all values. The parser builds a path, such as
	// $.groups.web, for each value.
	maxPathBytes = 64 << 20
	// maxEmptyValues bounds the keys and list items without a value. For each, the parser inserts a token, which
	// moves all later tokens.
	maxEmptyValues = 1000
	// maxProperties bounds the total number of anchors, tags, explicit keys ("? key") and directives. They can nest
	// without brackets or dashes, so maxNesting does not cover them.
	maxProperties = 1000
	// maxDocuments bounds the document markers "---" and "...". At each marker, the parser copies all later
	// documents.
	maxDocuments = 100
	// maxDuplicates bounds the duplicate keys. Up to this many are accepted here, so that the caller can report
	// each.
	maxDuplicates = 1000
)

// checkCost returns an error if the parser would take too long for tokens.
func checkCost(tokens token.Tokens) error {
	var c parseCost
	for _, t := range tokens {
		c.add(t)
		switch {
		case len(c.brackets) > maxNesting || c.dashes > maxNesting:
			return errorAt(t, "nested deeper than %d levels", maxNesting)
		case c.pathBytes > maxPathBytes:
			return errorAt(t, "the keys are too long for this many values: their paths total more than %d bytes",
				maxPathBytes)
		case c.emptyValues > maxEmptyValues:
			return errorAt(t, "more than %d keys and list items have no value", maxEmptyValues)
		case c.properties > maxProperties:
			return errorAt(t, "over %d YAML anchors, tags, explicit keys and directives", maxProperties)
		case c.documents > maxDocuments:
			return errorAt(t, "over %d document markers: want one YAML document", maxDocuments)
		case len(c.duplicates) > maxDuplicates:
			first := c.duplicates[0]
			return errorAt(first, "duplicate key %q, and at least %d more", first.Value, maxDuplicates)
		}
	}
	return nil
}

// parseCost follows the structure of tokens closely enough to estimate the parser's work.
type parseCost struct {
	pathBytes, emptyValues int
	properties, documents  int
	dashes                 int // This counts the dashes on the current line.
	duplicates             []*token.Token

	previous *token.Token
	keys     []openKey
	brackets []openBracket
}

type openKey struct {
	column, pathBytes int
	siblings          keySet // the keys seen so far in the same mapping, if that has no braces
}

type keySet map[string]bool

type openBracket struct {
	keys             int // the length of parseCost.keys when the bracket opened
	mapping, hasPair bool
	names            keySet
}

func (c *parseCost) add(t *token.Token) {
	if t.Type == token.CommentType {
		return
	}
	previous := cmp.Or(c.previous, t)
	c.previous = t
	c.pathBytes += c.path()
	if len(c.brackets) == 0 && c.lacksBlockValue(previous, t) {
		c.emptyValues++
	}
	if t.Position.Line != previous.Position.Line {
		c.dashes = 0
	}
	switch t.Type {
	case token.SequenceEntryType:
		c.dashes++
		c.closeBlockKeys(t.Position.Column + 1)
	case token.AnchorType, token.TagType, token.MappingKeyType, token.DirectiveType:
		c.properties++
	case token.DocumentHeaderType, token.DocumentEndType:
		c.documents++
	case token.SequenceStartType, token.MappingStartType:
		c.brackets = append(c.brackets, openBracket{keys: len(c.keys), mapping: t.Type == token.MappingStartType})
	case token.CollectEntryType, token.SequenceEndType, token.MappingEndType:
		c.endFlowEntry(t, previous)
	case token.MappingValueType:
		c.addKey(previous)
	}
}

func (c *parseCost) path() int {
	if len(c.keys) == 0 {
		return 0
	}
	return c.keys[len(c.keys)-1].pathBytes
}

func (c *parseCost) addKey(key *token.Token) {
	siblings := c.closeBlockKeys(key.Position.Column)
	if n := len(c.brackets); n == 0 {
		c.addName(&siblings, key)
	} else if b := &c.brackets[n-1]; b.mapping {
		b.hasPair = true
		c.addName(&b.names, key)
	}
	c.keys = append(c.keys, openKey{key.Position.Column, c.path() + len(key.Value) + 1, siblings})
}

// closeBlockKeys removes the open keys that start at or beyond a column, because a token in that column ends their
// values. It returns the siblings of the outermost removed key. Inside brackets it does nothing.
func (c *parseCost) closeBlockKeys(column int) (siblings keySet) {
	for len(c.brackets) == 0 && len(c.keys) > 0 && c.keys[len(c.keys)-1].column >= column {
		siblings = c.keys[len(c.keys)-1].siblings
		c.keys = c.keys[:len(c.keys)-1]
	}
	return siblings
}

func (c *parseCost) addName(names *keySet, key *token.Token) {
	if *names == nil {
		*names = keySet{}
	}
	if (*names)[key.Value] {
		c.duplicates = append(c.duplicates, key)
	}
	(*names)[key.Value] = true
}

func (c *parseCost) endFlowEntry(t, previous *token.Token) {
	if len(c.brackets) == 0 {
		return
	}
	b := &c.brackets[len(c.brackets)-1]
	hasKey := previous.Type != token.MappingStartType && previous.Type != token.CollectEntryType
	if previous.Type == token.MappingValueType || b.mapping && hasKey && !b.hasPair {
		c.emptyValues++
	}
	c.keys = c.keys[:b.keys]
	b.hasPair = false
	if t.Type != token.CollectEntryType {
		c.brackets = c.brackets[:len(c.brackets)-1]
	}
}

// lacksBlockValue reports whether indicator is a dash or a colon without a value. That is so if the next token is
// not indented further than the dash, or than the colon's key.
func (c *parseCost) lacksBlockValue(indicator, next *token.Token) bool {
	column := next.Position.Column
	if indicator.Type == token.MappingValueType && next.Type == token.SequenceEntryType {
		column++ // A list may have the indentation of its key.
	}
	return indicator.Type == token.SequenceEntryType && column <= indicator.Position.Column ||
		indicator.Type == token.MappingValueType && len(c.keys) > 0 && column <= c.keys[len(c.keys)-1].column
}
