package rest

import (
	_ "embed"
	"slices"
	"strings"
)

//go:embed cat_columns.txt
var realColumns string

// realColumnsOf returns the columns that a _cat table has in OpenSearch, from cat_columns.txt. It
// returns nil for a table that the file omits because wlmsim implements all of its columns.
func realColumnsOf(table string) (columns []column) {
	prefix := table + " "
	for line := range strings.Lines(realColumns) {
		if entry, found := strings.CutPrefix(line, prefix); found {
			entry, byDefault := strings.CutPrefix(strings.TrimSpace(entry), "*")
			name, aliases, _ := strings.Cut(entry, " ")
			columns = append(columns, column{name: name, aliases: aliases, hidden: !byDefault})
		}
	}
	return columns
}

// withColumns returns a copy of t that has all the columns in real, which are those of the same table in
// OpenSearch. They come first, followed by any columns that only t has. A column that t lacks is hidden
// by default, and its cells contain placeholder.
func (t *table) withColumns(real []column, placeholder string) *table {
	full := &table{rows: make([][]string, len(t.rows))}
	for _, wanted := range slices.Concat(real, t.columns) {
		sameName := func(c column) bool { return c.name == wanted.name }
		if slices.ContainsFunc(full.columns, sameName) {
			continue
		}
		i := slices.IndexFunc(t.columns, sameName)
		wanted.noData = i < 0
		wanted.hidden = wanted.noData || t.columns[i].hidden
		if !wanted.noData {
			wanted.aliases += "," + t.columns[i].aliases
		}
		full.columns = append(full.columns, wanted)
		for n, row := range t.rows {
			cell := placeholder
			if !wanted.noData {
				cell = row[i]
			}
			full.rows[n] = append(full.rows[n], cell)
		}
	}
	return full
}

// pickColumns returns the columns that [table.pick] would select, without copying any row.
func (t *table) pickColumns(names []string) []column {
	return (&table{columns: t.columns}).pick(names).columns
}

// completeColumns returns t with placeholders for the OpenSearch columns that wlmsim has no data for.
// Without them, sorting by such a column would fail, and selecting it would shift the later columns. A
// request that uses one gets a warning, or an error with [Config.Strict].
func (c *call) completeColumns(t *table) (*table, error) {
	real, placeholder := realColumnsOf(c.api.catTable), "-"
	if c.structured() {
		placeholder = ""
	}
	used := list(c.query.Get("h"))
	if used == nil && slices.ContainsFunc(real, func(r column) bool { return !r.hidden && t.find(r.name) < 0 }) {
		c.note("some default columns and left them out: select columns with [h]")
	}
	for _, key := range list(c.query.Get("s")) {
		name, _, _ := strings.Cut(key, ":")
		used = append(used, name)
	}
	// withColumns copies the table, but shares the cells' strings with t, so reserve only half the usual
	// memory per cell.
	if err := c.memory.Reserve(forResponse, len(t.rows)*len(real)*cellBytes/2); err != nil {
		return nil, err
	}
	full := t.withColumns(real, placeholder)
	var missing []string
	for _, picked := range full.pickColumns(used) {
		if picked.noData {
			missing = append(missing, "column ["+picked.name+"]")
		}
	}
	return full, c.skip(missing...)
}
