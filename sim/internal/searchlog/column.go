package searchlog

import (
	"iter"
	"strings"
)

// cell is a value of a search, and where it was read.
type cell struct {
	search, line int
	text         string
}

// column holds values that cannot be interpreted until all are known. It keeps their texts in
// one string, which halves its memory and hides it from the garbage collector.
type column struct {
	texts strings.Builder
	cells []packedCell
}

type packedCell struct{ search, line, length uint32 }

func (c *column) add(v cell) {
	c.texts.WriteString(v.text)
	c.cells = append(c.cells, packedCell{uint32(v.search), uint32(v.line), uint32(len(v.text))})
}

func (c *column) first() cell {
	p := c.cells[0]
	return cell{int(p.search), int(p.line), c.texts.String()[:p.length]}
}

func (c *column) all() iter.Seq2[int, cell] {
	return func(yield func(int, cell) bool) {
		texts := c.texts.String()
		for i, p := range c.cells {
			if !yield(i, cell{int(p.search), int(p.line), texts[:p.length]}) {
				return
			}
			texts = texts[p.length:]
		}
	}
}
