package searchlog

import (
	"slices"
	"strings"
)

// syntax says how the record in a line is written: as JSON, with log4j's prefix, or in nginx's format.
type syntax int

const (
	noSyntax syntax = iota
	jsonSyntax
	log4jSyntax
	nginxSyntax
	indentedText // no record, but a line that continues another, as in a stack trace
)

// findRecord returns the record in a line, and its syntax, or the whole line and noSyntax. It skips any prefix that
// syslog, kubectl, docker compose or another log collector has put before the record. Prefixes vary too much to be
// listed, so it looks for how each kind of record starts. An nginx line keeps its prefix, because
// [reader.addNginxLine] finds the fields relative to the bracketed time.
func findRecord(line string) (string, syntax) {
	for i := range len(line) {
		switch rest := line[i:]; {
		case rest[0] != '{' && rest[0] != '[':
		// This is "took[" in a slow log entry with an unknown prefix. Stop here, or the JSON of its query would be
		// taken for the record.
		case strings.HasSuffix(line[:i], "took"):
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

// isWrapper reports whether a JSON object or CSV row is a wrapper: a record of a log collector, such as Docker or
// Fluent Bit, whose message is a line of another log. That line is then read instead of the wrapper's own fields.
func (rec *record) isWrapper() bool {
	message := rec[messageField].text
	_, syntax := findRecord(message)
	carriesLog := syntax != noSyntax || rec.hasExact(streamField, partField) || strings.Contains(message, "took_millis")
	has := func(anyOf ...meaning) bool {
		// If the message is a log line, ignore respelled fields. A collector's own indexName or userId must not
		// make its record pass for a search.
		if carriesLog {
			return rec.hasExact(anyOf...)
		}
		return rec.has(anyOf...)
	}
	switch {
	case message == "", rec[messageField].isRespelled() && rec.hasExact(searchMarks...):
		return false
	// The message is a line of a log. Read that line, unless a pipeline has already parsed it, and has added both
	// a duration and a user as fields.
	case syntax == log4jSyntax, syntax == nginxSyntax:
		return !has(durationField) || !has(userField)
	case strings.Contains(message, "took_millis"), strings.Contains(message, `"audit_category"`):
		return !has(durationField, categoryField)
	case has(searchMarks...), has(userField, loggerField):
		return false
	case syntax == jsonSyntax && (strings.Contains(message, "time") || strings.Contains(message, `"log"`)):
		// Require "time" or "log" in the message. JSON without either may be just a query that an application
		// logged.
		return true
	}
	return rec.hasExact(streamField, partField) || !has(timeField, dateField)
}

const (
	// maxWrappers bounds how deeply wrappers (see [record.isWrapper]) can nest. Three levels allow for a line
	// inside Docker's JSON, inside Fluent Bit's JSON, inside a CloudWatch event.
	maxWrappers = 3
	// dockerPartBytes is where Docker splits a line.
	dockerPartBytes = 16 << 10
)

// wrapping is the reader's state for extracting lines from wrappers; see [record.isWrapper].
type wrapping struct {
	depth    int
	seen     bool
	newlines bool      // The wrappers keep each line's final newline, as Docker does.
	parts    [2][]byte // for stdout and for stderr, the parts so far of a line that was split
}

// addEntry adds a JSON object or a CSV row. If that is a wrapper (see [record.isWrapper]), it adds the lines in
// its message instead. format is the log format that the record's fields show, or "".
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
	// Docker splits a long line after dockerPartBytes. Allow a few more bytes: if the split falls inside a
	// character, its bytes become replacement characters, which are longer.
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

// withoutCRIPrefix removes the prefix that containerd or CRI-O puts before a line: the time, the stream, and P
// (partial) or F (final). For a partial line it returns "", and keeps the text until the final part arrives.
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

// joinParts reassembles a line that a container runtime has split. It returns "" while partial is true, and the
// whole line when its last part arrives. Parts that add up to [maxLineBytes] are returned without waiting for more.
func (r *reader) joinParts(text, stream string, partial bool) string {
	parts := &r.wrapping.parts[max(0, slices.Index([]string{"stdout", "stderr"}, stream))]
	// A new log4j record begins, so the last part of the previous line was lost.
	if len(*parts) > 0 && hasShape(text, "[0000-00-00T00:00:00,000][") {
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
