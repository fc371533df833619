package overlay

import (
	"regexp"
	"strings"
)

// edit replaces a piece of text, called the anchor, in a source file of the toolchain. An anchor is only as long
// as it must be to identify its place. It is code or a directive, and never a comment, because any release of Go
// may reword its comments.
type edit struct {
	anchor  string
	becomes string
	times   int // how often the anchor must occur in the file
}

// commentMark is a placeholder in edit.becomes, which [above] puts between the new statement and the anchor. If
// the anchor has comment lines above it, they end up at the placeholder.
const commentMark = "\x00"

// above returns an edit that inserts a statement before the statement that begins with anchor. If that statement
// has a comment, the new statement goes before the comment.
func above(anchor, statement string) edit { return edit{anchor, statement + commentMark + anchor, 1} }

// trailingComment matches the comment lines at the end of a text, up to the next line's indentation.
var trailingComment = regexp.MustCompile(`\n\t*((?://.*\n\t*)+)$`)

// applyTo returns a text with the edit made at each anchor.
func (e edit) applyTo(text string) string {
	statement, _, movesComment := strings.Cut(e.becomes, commentMark)
	if !movesComment {
		return strings.ReplaceAll(text, e.anchor, e.becomes)
	}
	head, tail, _ := strings.Cut(text, e.anchor)
	separator := "; "
	if m := trailingComment.FindStringSubmatch(head); m != nil {
		head, separator = strings.TrimSuffix(head, m[1]), m[1]
	}
	return head + statement + separator + e.anchor + tail
}

// source is a file of the toolchain, under GOROOT/src, with its edits.
type source struct {
	name  string
	edits []edit
}

// sources returns the edits of the deterministic build. The functions with the prefix wlmsim that they call are
// defined and documented in runtime.go.txt and ordered.go.txt.
func sources() []source {
	userRand := []edit{{"runtime_rand runtime.rand", "runtime_rand runtime.wlmsimUserRand", 1}}
	otherRand := []edit{{"runtime_rand runtime.rand", "runtime_rand runtime.wlmsimOtherRand", 1}}
	return []source{
		{"runtime/rand.go", []edit{
			{"globalRand.state.Init(*seed)", "wlmsimStartup(seed)\n\tglobalRand.state.Init(*seed)", 1},
			// Seed a new OS thread without drawing a random number from the thread that creates it.
			{"func mrandinit(mp *m) {", "func mrandinit(mp *m) {\n\trand := bootstrapRand", 1},
			{"c := &mp.chacha8", "if b := wlmsimRunBubble(); b != nil {\n\t\treturn wlmsimMapRand(b)\n\t}\n\tc := &mp.chacha8", 1},
			{"x, ok := c.Next()", "x, ok := c.Next()\n\t\tx ^= wlmsimSalt.Load()", 1},
			// During a run, the runtime's rand returns a number that changes only with the simulated time, which
			// is meant for maps. The following edits give its other callers a fresh number at each call.
			after("func randn(n uint32) uint32 {", "rand := wlmsimOtherRand;"),
			after("func legacy_fastrand() uint32 {", "rand := wlmsimOtherRand;"),
			after("func legacy_fastrand64() uint64 {", "rand := wlmsimOtherRand;"),
		}},
		// Keep the hash of a NaN map key random at each call.
		{"runtime/alg.go", []edit{{"uintptr(rand())", "uintptr(wlmsimOtherRand())", 2}}},
		{"os/tempfile.go", otherRand},
		{"net/dnsclient.go", otherRand},
		{"math/rand/rand.go", userRand},
		{"math/rand/v2/rand.go", userRand},
		{"hash/maphash/maphash.go", []edit{{"s = randUint64()", "s = wlmsimUserRand()", 1}}},
		{"runtime/select.go", []edit{
			{"cheaprandn(uint32(norder", "wlmsimCheapn(uint32(norder", 1}, // the order in which the cases are polled
		}},
		{"runtime/time.go", []edit{
			// These decide the order of the timers of one instant.
			{"t.rand = cheaprand()", "t.rand = wlmsimTimerRand(t)", 1},
			{"tw.timer.rand < other.timer.rand", "wlmsimTimerRank(tw) < wlmsimTimerRank(other)", 1},
		}},
		{"runtime/sema.go", []edit{
			// A mutex uses this clock to decide when it enters starvation mode. During a run, make it the
			// simulated clock.
			{"internal_sync_nanotime() int64 {\n\treturn nanotime()", "internal_sync_nanotime() int64 {\n\treturn wlmsimNanotime()", 1},
		}},
		// During a run, a garbage collection does not clear any sync.Pool, so that its timing cannot affect the
		// run.
		{"runtime/mgc.go", []edit{{"if poolcleanup != nil {", "if poolcleanup != nil && !wlmsim.on {", 1}}},
		{"runtime/synctest.go", []edit{
			{"bubble.now = next", "unlock(&bubble.mu)\n\t\twlmsimMove(gp)\n\t\tlock(&bubble.mu)\n\t\tbubble.now = next", 1},
		}},
		// Never preempt a goroutine of the run. The runtime's monitor thread, sysmon, may ask to preempt a
		// goroutine outside the run, but that request can arrive late, when a goroutine of the run has the
		// processor.
		{"runtime/preempt.go", []edit{
			after("func canPreemptM(mp *m) bool {", "if mp.curg != nil && wlmsimInside(mp.curg) { return false };"),
		}},
		{"runtime/proc.go", []edit{
			// During a run, a time slice expires only for goroutines outside the bubble, and only once one of them
			// has kept the processor for too long.
			{"pd.schedwhen+forcePreemptNS <= now", "pd.schedwhen+forcePreemptNS <= now && wlmsimEndsSlice(pp, pd.schedwhen)", 1},
			// Do not let sysmon take the processor from a goroutine of the bubble that is in a system call.
			{"if syst := int64(pp.syscalltick); !sysretake", "if wlmsimInside(thread.gp) {\n\t\t\tthread.resume()\n\t\t\tgoto done\n\t\t}\n\t\tif syst := int64(pp.syscalltick); !sysretake", 1},
			// Likewise, a goroutine that returns from its own system call must wait, and not take the processor
			// from a goroutine of the bubble that is in a system call. Only two other functions take a processor
			// from a system call: stopTheWorldWithSema and forEachP. They need no edit, because their caller must
			// have a processor, and the system call holds the only one.
			{"setBlockOnExitSyscall(oldp); ok {", "setBlockOnExitSyscall(oldp); ok && wlmsimInside(thread.gp) {\n\t\t\tthread.resume()\n\t\t} else if ok {", 1},
			// The goroutines of a bubble have a run queue of their own, so that their order does not depend on how
			// many goroutines run outside the bubble.
			{"func runqput(pp *p, gp *g, next bool) {", "func runqput(pp *p, gp *g, next bool) {\n\tif wlmsim.on && wlmsimPut(gp, next) {\n\t\treturn\n\t}", 1},
			{"func globrunqput(gp *g) {", "func globrunqput(gp *g) {\n\tif wlmsim.on && wlmsimPut(gp, false) {\n\t\treturn\n\t}", 1},
			{"func runqempty(pp *p) bool {", "func runqempty(pp *p) bool {\n\tif wlmsim.on && wlmsimReady() {\n\t\treturn false\n\t}", 1},
			// Take the next goroutine from the bubble's run queue. If a busy goroutine has been seen outside the
			// bubble, let the bubble's goroutine continue the current time slice instead of starting a new one.
			// Otherwise the busy goroutine would get extra turns, because Go checks its global run queue at every
			// 61st new slice.
			above("if gp, inheritTime := runqget(pp); gp != nil {\n\t\treturn gp, inheritTime, false",
				"if wlmsim.on {\n\t\tif gp := wlmsimGet(pp); gp != nil {\n\t\t\treturn gp, wlmsim.sawBusy, false\n\t\t}\n\t}\n\t"),
		}},
		// Packages context and net/http each iterate over a map with pointer keys. The order of such a map depends
		// on memory addresses, which differ between runs. These edits make both iterate in insertion order.
		{"context/context.go", []edit{
			{"children map[canceler]struct{}", "born     uint64\n\tchildren map[canceler]uint64", 1},
			{"make(map[canceler]struct{})", "make(map[canceler]uint64)", 1},
			{"p.children[child] = struct{}{}", "p.born++\n\t\t\tp.children[child] = p.born", 1},
			{"for child := range c.children {", "for _, child := range wlmsimOrdered(c.children) {", 1},
		}},
		{"net/http/server.go", []edit{
			{"type Server struct {", "type Server struct {\n\tborn uint64", 1},
			{"map[*conn]struct{}", "map[*conn]uint64", 2},
			{"s.activeConn[c] = struct{}{}", "s.born++\n\t\ts.activeConn[c] = s.born", 1},
			{"for c := range s.activeConn {", "for _, c := range wlmsimOrdered(s.activeConn) {", 2},
		}},
	}
}
