package searchlog

import (
	"strings"
)

// cell is the text of one field of a search. search is the position in [Log].Searches, and line is the line of the
// log.
type cell struct {
	search, line int
	text         string
}

// column holds the values of one field that cannot be interpreted until all of them are known, such as numbers
// without a unit. It keeps their texts in one string. That halves the memory, and leaves no pointers for the
// garbage collector to scan.
type column struct {
	texts strings.Builder
	cells []packedCell
	first cell // Errors quote the first value as an example.
}

type packedCell struct{ search, line, length uint32 }

func (c *column) add(v cell) {
	if len(c.cells) == 0 {
		c.first = v
	}
	c.texts.WriteString(v.text)
	c.cells = append(c.cells, packedCell{uint32(v.search), uint32(v.line), uint32(len(v.text))})
}

// all yields the cells with their positions in the column.
func (c *column) all(yield func(int, cell) bool) {
	texts := c.texts.String()
	for i, p := range c.cells {
		if !yield(i, cell{int(p.search), int(p.line), texts[:p.length]}) {
			return
		}
		texts = texts[p.length:]
	}
}
