package preempt_test

import (
	"fmt"
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/preempt"
	"github.com/wlmsim/wlmsim/internal/preempt/atomic"
	"github.com/wlmsim/wlmsim/internal/preempt/sync"
)

// operations runs f in a thread and returns what its hook saw.
func operations(f func()) (ops []preempt.Op, sites []string) {
	thread := preempt.NewThread(func(op preempt.Op) {
		ops = append(ops, op)
		sites = append(sites, preempt.Site())
	}, nil)
	defer thread.Close()
	thread.Enter()
	defer preempt.Leave()
	f()
	return ops, sites
}

func TestHookSeesEachOperationAtItsLine(t *testing.T) {
	_, _, line, _ := runtime.Caller(0)
	ops, sites := operations(func() {
		new(atomic.Bool).Load()
		new(atomic.Uint64).Add(1)
		new(atomic.Pointer[int]).Store(nil)
		atomic.SwapInt32(new(int32), 1)
		new(sync.Map).LoadOrStore(1, 2)
		new(sync.Mutex).Lock()
	})
	require.Equal(t, []preempt.Op{preempt.Load, preempt.Add, preempt.Store, preempt.Swap, preempt.CompareAndSwap, preempt.Lock}, ops)
	for i, site := range sites {
		require.Equal(t, fmt.Sprintf("internal/preempt/thread_test.go:%d", line+2+i), site)
	}
}

func TestHookIsNotCalledUnderALock(t *testing.T) {
	var outer sync.Mutex
	var inner sync.RWMutex
	var n atomic.Int64
	ops, _ := operations(func() {
		outer.Lock()
		inner.RLock()
		require.False(t, inner.TryLock())
		outer.Unlock() // hand over hand
		n.Add(1)
		inner.RUnlock()
		new(sync.Once).Do(func() { n.Add(1) })
		sync.OnceValue(n.Load)()
		preempt.Unpreempted(n.Load)
		n.Store(0)
	})
	require.Equal(t, []preempt.Op{preempt.Lock, preempt.Lock, preempt.Store}, ops)
}

func TestThreadIncludesItsChildrenOnly(t *testing.T) {
	var n atomic.Int64
	var all sync.WaitGroup
	begin := make(chan struct{})
	all.Go(func() {
		<-begin
		n.Add(1)
	})
	ops, _ := operations(func() {
		close(begin)
		all.Go(func() { n.Load() })
		all.Wait()
	})
	require.Equal(t, []preempt.Op{preempt.Load}, ops)
}
