package scenario

import (
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/goccy/go-yaml/token"
)

// Bounds that keep the time and memory of reading a file small.
const (
	maxTextBytes = 4 << 20
	// maxSyntax bounds the characters that can end a token, since a token takes hundreds of bytes.
	maxSyntax = 600_000
	// maxPathBytes bounds the paths of all values together, which the YAML parser builds.
	maxPathBytes = 64 << 20
	// maxEmptyValues bounds the values that are missing. The parser moves all tokens for each.
	maxEmptyValues = 1000
	// maxAngles bounds a run of <, which the lexer scans again from each.
	maxAngles = 1024
	// maxNamed bounds the indices, the groups and the rules. Each copies the list of all.
	maxNamed       = 10_000
	maxShardCopies = 200_000
	// maxChecked is the number of errors after which names and expressions are no longer checked.
	maxChecked = 2 * MaxFaults
)

// readText reads a file, but no more of it than the limit.
func readText(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("read scenario: %w", err)
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, maxTextBytes+1))
	if err != nil {
		return nil, fmt.Errorf("read scenario: %w", err)
	}
	if len(text) <= maxTextBytes {
		return text, nil
	}
	size := fmt.Sprint("over ", maxTextBytes)
	if info, err := f.Stat(); err == nil && info.Size() > maxTextBytes {
		size = fmt.Sprint(info.Size())
	}
	return nil, Faults{{File: path, Line: 1, Col: 1, Message: fmt.Sprintf("the file has %s bytes: at most %d", size, maxTextBytes)}}
}

// tooCostlyToScan returns why the YAML lexer must not see a text, or "".
func tooCostlyToScan(text string) string {
	syntax := strings.Count(text, "- ") + strings.Count(text, `"`)/2 + strings.Count(text, "'")/2
	for _, c := range "\n\r\t,:[]{}&*!?|>%@`" {
		syntax += strings.Count(text, string(c))
	}
	switch {
	case syntax > maxSyntax:
		return fmt.Sprintf("the file has %d line breaks and YAML punctuation marks: at most %d", syntax, maxSyntax)
	case strings.Contains(text, strings.Repeat("<", maxAngles+1)):
		return fmt.Sprintf("the file has over %d < in a row", maxAngles)
	}
	return ""
}

// admitCost reports tokens that the YAML parser would take too long for.
func (d *decoder) admitCost(tokens token.Tokens) bool {
	var c parseCost
	for _, t := range tokens {
		c.add(t)
		switch {
		case c.pathBytes > maxPathBytes:
			d.fault(t.Position, "keys are too long for so many values: their paths have over %d bytes", maxPathBytes)
			return false
		case c.emptyValues > maxEmptyValues:
			d.fault(t.Position, "over %d keys and list items have no value", maxEmptyValues)
			return false
		}
	}
	return true
}

// parseCost follows the structure of tokens closely enough to estimate the parser's work.
type parseCost struct {
	pathBytes, emptyValues int

	previous *token.Token
	keys     []openKey
	brackets []openBracket
}

type openKey struct{ column, pathBytes int }

type openBracket struct {
	keys             int // that were open before it
	mapping, hasPair bool
}

func (c *parseCost) add(t *token.Token) {
	if t.Type == token.CommentType {
		return
	}
	previous := c.previous
	if previous == nil {
		previous = t
	}
	c.previous = t
	c.pathBytes += c.path()
	switch t.Type {
	case token.SequenceStartType, token.MappingStartType:
		c.brackets = append(c.brackets, openBracket{keys: len(c.keys), mapping: t.Type == token.MappingStartType})
	case token.CollectEntryType, token.SequenceEndType, token.MappingEndType:
		c.endFlowEntry(t, previous)
	case token.MappingValueType:
		c.addKey(previous)
	}
	if len(c.brackets) == 0 && c.lacksBlockValue(previous, t) {
		c.emptyValues++
	}
}

func (c *parseCost) path() int {
	if len(c.keys) == 0 {
		return 0
	}
	return c.keys[len(c.keys)-1].pathBytes
}

func (c *parseCost) addKey(key *token.Token) {
	if n := len(c.brackets); n > 0 {
		c.brackets[n-1].hasPair = true
	}
	for len(c.brackets) == 0 && len(c.keys) > 0 && c.keys[len(c.keys)-1].column >= key.Position.Column {
		c.keys = c.keys[:len(c.keys)-1]
	}
	c.keys = append(c.keys, openKey{key.Position.Column, c.path() + len(key.Value) + 1})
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
	c.keys, b.hasPair = c.keys[:b.keys], false
	if t.Type != token.CollectEntryType {
		c.brackets = c.brackets[:len(c.brackets)-1]
	}
}

// lacksBlockValue reports whether a dash or a colon is followed by something that is not indented below it.
func (c *parseCost) lacksBlockValue(indicator, next *token.Token) bool {
	column := next.Position.Column
	if indicator.Type == token.MappingValueType && next.Type == token.SequenceEntryType {
		column++ // a list may have the indentation of its key
	}
	return indicator.Type == token.SequenceEntryType && column <= indicator.Position.Column ||
		indicator.Type == token.MappingValueType && len(c.keys) > 0 && column <= c.keys[len(c.keys)-1].column
}

// withinBounds reports an error, and false, if the clusters of a file are too large to be built.
func (c *checker) withinBounds() bool {
	f := c.file
	indices, groups, rules, copies := 0, 0, 0, 0
	for _, r := range append([]Remote{{Cluster: f.Cluster, Groups: f.Groups, Rules: f.Rules}}, f.Remotes...) {
		indices += len(r.Cluster.Indices)
		groups += len(r.Groups)
		rules += len(r.Rules)
		for _, x := range r.Cluster.Indices {
			copies += x.Shards * (1 + x.Replicas)
		}
	}
	within := func(path, what string, n, limit int) bool {
		if n > limit {
			c.at(path, "the file has %d %s: at most %d", n, what, limit)
		}
		return n <= limit
	}
	return within("cluster.indices", "indices", indices, maxNamed) && within("groups", "groups", groups, maxNamed) &&
		within("rules", "rules", rules, maxNamed) && within("cluster.indices", "shards, with replicas", copies, maxShardCopies)
}

// hasEnoughErrors ends the checks whose errors are costly to word.
func (d *decoder) hasEnoughErrors() bool { return len(d.faults) >= maxChecked }
