package fuzz

import (
	"slices"
	"strings"
	"time"
)

// Around a fault, the invariants accept any search that fails or lingers. The generator of a [sparse] cluster knows
// which faults its test has, so the functions in this file add stricter expectations.

// cancellationBound is how long a coordinator may keep the permit of a cancelled search. The bound allows for the
// second that the coordinator waits for silent nodes to free the contexts of a scroll.
const cancellationBound = 2 * time.Second

// expectCancellation disconnects the client of a search during a fault. That search, whose ID is "doomed", would
// otherwise outlast all faults.
func (s *sparse) expectCancellation() {
	recovered := s.quietAt + recoveryPeriod
	s.step(0, "search: doomed, group: watched, via: c1, index: other, takes: %v%s",
		recovered+time.Second, s.maybe(50, ", scroll: 1s"))
	f := pick(s.generator, s.faults...)
	at := f.start + s.upTo(min(f.length, pick(s.generator, time.Second, f.length)))
	// If the coordinator crashes, disconnect the client only afterwards, so that the crash ends the search. The crash
	// gets priority because few tests have one, while the other tests already cover the disconnect.
	if crash, found := s.firstCoordinatorCrash(); found {
		at = max(at, crash.start+ms)
	}
	s.step(at, "end: doomed")
	released := at + cancellationBound
	slowsDown := func(f sparseFault) bool {
		isSilent := f.node != "c1" && f.action == s.pause(f.node).action
		return f.start <= released && f.effect >= slows && !isSilent
	}
	// Expect the cancelled search to have released its permit, unless something can slow that down. Under
	// OpenSearch's failure detection, for example, the coordinator waits even for a silent node.
	if !s.openSearchDetection && !slices.ContainsFunc(s.faults, slowsDown) {
		s.step(released, "expect: permits.c1.watched.held == 0")
	}
	if deadline, certain := s.shardDeadline(recovered); certain {
		var completions []string
		for _, node := range s.data {
			completions = append(completions, "stats."+node+".watched.total_completions")
		}
		s.printf("  # The shard of search doomed has ended, since its client or its coordinator is gone.")
		s.step(deadline, "expect: %s > 0", strings.Join(completions, " + "))
	}
}

// shardDeadline returns the time by which the data nodes' statistics must show that the cancelled search has ended
// on its shard. certain is false if no such time can be promised, which has two causes. A data node that restarts
// loses its counters. And a coordinator that considers a data node dead stops sending it the cancellation, so that
// the search ends there only if the coordinator itself crashes.
func (s *sparse) shardDeadline(recovered time.Duration) (deadline time.Duration, certain bool) {
	crash, found := s.firstCoordinatorCrash()
	if !found {
		return recovered, !s.hasFault(isolates, s.nodes...)
	}
	// Set an early deadline, so that it tests whether the data nodes react to the crash itself. Later, they would
	// give up on a silent coordinator anyway. If another fault can hide the crash from them, use the late deadline.
	noticed := crash.start + 2*quietPeriod
	hidesCrash := func(f sparseFault) bool { return f.action != crash.action && f.start <= noticed }
	if slices.ContainsFunc(s.faults, hidesCrash) {
		return recovered, !s.hasFault(restarts, s.data...)
	}
	return noticed, true
}

func (s *sparse) firstCoordinatorCrash() (first sparseFault, found bool) {
	for _, f := range s.faults {
		isEarlier := !found || f.start < first.start
		if f.action == s.crash("c1").action && isEarlier {
			first, found = f, true
		}
	}
	return first, found
}

// expectContextsToSurvive searches a point in time after the faults. Only a data node's restart may have
// closed its contexts.
func (s *sparse) expectContextsToSurvive() {
	if !s.hasFault(restarts, s.data...) {
		s.step(s.faultsEnd+recoveryPeriod, "search: survivor, pit: kept, takes: 1ms, expect: [200, shards.failed == 0]")
	}
}
