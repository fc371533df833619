package result

import (
	"slices"
)

// This file identifies the note with which an exploration says that a check has failed only while
// a request between running nodes was delayed. Package explore writes it, shrink avoids schedules that
// cause it, and simtest prints it.

// DelaySubject is the [Warning.Subject] of the note that a check has failed only while a request was delayed.
const DelaySubject = "delayed request"

// DelayNote returns a result's note about a delayed request (see [DelaySubject]), if it has one.
func DelayNote(r *Result) (note Warning, ok bool) {
	i := slices.IndexFunc(r.Notes, func(n Warning) bool { return n.Subject == DelaySubject })
	if i < 0 {
		return Warning{}, false
	}
	return r.Notes[i], true
}
