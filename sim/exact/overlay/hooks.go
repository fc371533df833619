package overlay

import _ "embed"

//go:embed hooks.go.txt
var hooksInRuntime string

const (
	hooksInSync = `package sync

import "unsafe"

func wlmsimOp(op byte, lock unsafe.Pointer) int

func wlmsimLock(op byte, m *Mutex) bool { return wlmsimOp(op, unsafe.Pointer(m)) != 0 }
`
	hooksInAtomic = `package atomic

func wlmsimOp()

func wlmsimAt[T any](p *T) *T {
	wlmsimOp()
	return p
}
`
)

// before and after insert text on the line of an anchor that occurs once.
func before(anchor, text string) edit { return edit{anchor, text + " " + anchor, 1} }
func after(anchor, text string) edit  { return edit{anchor, anchor + " " + text, 1} }

// hooks returns the layer that reports to package interleave. It edits the result of [exactSeeds].
// WaitGroup, Once, sync.Map and context need no hooks: they consist of locks, channels and atomics.
func hooks() layer {
	const operation = "wlmsimOp('.', nil);"
	added := map[string]string{
		"runtime/wlmsim_hooks.go": hooksInRuntime,
		"sync/wlmsim.go":          hooksInSync,
		"sync/atomic/wlmsim.go":   hooksInAtomic,
	}
	return layer{added, []source{
		{"runtime/runtime2.go", []edit{{"*synctestBubble\n", "*synctestBubble; wlmsim *wlmsimThread\n", 1}}},
		{"runtime/synctest.go", []edit{
			after("type synctestBubble struct {", "wlmsim wlmsimBubble;"),
			after("func synctestWait() {", "if getg().wlmsim != nil { wlmsimIdle(); return };"),
		}},
		{"runtime/proc.go", []edit{
			before("if reason != waitReasonSleep {", "wlmsimPark(reason);"),
			after("func ready(gp *g, traceskip int, next bool) {", "if wlmsimWake(gp) { return }; explored := wlmsimExplored(gp);"),
			// The waker is about to park, so another processor would only spin.
			{"gp, next)\n\twakep()", "gp, next)\n\tif !explored { wakep() }", 1},
			after("func newproc(fn *funcval) {", "if wlmsimExplored(getg()) { wlmsimGo(fn, sys.GetCallerPC()); return };"),
			after("func goexit1() {", "wlmsimExit();"),
			after("func Gosched() {", "wlmsimOp('y', nil);"),
		}},
		{"runtime/coro.go", []edit{
			after("func coroswitch_m(gp *g) {", "thread := wlmsimLeave(gp);"),
			before("setGNoWB(&mp.curg, gnext)", "wlmsimEnter(gnext, thread);"),
		}},
		{"runtime/panic.go", []edit{
			before("preprintpanics(&p)", "wlmsimPanic(p.arg);"),
			after("func fatal(s string) {", "if getg().wlmsim != nil { wlmsimFatal(s) };"),
		}},
		{"runtime/chan.go", []edit{
			after("block bool, callerpc uintptr) bool {", operation),
			after("block bool) (selected, received bool) {", operation),
			after("func closechan(c *hchan) {", operation),
			after("func chanlen(c *hchan) int {", operation),
		}},
		{"runtime/select.go", []edit{
			before("ncases := nsends + nrecvs", operation),
			after("pollorder = pollorder[:norder]", "; wlmsimSelect(scases, pollorder, nsends)"),
		}},
		{"runtime/time.go", []edit{
			after("func stopTimer(t *timeTimer) bool {", operation),
			after("func resetTimer(t *timeTimer, when, period int64) bool {", operation),
			after("t.rand = wlmsimCheap()", "; if wlmsimExplored(getg()) { t.rand = 0 }"), // the order of simultaneous timers
		}},
		{"runtime/rand.go", []edit{ // the order of maps, and math/rand
			after("func maps_rand() uint64 {", "if getg().wlmsim != nil { return 0 };"),
			after("func rand() uint64 {", "if gp := getg(); gp.wlmsim != nil && gp.bubble != nil { return wlmsimRandom(&gp.bubble.wlmsim) };"),
		}},
		{"sync/mutex.go", []edit{
			before("m.mu.Lock()", "wlmsimLock('L', m);"),
			before("m.mu.TryLock()", "wlmsimLock('T', m) &&"),
			before("m.mu.Unlock()", "wlmsimLock('U', m);"),
		}},
		{"sync/rwmutex.go", []edit{
			after("rw.w.Lock()", "; wlmsimLock('D', &rw.w)"),
			after("*RWMutex) RLock() {", "wlmsimLock('l', &rw.w);"),
			after("*RWMutex) TryRLock() bool {", "if !wlmsimLock('t', &rw.w) { return false };"),
			after("*RWMutex) RUnlock() {", "wlmsimLock('u', &rw.w);"),
		}},
		{"sync/pool.go", []edit{{"allPoolsMu.", "allPoolsMu.mu.", 2}}}, // unreported: it is unlocked while pinned
		{"sync/cond.go", []edit{{"c.checker.check()", operation + " c.checker.check()", 3}}},
		{"sync/atomic/type.go", []edit{{"(&x.v", "(wlmsimAt(&x.v)", 43}}},
		{"sync/atomic/value.go", []edit{{"vp := (*efaceWords)", "wlmsimOp(); vp := (*efaceWords)", 4}}},
	}}
}
