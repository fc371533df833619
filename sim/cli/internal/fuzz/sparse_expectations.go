package fuzz

import (
	"slices"
	"strings"
	"time"
)

// The invariants accept any failed or lingering search beside a fault. The generator knows which faults a
// test has, so it can expect more.

// cancellationBound is how long a coordinator may keep the permit of a cancelled search. It waits a second
// for silent nodes to free the contexts of a scroll.
const cancellationBound = 2 * time.Second

// expectCancellation disconnects the client of a search during a fault. That search would otherwise
// outlast all faults.
func (s *sparse) expectCancellation() {
	recovered := s.quietAt + recoveryPeriod
	s.step(0, "search: doomed, group: watched, via: c1, index: other, takes: %v%s",
		recovered+time.Second, s.maybe(50, ", scroll: 1s"))
	f := pick(s.generator, s.faults...)
	at := f.start + s.upTo(min(f.length, pick(s.generator, time.Second, f.length)))
	s.step(at, "end: doomed")
	if !s.patient && !s.hasFault(stalls, s.nodes...) { // As in OpenSearch, a patient search waits for silent nodes.
		s.step(at+cancellationBound, "expect: permits.c1.watched.held == 0")
	}

	// A coordinator that takes a data node for dead stops sending the cancellation, and that node may
	// then finish its shard. A data node that restarts loses its counters.
	crashed := slices.ContainsFunc(s.faults, func(f sparseFault) bool { return f.action == "crash: c1" })
	mustLearn := crashed || !s.hasFault(isolates, s.nodes...)
	if mustLearn && !s.hasFault(restarts, s.data...) {
		var completions []string
		for _, node := range s.data {
			completions = append(completions, "stats."+node+".watched.total_completions")
		}
		s.printf("  # The shard of search doomed has ended, since its client or its coordinator is gone.")
		s.step(recovered, "expect: %s > 0", strings.Join(completions, " + "))
	}
}

// expectContextsToSurvive searches a point in time after the faults. Only a data node's restart may have
// closed its contexts.
func (s *sparse) expectContextsToSurvive() {
	if !s.hasFault(restarts, s.data...) {
		s.step(s.faultsEnd+recoveryPeriod, "search: survivor, pit: kept, takes: 1ms, expect: [200, shards.failed == 0]")
	}
}
