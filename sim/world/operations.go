package world

import (
	"sync"
	"time"

	"github.com/wlmsim/wlmsim/sim/check"
)

// operationLog holds the finished writes and reads of one cluster's groups, for the linearizability
// check. It is safe for concurrent use.
type operationLog struct {
	mu         sync.Mutex
	operations []check.Operation
}

func (l *operationLog) add(operations ...check.Operation) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.operations = append(l.operations, operations...)
}

// list returns the operations in the order in which they ended. The result is never nil, which
// would tell the check that the run did not record them.
func (l *operationLog) list() []check.Operation {
	l.mu.Lock()
	defer l.mu.Unlock()
	return append([]check.Operation{}, l.operations...)
}

// recordOperation records a finished write to a group, or a read of all groups. call is the time at
// which it started.
func (sc *scenarioCluster) recordOperation(call time.Duration, o check.Operation) {
	if !sc.w.record.enabled() {
		return
	}
	o.Call, o.Return = call, sc.w.record.now()
	sc.groupOps.add(o)
}
