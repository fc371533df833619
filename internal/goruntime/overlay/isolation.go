package overlay

import _ "embed"

//go:embed isolation.go.txt
var isolationInRuntime string

const isolationInContext = `package context

import _ "unsafe"

//go:linkname wlmsimShareDone runtime.wlmsimShareDone
func wlmsimShareDone(done chan struct{}) chan struct{}
`

// isolation returns the layer that separates each schedule of package interleave from the rest of the process. For
// example, a schedule gets its own random numbers and its own sync.Pool items. It edits the result of [hooks].
func isolation() layer {
	const ifThread = "if gp := getg(); gp.wlmsim != nil && gp.bubble != nil "
	const drawOther = ifThread + "{ return wlmsimDraw(gp, wlmsimOtherStream) };"
	added := map[string]string{
		"runtime/wlmsim_isolation.go": isolationInRuntime,
		"context/wlmsim_isolation.go": isolationInContext,
	}
	return layer{added, []source{
		{"runtime/rand.go", []edit{
			after("func maps_rand() uint64 {", "if getg().wlmsim != nil { return 0 };"),
			after("func rand() uint64 {", drawOther),
		}},
		{"runtime/wlmsim.go", []edit{
			after("func wlmsimOtherRand() uint64 {", drawOther),
			after("func wlmsimUserRand() uint64 {", ifThread+"{ gp.bubble.wlmsim.shared.Drew = true; return wlmsimDraw(gp, wlmsimUserStream) };"),
		}},
		{"sync/pool.go", []edit{
			after("Put(x any) {", "if wlmsimPoolPut(unsafe.Pointer(p), x) { return };"),
			after("Get() any {", "if x, ok := wlmsimPoolGet(unsafe.Pointer(p)); ok { if x == nil && p.New != nil { x = p.New() }; return x };"),
		}},
		{"runtime/mfinal.go", []edit{after("func SetFinalizer(obj any, finalizer any) {", "if finalizer != nil && wlmsimDropsFinalizer() { return };")}},
		{"runtime/mcleanup.go", []edit{after("arg S) Cleanup {", "if wlmsimDropsFinalizer() { return Cleanup{} };")}},
		{"runtime/chan.go", []edit{
			{"getg().bubble != c.bubble", "wlmsimForeign(c.bubble)", 5},
			{"waitReasonChanReceive\n\tif c.bubble != nil", "waitReasonChanReceive\n\tif wlmsimDurable(c)", 1},
		}},
		{"runtime/select.go", []edit{
			{"getg().bubble != cas.c.bubble", "wlmsimForeign(cas.c.bubble)", 1},
			{"if cas.c.bubble != nil", "if wlmsimDurable(cas.c)", 1},
		}},
		{"runtime/sema.go", []edit{{"getg().bubble != s.g.bubble", "wlmsimForeign(s.g.bubble)", 2}}},
		{"runtime/time.go", []edit{{`fatal("stop of synctest timer from outside bubble")`, `if !wlmsimMayIntrude() { fatal("stop of synctest timer from outside bubble") }`, 1}}},
		{"sync/waitgroup.go", []edit{
			after("if synctest.IsInBubble()", "&& !wlmsimIsThread()"),
			after("wg.state.Add(uint64(delta) << 32)", "; state = wlmsimMark(wg, state, delta)"),
			after("&& !bubbled", "&& !wlmsimIsThread() && !wlmsimMayIntrude()"),
			after("if synctest.IsAssociated(wg)", "|| wlmsimIsThread()"),
		}},
		{"context/context.go", []edit{{"return d.(chan struct{})", "return wlmsimShareDone(d.(chan struct{}))", 2}}},
		{"runtime/panic.go", []edit{after("wlmsimFatal(s) };", "systemstack(func() { wlmsimExplain(s) });")}},
	}}
}
