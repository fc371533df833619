package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// tableHead is the line above the rows of the table in docs/mutants.md.
const tableHead = "|---|---|---|\n"

// rows are those of the table, one for each mutant.
func rows(mutants []mutant) string {
	var b strings.Builder
	for _, m := range mutants {
		check := "`" + m.noticedBy + "`"
		if m.noticedBy == "" {
			check = "nothing yet, " + m.reason
		}
		fmt.Fprintf(&b, "| `%s` | [%s](../%s/%s.patch) | %s |\n", m.where(), m.mistake, folder, m.name, check)
	}
	return b.String()
}

// writeTable writes the rows of all mutants into the page.
func writeTable(root string) error {
	all, err := readMutants(root, nil)
	if err != nil {
		return err
	}
	page := filepath.Join(root, "docs", "mutants.md")
	text, err := os.ReadFile(page)
	if err != nil {
		return err
	}
	before, _, hasTable := strings.Cut(string(text), tableHead)
	if !hasTable {
		return errors.New("docs/mutants.md has no table")
	}
	return os.WriteFile(page, []byte(before+tableHead+rows(all)), 0o644)
}
