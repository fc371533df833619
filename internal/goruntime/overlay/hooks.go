package overlay

import _ "embed"

var (
	//go:embed hooks.go.txt
	hooksInRuntime string
	//go:embed accesses.go.txt
	accessesInRuntime string
	//go:embed sync.go.txt
	hooksInSync string
)

// before and after insert text on the line of an anchor that occurs once.
func before(anchor, text string) edit { return edit{anchor, text + " " + anchor, 1} }
func after(anchor, text string) edit  { return edit{anchor, anchor + " " + text, 1} }

// hooks returns the layer that reports each synchronizing operation, such as a lock or a channel send, to package
// interleave. It edits the result of [exactSeeds]. WaitGroup, Once, sync.Map and context need no hooks: they
// consist of locks, channels and atomics.
func hooks() layer {
	added := map[string]string{
		"runtime/wlmsim_hooks.go":    hooksInRuntime,
		"runtime/wlmsim_accesses.go": accessesInRuntime,
		"sync/wlmsim.go":             hooksInSync,
	}
	return layer{added, []source{
		{"runtime/runtime2.go", []edit{{"*synctestBubble\n", "*synctestBubble; wlmsim *wlmsimThread; wlmsimQuiet bool\n", 1}}},
		{"runtime/synctest.go", []edit{
			after("type synctestBubble struct {", "wlmsim wlmsimBubble;"),
			after("func synctestWait() {", "if getg().wlmsim != nil { wlmsimIdle(); return };"),
		}},
		{"runtime/proc.go", []edit{
			before("if reason != waitReasonSleep {", "wlmsimPark(reason);"),
			after("func ready(gp *g, traceskip int, next bool) {", "if wlmsimWake(gp) { return }; explored := wlmsimExplored(gp);"),
			// Do not wake an idle processor for a goroutine of an explored test. The goroutine that has called
			// ready is about to park and free its own processor, so the other processor would only spin.
			{"gp, next)\n\twakep()", "gp, next)\n\tif !explored { wakep() }", 1},
			after("func newproc(fn *funcval) {", "if wlmsimExplored(getg()) { wlmsimGo(fn, sys.GetCallerPC()); return };"),
			after("func goexit1() {", "wlmsimExit();"),
			after("func Gosched() {", "wlmsimOp('y', nil);"),
			after("func reentersyscall(pc, sp, bp uintptr) {", "if t := getg().wlmsim; t != nil { t.Syscall = true };"),
			before("cpuinit(godebug)", "savedRand, fixedRand := wlmsimFixHashes();"),
			before("mcommoninit(gp.m, -1)", "if fixedRand { globalRand.state = savedRand };"),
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
			after("block bool, callerpc uintptr) bool {", "if getg().wlmsim != nil { wlmsimChanOp(c, true, block) };"),
			after("block bool) (selected, received bool) {", "if getg().wlmsim != nil { wlmsimChanOp(c, false, block) };"),
			after("func closechan(c *hchan) {", "wlmsimOpOn(unsafe.Pointer(c), 'w');"),
			after("func chanlen(c *hchan) int {", "wlmsimOpOn(unsafe.Pointer(c), 'r');"),
			{"return chansend(c, elem, false, sys.GetCallerPC())", "selected = chansend(c, elem, false, sys.GetCallerPC()); wlmsimTookOrDefault(selected, 1); return", 1},
			{"return chanrecv(c, elem, false)", "selected, received = chanrecv(c, elem, false); wlmsimTookOrDefault(selected, 0); return", 1},
		}},
		{"runtime/select.go", []edit{
			before("ncases := nsends + nrecvs", "wlmsimOp('.', nil);"),
			after("pollorder = pollorder[:norder]", "; wlmsimSelect(scases, pollorder, nsends, block)"),
			above("sellock(scases, lockorder)\n\n\tvar (", "if getg().wlmsim != nil { wlmsimBreakTies(scases, lockorder) } "),
			before("return casi, recvOK", "wlmsimTook(casi, nsends, ncases);"),
		}},
		{"runtime/time.go", []edit{
			after("func stopTimer(t *timeTimer) bool {", "wlmsimTimerOp(t);"),
			after("func resetTimer(t *timeTimer, when, period int64) bool {", "wlmsimTimerOp(t);"),
			before("sec = bubble.now /", "if getg().wlmsim != nil { bubble.wlmsim.shared.ReadClock = true };"),
			// In an explored test, do not order the timers of one instant at random.
			after("t.rand = wlmsimTimerRand(t)", "; if wlmsimExplored(getg()) { t.rand = 0 }"),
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
			after("CompareAndSwap(0, -rwmutexMaxReaders)", "|| !wlmsimLock('D', &rw.w)"),
			{"atomic.Int32", "wlmsimCounter", 2},
			{`"sync/atomic"`, "", 1},
		}},
		{"sync/cond.go", []edit{{"c.checker.check()", "wlmsimOpOn(unsafe.Pointer(c), 'w'); c.checker.check()", 3}}},
	}}
}

// quietController returns the layer that hides the controller, the scheduling goroutine of package interleave,
// from the race detector. It hides the controller's calls and memory accesses, including those in the standard
// library, and the parking of the test's goroutines. They would fill the detector's limited history. The detector
// does not report a race if it has already forgotten one of the two accesses.
func quietController() layer {
	const (
		amd64 = "\n\tCMPB g_wlmsimQuiet(R14), $0; JEQ 2(PC); RET"
		arm64 = "\n\tMOVBU g_wlmsimQuiet(g), R10; CBZ R10, loud; RET\nloud:"
	)
	return layer{nil, []source{
		{"runtime/synctest.go", []edit{after("raceenabled && newval != _Gdead", "&& !wlmsimSilent(gp)")}},
		{"runtime/race_amd64.s", []edit{
			after("racecalladdr<>(SB), NOSPLIT, $0-0", amd64),
			after("racefuncenter<>(SB), NOSPLIT|NOFRAME, $0-0", amd64),
			after("racefuncexit(SB), NOSPLIT, $0-0", amd64),
		}},
		{"runtime/race_arm64.s", []edit{
			after("racecalladdr<>(SB), NOSPLIT, $0-0", arm64),
			after("racefuncenter<>(SB), NOSPLIT, $0-0", arm64),
			after("racefuncexit<ABIInternal>(SB), NOSPLIT, $0-0", arm64),
		}},
	}}
}
