package interleave

import (
	"slices"
	"sync"
	"unsafe"
)

// locks has the holders of each lock. A thread is resumed only when its lock is free, so the real
// lock is never contended.
type locks map[unsafe.Pointer][]hold

type hold struct {
	by     *thread
	at     *site
	shared bool
	writes bool // the lock is an RWMutex, whose readers have left
}

func (t *thread) tries() bool   { return t.Op == opTryLock || t.Op == opTryRLock }
func (t *thread) unlocks() bool { return t.Op == opUnlock || t.Op == opRUnlock }
func (t *thread) reads() bool   { return t.Op == opRLock || t.Op == opTryRLock || t.Op == opRUnlock }

// awaitedBy returns the holds that t must wait for. As in sync.RWMutex, a waiting writer blocks
// new readers.
func (l locks) awaitedBy(t *thread) []hold {
	if !t.Ready || t.Op != opLock && t.Op != opRLock && t.Op != opDrain {
		return nil
	}
	return l.conflicts(t)
}

func (l locks) conflicts(t *thread) (holds []hold) {
	for _, h := range l[t.Object] {
		if h.shared == (t.Op == opDrain) {
			holds = append(holds, h)
		}
	}
	return holds
}

// apply records the operation that t is about to do, if it is one on a lock.
func (l locks) apply(t *thread, sites *sites) {
	switch t.Op {
	case opLock, opRLock, opTryLock, opTryRLock:
		if len(l.conflicts(t)) > 0 {
			t.N = 0 // the attempt fails
			return
		}
		l[t.Object] = append(l[t.Object], hold{by: t, at: sites.of(t.record), shared: t.reads()})
	case opDrain:
		l[t.Object][0].writes = true
	case opUnlock, opRUnlock:
		holds := l[t.Object]
		shared := t.reads()
		i := slices.IndexFunc(holds, func(h hold) bool { return h.shared == shared && h.by == t })
		if i < 0 { // a goroutine may unlock what another has locked
			i = slices.IndexFunc(holds, func(h hold) bool { return h.shared == shared })
		}
		if i >= 0 {
			l[t.Object] = slices.Delete(holds, i, i+1)
		}
	}
}

// releaseAll unlocks what the threads that a schedule leaves behind still hold. Otherwise a package-level
// lock would block all later schedules and tests.
func (l locks) releaseAll() {
	for lock, holds := range l {
		for _, h := range holds {
			switch {
			case h.shared:
				(*sync.RWMutex)(lock).RUnlock()
			case h.writes:
				(*sync.RWMutex)(lock).Unlock()
			default:
				(*sync.Mutex)(lock).TryLock() // in case the body has overwritten it
				(*sync.Mutex)(lock).Unlock()
			}
		}
	}
}
