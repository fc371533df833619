package searchlog

import (
	"encoding/json"
	"regexp"
	"strings"
)

// cutAtTab splits a line at the tab before its second record of the given syntax. If there is none, it returns the
// whole line as record. The text output of the AWS CLI joins records with tabs. A record that is only quoted
// within another one causes no split, because OpenSearch and nginx escape the tabs in what they quote.
func cutAtTab(line string, of syntax) (record, rest string) {
	end, seen := 0, false
	for part := range strings.SplitSeq(line, "\t") {
		if _, syntax := findRecord(part); syntax == of && seen {
			return line[:end-1], line[end:]
		} else if syntax == of {
			seen = true
		}
		end += len(part) + 1
	}
	return line, ""
}

// recordFollowsJSON reports whether rest, the text after a JSON object on the same line, holds another record. A
// second JSON object counts only if it resembles the first. Either it contains the first object's first key, or it
// follows directly and begins with any of that object's keys. So a suffix such as tags={"pod":"a"} is not a
// record.
func recordFollowsJSON(object, rest string) bool {
	next, syntax := findRecord(rest)
	if syntax != jsonSyntax {
		return syntax != noSyntax
	}
	followsDirectly := strings.HasPrefix(strings.TrimLeft(rest, ",; \t"), "{")
	return strings.Contains(next, firstKey(object)) || (followsDirectly && hasKey(object, firstKey(next)))
}

// hasKey reports whether any of a sequence of JSON objects has a key, given with its quotes, at its top level.
func hasKey(objects, quotedKey string) bool {
	if !strings.Contains(objects, quotedKey) {
		return false
	}
	decoder := json.NewDecoder(strings.NewReader(objects))
	var fields map[string]json.RawMessage
	for decoder.Decode(&fields) == nil {
		if fields[strings.Trim(quotedKey, `"`)] != nil {
			return true
		}
	}
	return false
}

func firstKey(object string) string {
	key, _, _ := strings.Cut(object, ":")
	return strings.Trim(key, "{ \t")
}

// nginxRequest matches an nginx record from its address, or the dash before its user, to the start of its request.
var nginxRequest = regexp.MustCompile(`( -|\d(\.\d+){3}) [^"]+ \[[^]]+\d\d\] "[A-Z]+ `)

// holdsNginxRecord reports whether rest, the text after the request in an nginx line, contains a second nginx
// record.
func holdsNginxRecord(rest string) bool {
	return strings.Contains(rest, `] "`) && nginxRequest.MatchString(rest)
}

// holdsSlowLogRecord reports whether rest, which begins with the query of a slow log entry, also holds a further
// entry. Text that looks like an entry but lies inside a JSON string is part of the query, and does not count.
func holdsSlowLogRecord(rest string) bool {
	const mark = " took_millis["
	if !strings.Contains(rest, mark) {
		return false
	}
	quoted := false
	for i := 0; i < len(rest); i++ {
		switch {
		case rest[i] == '\\':
			i++
		case rest[i] == '"':
			quoted = !quoted
		// The slow log truncates a long query, possibly within a string, so let a tab end the string.
		case rest[i] == '\t':
			quoted = false
		case !quoted && strings.HasPrefix(rest[i:], mark):
			return true
		}
	}
	return false
}

// noteJoined adds a line to [Log].Joined. The line holds more than one record, and the records after the first are
// not read.
func (r *reader) noteJoined(line int) {
	if r.Joined.Lines == 0 {
		r.Joined.First = line
	}
	r.Joined.Lines++
}
