package searchlog

import (
	"cmp"
	"net/http"
	"strings"
	"unicode"
)

// countEvidence counts what a record that was read as the search s shows about whether it really is one. Package
// traffic judges the counts of the whole file.
func (r *reader) countEvidence(rec *record, req request, format string, s *Search) {
	if req.search {
		r.ByPath++
	}
	if req.search || format != "" {
		return
	}

	// An error handler often logs a failed search with fewer fields, and with a message of its own.
	const clientClosedRequest = 499
	status := rec.status()
	timedOut := status == http.StatusGatewayTimeout || status == clientClosedRequest
	if timedOut && s.Index == 0 && !rec.has(durationField, takesField) {
		r.UntimedTimeouts++
	}
	if s.Index == 0 && !s.Status429 {
		r.Pathless++
	}
	if status < http.StatusBadRequest {
		r.countMessage(rec)
	}
}

// SearchMessages is the kind of all messages that mention a search; see [kindOfMessage].
const SearchMessages = "search"

// countMessage counts a record's message in [Log].Messages. An application without named loggers tells its searches
// from other work only by messages such as "search done" and "mail sent".
func (r *reader) countMessage(rec *record) {
	message := rec[messageField]
	if message.field == nil || !message.isMessage() {
		return
	}
	r.MessageField = message.name
	kind := kindOfMessage(message.text, rec.has(indexField))
	if len(r.Messages) >= maxLoggers && r.Messages[kind].Searches == 0 {
		kind = furtherLoggers
	}
	r.Messages.Add(kind, LoggerCount{Searches: 1, Guessed: 1})
}

// isMessage reports whether a field has the name under which logging libraries write a record's message.
func (f *field) isMessage() bool {
	return f.normalized == "msg" || f.normalized == "message" || f.normalized == "event"
}

// kindOfMessage returns the first word of a message, in lower case. A message that mentions a search has the kind
// [SearchMessages] instead, so "search 17 done" and "slow search" are of one kind. So has a message that mentions a
// query, if its record has an index. Without an index, that may be the query of a database.
func kindOfMessage(message string, hasIndex bool) string {
	isNoLetter := func(c rune) bool { return !unicode.IsLetter(c) }
	first := ""
	for word := range strings.FieldsFuncSeq(strings.ToLower(message), isNoLetter) {
		if strings.HasPrefix(word, "search") || (hasIndex && strings.HasPrefix(word, "quer")) {
			return SearchMessages
		}
		first = cmp.Or(first, word)
	}
	return first
}
