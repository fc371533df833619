package world

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/sim/check"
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
}

// add records operations whose versions are unknown.
func (l *operationLog) add(operations ...check.Operation) {
	for _, o := range operations {
		l.addWithVersion(o, 0)
	}
}

func (l *operationLog) addWithVersion(o check.Operation, version uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.operations = append(l.operations, loggedOperation{o, version})
}

// list returns the operations. Successful writes are in the order of their commits, which the check tries
// first. The result is never nil, which would tell the check that the run did not record them.
func (l *operationLog) list() []check.Operation {
	l.mu.Lock()
	defer l.mu.Unlock()
	slices.SortStableFunc(l.operations, func(a, b loggedOperation) int { return cmp.Compare(a.version, b.version) })
	all := make([]check.Operation, len(l.operations))
	for i, o := range l.operations {
		all[i] = o.Operation
	}
	return all
}

// recordOperation records a finished write to a group, or a read of all groups. call is the time at
// which it started, and version is the version of the cluster state that it produced, or 0.
func (sc *scenarioCluster) recordOperation(call time.Duration, o check.Operation, version uint64) {
	if !sc.w.record.enabled() {
		return
	}
	o.Call, o.Return = call, sc.w.record.now()
	sc.groupOps.addWithVersion(o, version)
}
