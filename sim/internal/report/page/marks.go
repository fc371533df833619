package page

import (
	"fmt"

	"github.com/wlmsim/wlmsim/sim/result"
)

// maxSingleMarks is the number of changes up to which each occurrence has a letter of its own. The list of marks is
// folded after that many.
const maxSingleMarks = 8

// mark is a fault or a configuration change that has a letter in a run's charts, and an entry in the list beside
// them. The mark of a repeated change lasts from its first occurrence to its last.
type mark struct {
	result.Change
	When string `json:"when"` // such as "from 1 s to 2.5 s"; set by [axisOf]
	// Bands has the occurrences of a repeated change, which the charts shade. It is nil for a single occurrence.
	Bands []band `json:"bands,omitempty"`
}

// band is a period in seconds.
type band struct {
	From float64 `json:"from"`
	To   float64 `json:"to"`
}

// marksOf returns the marks for a run's changes. If there are many changes, those with the same description share a
// mark, so that a repeated fault cannot crowd out the others. isComplete is false if the run had further changes.
func marksOf(changes []result.Change, isComplete bool) (marks []mark) {
	indexes := map[string]int{}
	for _, c := range changes {
		i, isRepeated := indexes[c.Description]
		if isRepeated && len(changes) > maxSingleMarks {
			marks[i].repeat(c)
			continue
		}
		indexes[c.Description] = len(marks)
		marks = append(marks, mark{Change: c})
	}

	format := ", %d times"
	if !isComplete {
		format = ", at least %d times"
	}
	for i, m := range marks {
		if m.Bands != nil {
			marks[i].Description += fmt.Sprintf(format, len(m.Bands))
		}
	}
	return marks
}

// repeat adds a further occurrence of the mark's change.
func (m *mark) repeat(c result.Change) {
	if m.Bands == nil {
		m.Bands = []band{{m.From, m.To}}
	}
	m.Bands = append(m.Bands, band{c.From, c.To})
	m.To, m.PendingUntil = max(m.To, c.To), 0
}
