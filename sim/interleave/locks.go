package interleave

import (
	"slices"
	"sync"
	"unsafe"
)

// locks maps the address of each mutex to its current holders. The scheduler resumes a goroutine only
// when the mutex that it wants is free, so the test body's goroutines never block each other on the real mutex.
type locks map[unsafe.Pointer][]hold

// hold is one acquisition of a lock that has not been released. An RWMutex with three readers has three holds.
type hold struct {
	by         *thread
	at         *site
	isReadLock bool
	writes     bool // writes is true once the holder has an RWMutex's write lock and all readers have left.
}

func (t *thread) atTryLock() bool { return t.Op == opTryLock || t.Op == opTryRLock }
func (t *thread) atUnlock() bool  { return t.Op == opUnlock || t.Op == opRUnlock }
func (t *thread) usesReadLock() bool {
	return t.Op == opRLock || t.Op == opTryRLock || t.Op == opRUnlock
}

// awaitedBy returns the holders that must unlock before the goroutine t can acquire the lock that it
// wants. As in sync.RWMutex, a waiting writer blocks new readers.
func (l locks) awaitedBy(t *thread) []hold {
	if !t.Ready || t.Op != opLock && t.Op != opRLock && t.Op != opDrain {
		return nil
	}
	return l.conflicts(t)
}

func (l locks) conflicts(t *thread) (holds []hold) {
	for _, h := range l[t.Object] {
		if h.isReadLock == (t.Op == opDrain) {
			holds = append(holds, h)
		}
	}
	return holds
}

// apply updates the holders for the lock or unlock that the goroutine t is about to do. It ignores
// other operations.
func (l locks) apply(t *thread, sites *sites) {
	switch t.Op {
	case opLock, opRLock, opTryLock, opTryRLock:
		if len(l.conflicts(t)) > 0 {
			t.N = 0 // This reply makes the goroutine's TryLock or TryRLock return false.
			return
		}
		l[t.Object] = append(l[t.Object], hold{by: t, at: sites.of(t.record), isReadLock: t.usesReadLock()})
	case opDrain:
		l[t.Object][0].writes = true
	case opUnlock, opRUnlock:
		holds := l[t.Object]
		isReadLock := t.usesReadLock()
		i := slices.IndexFunc(holds, func(h hold) bool { return h.isReadLock == isReadLock && h.by == t })
		if i < 0 { // A goroutine may unlock a mutex that another goroutine has locked.
			i = slices.IndexFunc(holds, func(h hold) bool { return h.isReadLock == isReadLock })
		}
		if i >= 0 {
			l[t.Object] = slices.Delete(holds, i, i+1)
		}
	}
}

// releaseAll unlocks every mutex that is still held at the end of a schedule. Otherwise a package-level
// mutex would block all later schedules and tests.
func (l locks) releaseAll() {
	for lock, holds := range l {
		for _, h := range holds {
			switch {
			case h.isReadLock:
				(*sync.RWMutex)(lock).RUnlock()
			case h.writes:
				(*sync.RWMutex)(lock).Unlock()
			default:
				// Call TryLock first, so that the mutex is certainly locked. The test may have reset it to its
				// zero value, and unlocking an unlocked mutex is fatal.
				(*sync.Mutex)(lock).TryLock()
				(*sync.Mutex)(lock).Unlock()
			}
		}
	}
}
