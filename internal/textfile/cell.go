package textfile

import "strings"

// EscapeCell prefixes an apostrophe to text that a spreadsheet would evaluate as a formula.
func EscapeCell(text string) string {
	if isFormula(text) {
		return "'" + text
	}
	return text
}

// UnescapeCell reverses [EscapeCell].
func UnescapeCell(cell string) string {
	if text, escaped := strings.CutPrefix(cell, "'"); escaped && isFormula(text) {
		return text
	}
	return cell
}

// isFormula reports whether a spreadsheet would evaluate text. It looks past leading apostrophes, so that
// escaping is reversible.
func isFormula(text string) bool {
	text = strings.TrimLeft(text, "' ")
	return text != "" && strings.IndexByte("=+-@\t\r", text[0]) >= 0
}
