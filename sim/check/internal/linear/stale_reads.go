package linear

import "time"

// hasStaleRead reports whether a read has seen a revision that did not exist yet, or that was replaced for good
// before its request. That needs no search, which would first try every order of any earlier concurrent writes.
func hasStaleRead(history []GroupOperation) bool {
	writes := map[revision][]*GroupOperation{{}: {initialAbsence()}}
	reads := map[revision][]*GroupOperation{}
	for i := range history {
		switch s := &history[i]; {
		case s.Command == nil:
			reads[s.revisionAfter()] = append(reads[s.revisionAfter()], s)
		case s.outcome != nameConflict:
			writes[s.revisionAfter()] = append(writes[s.revisionAfter()], s)
		}
	}
	for seen := range reads {
		if anyIsStale(history, reads[seen], writes[seen]) {
			return true
		}
	}
	return false
}

// initialAbsence stands for a write that has removed the group before the run.
func initialAbsence() *GroupOperation {
	return &GroupOperation{Operation: &Operation{Call: -forever, Return: -forever}}
}

// anyIsStale is [hasStaleRead] for the reads of one revision, given the writes that can produce it.
func anyIsStale(history []GroupOperation, reads, writes []*GroupOperation) bool {
	// A revision with only one write was produced before any of its reads returned.
	firstSeen := forever
	if len(writes) == 1 {
		for _, read := range reads {
			firstSeen = min(firstSeen, read.latestEffect())
		}
	}
	replacedAfter := map[time.Duration]time.Duration{} // This caches the results of replacedBy.
	for _, read := range reads {
		produced, possible := lastProduced(writes, read)
		if !possible {
			return true
		}
		produced = min(produced, firstSeen)
		if _, known := replacedAfter[produced]; !known {
			replacedAfter[produced] = replacedBy(history, read.revisionAfter(), produced)
		}
		if replacedAfter[produced] < read.Call {
			return true
		}
	}
	return false
}

// lastProduced returns the latest time at which a write that a read may have seen can have taken effect.
// possible is false if all writes began after the read.
func lastProduced(writes []*GroupOperation, read *GroupOperation) (at time.Duration, possible bool) {
	at = -forever
	for _, write := range writes {
		if write.Call <= read.latestEffect() {
			at, possible = max(at, write.latestEffect()), true
		}
	}
	return at, possible
}

// replacedBy returns the earliest response of an operation that began after a time and shows another
// revision than old, or forever if there is none.
func replacedBy(history []GroupOperation, old revision, after time.Duration) time.Duration {
	earliest := forever
	for i := 0; i < len(history) && history[i].Call < earliest; i++ {
		if s := &history[i]; s.Call > after && s.outcome == succeeded && s.revisionAfter() != old {
			earliest = min(earliest, s.latestEffect())
		}
	}
	return earliest
}

// revisionAfter returns the revision that the group has just after a successful operation.
func (s *GroupOperation) revisionAfter() revision {
	if s.Command == nil {
		return revisionOf(s.Returned)
	}
	return s.revision()
}

// latestEffect returns the last time at which an operation can have taken effect.
func (s *GroupOperation) latestEffect() time.Duration {
	if s.outcome == outcomeUnknown {
		return forever
	}
	return max(s.Call, s.Return)
}
