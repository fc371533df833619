package observer

import (
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/player/observer/steplog"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// Fault describes a failure that a step has injected into one node or into the network, such as a crash or a
// partition. Its exported fields must not change after [Observer.FaultBegan].
type Fault struct {
	Node string // Node is the affected node if Text does not name it, or "".
	Text string // Text describes the fault in the event history and the timeline.
	Type history.Fault

	Link           bool // Link is set for a network fault, such as a partition or a slow link.
	Partition      bool // Partition is set for a network fault that loses every message.
	TextOmitsSides bool // TextOmitsSides is set for a network fault whose Text does not name its nodes.
	// InProcess is set for a hold or a pause. Such a fault acts inside the node's process, so it has no more
	// effect once that node goes down.
	InProcess bool

	changeIndex int // This is the index of the fault's timeline entry in [Observer.changes].
	logged      *steplog.Injection
	effectEnd   atomic.Pointer[effectEnd] // See [Observer.NoteEffectEnded].
}

// title returns the description of a fault for the timeline. It adds the names of the affected nodes
// if the fault's text lacks them.
func (f *Fault) title() string {
	if f.Node != "" {
		return f.Text + " on " + f.Node
	} else if f.TextOmitsSides {
		return f.Text + ": " + strings.ReplaceAll(string(f.Type.Nodes), "|", " | ")
	}
	return f.Text
}

// FaultBegan records a fault that has just been injected. of has the id and the duration of its step, or is nil for a
// fault that nothing will end.
func (o *Observer) FaultBegan(one *Fault, of *scenario.Lasting) {
	if of == nil {
		o.endless.add(one)
		o.changes.add(change{text: one.Text, from: o.run.Now(), to: forever, fault: one})
		return
	}

	one.logged = o.StepLog.FaultBegan(of, one.Type, one.InProcess)
	entry := change{id: of.ID, text: one.title(), from: o.run.Now(), to: forever}
	if one.InProcess || one.Type.Kind == history.NodeDown {
		entry.fault = one
	}
	if !one.Link {
		entry.node = string(one.Type.Nodes)
	}
	one.changeIndex = o.changes.add(entry)
	o.holders.FaultBegins()
}

// FaultLifted records that the player is about to end a fault that the file has left active.
func (o *Observer) FaultLifted(one *Fault) {
	o.justLifted = true
	o.StepLog.Lifted(one.logged)
}

// FaultEnded records that a fault has been undone.
func (o *Observer) FaultEnded(one *Fault) {
	o.StepLog.FaultEnded(one.logged)
	o.changes.update(one.changeIndex, o.run.Now(), "")
}

// effectEnd says when a fault lost its effect, and whether that was because its node had gone down or was replaced.
type effectEnd struct {
	at           time.Duration
	isSideEffect bool
}

// NoteEffectEnded records that a fault has no more effect, as when a node crashes while a hold blocks its
// goroutines. The timeline ends the fault now. Its step still lasts as long as the file says, because other steps
// and expressions such as load.web.during(ID) refer to that time. NoteEffectEnded may be called before
// [Observer.FaultBegan].
func (o *Observer) NoteEffectEnded(one *Fault, isSideEffect bool) {
	now := o.run.Now()
	one.effectEnd.Store(&effectEnd{now, isSideEffect})
	o.changes.marks.add(now)
}

// NoteNodeIsBack records that a node with this name has joined or restarted. The timeline ends the crashes and
// leaves of that name now, since it would otherwise call "crash of d2" ongoing while a new d2 serves searches. If
// the end of a crash or leave has itself restarted the node, that fault is no longer active, and is not affected.
func (o *Observer) NoteNodeIsBack(node string) {
	for _, one := range slices.Concat(o.run.Faults(), o.endless.list()) {
		if one.Type == history.NodeDown.On(node) && one.effectEnd.Load() == nil {
			o.NoteEffectEnded(one, true)
		}
	}
}

// endlessFaults has the faults that nothing will end, which [Run.Faults] leaves out. It is safe for concurrent use.
type endlessFaults struct {
	mu  sync.Mutex
	all []*Fault
}

func (e *endlessFaults) add(one *Fault) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.all = append(e.all, one)
}

func (e *endlessFaults) list() []*Fault {
	e.mu.Lock()
	defer e.mu.Unlock()
	return slices.Clone(e.all)
}
