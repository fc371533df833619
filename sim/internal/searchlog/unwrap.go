package searchlog

import (
	"slices"
	"strings"
)

// syntax is that of a record in a line.
type syntax int

const (
	noSyntax syntax = iota
	jsonSyntax
	log4jSyntax
	nginxSyntax
)

// findRecord skips the prefix that syslog, kubectl, docker compose or another log collector put
// before a record. Prefixes vary too much to be listed, so it looks for how each record starts.
// An nginx line keeps its prefix, since it is parsed outwards from its time.
func findRecord(line string) (string, syntax) {
	for i := range len(line) {
		switch rest := line[i:]; {
		case rest[0] != '{' && rest[0] != '[':
		case strings.HasSuffix(line[:i], "took"): // a slow log with another layout: its query is not the record
			return line, noSyntax
		case rest[0] == '{' && (i == 0 || strings.HasPrefix(strings.TrimLeft(rest[1:], " "), `"`)):
			return rest, jsonSyntax
		case hasShape(rest, "[0000-00-00") &&
			strings.Contains(rest[:min(len(rest), len("[2006-01-02T15:04:05.000000-07:00]["))], "]["):
			return rest, log4jSyntax
		case hasShape(rest, "[00/???/0000:"), hasShape(rest, `[0000-00-00T00:00:00?00:00] "`):
			return line, nginxSyntax
		}
	}
	return line, noSyntax
}

// hasShape reports whether a text starts like a shape, in which 0 is any digit and ? any byte.
func hasShape(text, shape string) bool {
	for i := range len(shape) {
		if i == len(text) || shape[i] != text[i] && shape[i] != '?' && (shape[i] != '0' || !isDigit(rune(text[i]))) {
			return false
		}
	}
	return true
}

// isWrapper reports whether a JSON object or CSV row only carries a line of another log.
func (rec *record) isWrapper() bool {
	message := rec[messageField].text
	_, syntax := findRecord(message)
	carriesLog := syntax != noSyntax || rec.hasExact(streamField, partField) || strings.Contains(message, "took_millis")
	has := func(anyOf ...meaning) bool {
		if carriesLog { // A collector's own indexName or userId must not turn its record into a search.
			return rec.hasExact(anyOf...)
		}
		return rec.has(anyOf...)
	}
	switch {
	case message == "", rec[messageField].isRespelled() && rec.hasExact(searchMarks...):
		return false
	case syntax == log4jSyntax, syntax == nginxSyntax: // unless a pipeline has parsed it and added the user
		return !has(durationField) || !has(userField)
	case strings.Contains(message, "took_millis"), strings.Contains(message, `"audit_category"`):
		return !has(durationField, categoryField)
	case has(searchMarks...), has(userField, loggerField):
		return false
	case syntax == jsonSyntax && (strings.Contains(message, "time") || strings.Contains(message, `"log"`)):
		// Without one of these words, the JSON may be just a query.
		return true
	}
	return rec.hasExact(streamField, partField) || !has(timeField, dateField)
}

const (
	// maxWrappers allows for a line in Docker's JSON, in Fluent Bit's, in a CloudWatch event.
	maxWrappers = 3
	// dockerPartBytes is where Docker splits a line.
	dockerPartBytes = 16 << 10
)

// wrapping is the state of unwrapping.
type wrapping struct {
	depth    int
	seen     bool
	newlines bool      // the wrapper keeps the newline of a line, as Docker does
	parts    [2][]byte // the start of a split line of stdout and of stderr
}

// addEntry adds a JSON object or a CSV row. format is "" unless its fields show one.
func (r *reader) addEntry(rec *record, format string) {
	w := &r.wrapping
	if w.depth == maxWrappers || !rec.isWrapper() {
		r.addRecord(rec, format)
		return
	}
	message, stream := rec[messageField].text, rec[streamField].text
	ended := strings.HasSuffix(message, "\n")
	w.seen = true
	w.newlines = w.newlines || ended
	// JSON replaces the bytes of a character that was cut in two, which makes a part longer.
	full := len(message) >= dockerPartBytes && len(message) <= dockerPartBytes+12
	partial := rec[partField].text == "P" || stream != "" && !rec.has(partField) && !ended && (w.newlines || full)
	if stream != "" || rec.has(partField) {
		message = r.joinParts(message, stream, partial)
	}
	w.depth++
	for line := range strings.Lines(message) {
		r.addLine(line, rec)
	}
	w.depth--
}

// withoutCRIPrefix unwraps a line that containerd or CRI-O wrote: time, stream, P or F, text.
func (r *reader) withoutCRIPrefix(line string) string {
	_, rest, _ := strings.Cut(line, " ")
	if !hasShape(rest, "std??? P") && !hasShape(rest, "std??? F") {
		return line
	}
	stream, rest, _ := strings.Cut(rest, " ")
	part, text, _ := strings.Cut(rest, " ")
	r.wrapping.seen = true
	return r.joinParts(strings.TrimRight(text, "\r\n"), stream, part == "P")
}

// joinParts returns the whole line, or "" until its last part.
func (r *reader) joinParts(text, stream string, partial bool) string {
	parts := &r.wrapping.parts[max(0, slices.Index([]string{"stdout", "stderr"}, stream))]
	if len(*parts) > 0 && hasShape(text, "[0000-00-00T00:00:00,000][") { // the last part was lost
		r.flushParts()
	}
	if len(*parts) == 0 && !partial {
		return text
	}
	*parts = append(*parts, text...)
	if partial && len(*parts) < maxLineBytes {
		return ""
	}
	text = string(*parts)
	*parts = nil
	return text
}

func (r *reader) flushParts() {
	parts := r.wrapping.parts
	r.wrapping.parts = [2][]byte{}
	r.wrapping.depth++
	for _, part := range parts {
		r.addLine(string(part), &record{})
	}
	r.wrapping.depth--
}
