package searchlog

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

// maxSpareColumns bounds the memory for logs with arbitrary keys.
const maxSpareColumns = 16

// spareDurations keeps respelled durations out of the records until the whole file is read. They therefore do
// not decide which records are searches, and an invalid column can be left unused without a second pass.
type spareDurations struct {
	columns map[string]*spareColumn // by name, as written
	current []spareValue            // those of the record that is being read
}

type spareColumn struct {
	*field
	values column
}

type spareValue struct {
	column *spareColumn
	text   string
}

func (s *spareDurations) addColumn(name string, f *field) {
	if f != nil && f.meaning == durationField && s.columns[name] == nil && len(s.columns) < maxSpareColumns {
		s.columns[name] = &spareColumn{field: f}
	}
}

func (s *spareDurations) startRecord() { s.current = s.current[:0] }

func (s *spareDurations) see(c *spareColumn, text string) {
	text = strings.TrimSpace(text)
	if strings.HasPrefix(c.respelling, "upstream") {
		text = lastUpstream(text)
	}
	if text = withoutPlaceholder(text); text != "" {
		s.current = append(s.current, spareValue{c, text})
	}
}

// countSearch keeps the values of the current record, which became the search at a position.
func (s *spareDurations) countSearch(position int) {
	for _, v := range s.current {
		v.column.values.add(cell{search: position, text: v.text})
	}
}

// settleSpareDurations gives each search without a duration that of the best valid column.
func (r *reader) settleSpareDurations() {
	byRank := func(a, b *spareColumn) int { return cmp.Or(cmp.Compare(a.rank, b.rank), cmp.Compare(a.name, b.name)) }
	for _, c := range slices.SortedFunc(maps.Values(r.spare.columns), byRank) {
		// A CSV file has only one column for each meaning.
		if len(c.values.cells) == 0 || (r.Format == CSV && r.used[durationField] != nil) {
			continue
		}

		// The trial has one search for each value, so that an invalid value drops no real one.
		trial := &reader{options: r.options, delimiter: r.delimiter}
		trial.Format, trial.Searches = r.Format, make([]Search, len(c.values.cells))
		trial.used[durationField] = c.field
		for i, v := range c.values.all {
			trial.addDuration(cell{search: i, text: v.text})
		}
		if err := trial.settleDurations(); err != nil || len(trial.Invalid) > 0 {
			r.InvalidDurations = cmp.Or(r.InvalidDurations, c.name)
			continue
		}

		for i, v := range c.values.all {
			if s := &r.Searches[v.search]; s.Duration == Unknown {
				s.Duration = trial.Searches[i].Duration
			}
		}
		c.gaveValue = true
		r.used[durationField] = cmp.Or(r.used[durationField], c.field)
		r.UnitAssumed = r.UnitAssumed || trial.UnitAssumed
		r.UnclearUnit = cmp.Or(r.UnclearUnit, trial.UnclearUnit)
		r.TimeOnly = false
	}
}
