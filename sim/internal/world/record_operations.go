package world

import (
	"cmp"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/player/observer"
)

// operationLog holds the finished writes and reads of one cluster's groups, for the linearizability
// check. It is safe for concurrent use.
type operationLog struct {
	mu         sync.Mutex
	operations []loggedOperation
}

type loggedOperation struct {
	check.Operation
	version uint64 // A successful write produced this version of the cluster state. Otherwise it is 0.
	// receipt tells at the end of the run whether a write of unknown outcome was committed. It is nil unless a
	// step has sent the write, or the write is the earlier copy of one that was sent again.
	receipt *observer.Receipt
}

// sortKey returns the version that a write has produced. For a write of unknown outcome to which no commit
// has been attributed, the key is above all versions. For reads and for other failed writes, the key is 0.
func (o loggedOperation) sortKey() uint64 {
	if o.Command == nil || o.Err == nil || !outcomeUnknown(o.Err) {
		return o.version
	}
	if o.receipt == nil || o.receipt.Version == nil {
		return math.MaxUint64
	}
	return cmp.Or(o.receipt.Version(), math.MaxUint64)
}

// add records operations whose versions are unknown.
func (l *operationLog) add(operations ...check.Operation) {
	for _, o := range operations {
		l.append(loggedOperation{Operation: o})
	}
}

func (l *operationLog) append(o loggedOperation) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.operations = append(l.operations, o)
}

// list returns the operations. Writes whose versions are known are in the order of their commits, because the
// linearizability check tries that order first. The result is never nil, because nil would tell the check that the
// run did not record operations.
func (l *operationLog) list() []check.Operation {
	l.mu.Lock()
	logged := slices.Clone(l.operations)
	l.mu.Unlock()

	slices.SortStableFunc(logged, func(a, b loggedOperation) int { return cmp.Compare(a.sortKey(), b.sortKey()) })
	all := make([]check.Operation, len(logged))
	for i, o := range logged {
		all[i] = o.Operation
	}
	return all
}

// recordOperation records a finished write to a group, or a read of all groups. call is the time at
// which it started.
func (sc *scenarioCluster) recordOperation(call time.Duration, o loggedOperation) {
	if !sc.w.record.enabled() {
		return
	}
	o.Call, o.Return = call, sc.w.record.now()
	sc.groupOps.append(o)
}
