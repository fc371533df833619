package breaker

import (
	"bytes"
	"fmt"
)

// JSONSize estimates how many bytes a JSON text needs once it is decoded, and once it is indented.
type JSONSize struct {
	Decoded  int // Decoded is the size as maps and slices, with the full dotted path of each member.
	Indented int // Indented is the size as text with a line for each value.

	depth int
}

// These constants estimate the bytes that decoding allocates for each object, each value and each level of
// nesting, in addition to the text itself.
const (
	objectBytes = 352
	valueBytes  = 80
	levelBytes  = 1024 // Each level of nesting takes this much stack.
)

// freeLevels is the depth of nesting that costs nothing, because a request's stack has room for it anyway.
const freeLevels = 8

// maxDepth is the nesting at which JSON decoders give up.
const maxDepth = 10000

// MeasureJSON estimates how much memory a JSON text needs once it is decoded or indented. The text may be invalid,
// or have several values.
func MeasureJSON(text []byte) JSONSize {
	size := JSONSize{Decoded: 3 * len(text), Indented: len(text)}
	var name []byte               // This is the latest string. If a colon follows, it is a member's name.
	parents := make([]int, 1, 16) // This has the length of the dotted path of each open object and array.
	path, deepest := 0, 0

	for i := 0; i < len(text); i++ {
		switch text[i] {
		case '"':
			name = stringAt(text[i+1:])
			i += len(name) + 1
		case ':':
			path = parents[len(parents)-1] + len(name)
			size.Decoded += valueBytes + path + objectBytes*bytes.Count(name, []byte("."))
			size.Indented += len("  ")
			name = nil
		case '{', '[':
			if text[i] == '{' {
				size.Decoded += objectBytes
			}
			size.Decoded += valueBytes
			size.Indented += 4 * len(parents)
			if len(parents) <= maxDepth {
				parents = append(parents, path)
				deepest = max(deepest, len(parents)-1)
			}
		case '}', ']':
			parents = parents[:max(1, len(parents)-1)]
			path = parents[len(parents)-1]
		case ',':
			size.Decoded += valueBytes
			size.Indented += 2 * len(parents)
		}
	}

	size.Decoded += levelBytes * max(0, deepest-freeLevels)
	size.depth = deepest
	return size
}

// maxNesting is the deepest nesting that [CheckNesting] accepts. It is far below maxDepth, because a response can
// wrap a stored document in further levels, and must still be decodable.
const maxNesting = 1000

// CheckNesting returns an error if a JSON text is nested too deeply.
func CheckNesting(text []byte) error {
	if len(text) <= 2*maxNesting {
		return nil
	}
	if depth := MeasureJSON(text).depth; depth > maxNesting {
		return fmt.Errorf("nesting depth (%d) exceeds the maximum allowed (%d)", depth, maxNesting)
	}
	return nil
}

// stringAt returns a text up to its first unescaped quote or the end of its line.
func stringAt(text []byte) []byte {
	escaped := false
	for i, c := range text {
		if c == '\n' || c == '"' && !escaped {
			return text[:i]
		}
		escaped = c == '\\' && !escaped
	}
	return text
}
