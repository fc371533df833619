package linear

import "time"

// hasStaleRead reports whether a read has seen a [revision] that did not exist yet, or that had been replaced for
// good before the read's request. Such a history is not linearizable. The backtracking search would find that too,
// but only after it had tried every order of the earlier concurrent writes.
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

// initialAbsence returns an imaginary write that deleted the group before the run. It explains the reads that find
// no group before the group's first creation.
func initialAbsence() *GroupOperation {
	return &GroupOperation{Operation: &Operation{Call: -forever, Return: -forever}}
}

// anyIsStale is [hasStaleRead] for the reads of one revision, given the writes that can produce it.
func anyIsStale(history []GroupOperation, reads, writes []*GroupOperation) bool {
	// firstSeen is a time by which the revision had certainly been produced. If only one write can produce the
	// revision, that write had taken effect by the time the first of the reads returned.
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

// lastProduced returns the latest time at which the revision that a read has seen can have been produced. writes
// has the writes that can produce that revision. possible is false if all of them began after the read had
// returned, so that the read cannot have seen any.
func lastProduced(writes []*GroupOperation, read *GroupOperation) (at time.Duration, possible bool) {
	at = -forever
	for _, write := range writes {
		if write.Call <= read.latestEffect() {
			at, possible = max(at, write.latestEffect()), true
		}
	}
	return at, possible
}

// replacedBy returns a time by which the revision old had certainly been replaced. That is the earliest response
// of a successful operation that saw or produced another revision. The parameter after is a time by which old had
// been produced, so only the operations that began later count. The result is [forever] if there is no such operation.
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
