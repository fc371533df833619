package observer

import (
	"cmp"
	"context"
	"math"
	"slices"
	"sort"
	"sync"

	"github.com/wlmsim/wlmsim/sim/internal/player/script"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// A Receipt lets a backend say in which version of the cluster state a write took effect, which the HTTP response
// does not tell. The observer uses it for the note about overtaken writes, and the linearizability check uses it as
// a hint. It never changes what is sent.
type Receipt struct {
	// Version returns the version of the cluster state that the write produced, or 0 if there is none. It is
	// called at the end of the run. It stays nil if the write certainly changed nothing.
	Version func() uint64
	// InvalidIn is set for a write that has certainly failed. It lists the versions of the cluster state in which
	// the write would get that kind of error, oldest first. Only the versions that were current while the write
	// was in progress are considered.
	InvalidIn []uint64
}

type receiptKey struct{}

// WithReceipt returns the context of a request whose backend fills in r before the request returns.
func WithReceipt(ctx context.Context, r *Receipt) context.Context {
	return context.WithValue(ctx, receiptKey{}, r)
}

// ReceiptOf returns the receipt of a request, or nil if it has none. Only the requests of steps that change a group
// or a rule get a receipt, and they get none in an exploration.
func ReceiptOf(ctx context.Context) *Receipt {
	r, _ := ctx.Value(receiptKey{}).(*Receipt)
	return r
}

// writeOrder finds the writes that the cluster did not carry out in the order of their steps. A partition,
// a pause or an election can cause that, and no client can prevent it. It is safe for concurrent use.
type writeOrder struct {
	mu     sync.Mutex
	writes []Write
}

// unseen stands in for a version that is unknown or does not matter. It compares as later than any real version.
const unseen = math.MaxUint64

// Write is a change of a group or a rule whose request has returned, and which a leader may have applied or found
// invalid. It has succeeded unless IsInvalid or IsUnknown is set.
type Write struct {
	Step    *scenario.Action
	Number  int // position among all writes, in the order of their steps
	Receipt Receipt
	// BuiltFrom is the version of the cluster state from which the request copied values, such as a rule's users. It
	// is nil if the request copied none.
	BuiltFrom *uint64

	IsInvalid bool // The cluster has found the write invalid, and changed nothing.
	IsUnknown bool // The write may have been committed, or may be committed later.
	// LacksVersions is set if the backend fills in no receipts, as for a node that is reached over HTTP.
	LacksVersions bool
}

// WriteReturned records a write, for the note about overtaken writes.
func (o *Observer) WriteReturned(w Write) { o.writeOrder.add(w) }

func (o *writeOrder) add(w Write) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if w.LacksVersions {
		w.Receipt = w.receiptByResponse(uint64(len(o.writes) + 1))
	}
	o.writes = append(o.writes, w)
}

// receiptByResponse makes up a receipt for a write to a node that does not say which version a write produced. The
// response's position among the responses to all writes is used as the version instead.
func (w Write) receiptByResponse(position uint64) Receipt {
	switch {
	case w.IsInvalid:
		return Receipt{InvalidIn: []uint64{position}}
	case w.IsUnknown:
		position = unseen
	}
	return Receipt{Version: func() uint64 { return position }}
}

func (o *writeOrder) inStepOrder() []Write {
	o.mu.Lock()
	writes := slices.Clone(o.writes)
	o.mu.Unlock()
	slices.SortFunc(writes, func(a, b Write) int { return cmp.Compare(a.Number, b.Number) })
	return writes
}

// ResolveReceipts calls [Receipt.Version] for each write, in the order of their steps. A backend must call it
// before it calls any Version function itself.
//
// The order matters for equal writes whose outcome is unknown, such as two deletions of one group. Both match the
// same commit, and the write whose Version is called first claims it. If that were the later step, a note could
// wrongly say that the earlier step was overtaken.
func (rep *Reporter) ResolveReceipts() {
	for _, w := range rep.writeOrder.inStepOrder() {
		if w.Receipt.Version != nil {
			w.Receipt.Version()
		}
	}
}

// overtaken returns the steps whose write was overtaken by that of a later step on the same group or rule. That
// is, the later write was applied to, or built from, a cluster state that did not reflect the earlier write yet.
// The order of two equal writes is ignored, unless only one of them was found invalid.
func (o *writeOrder) overtaken() (steps []*scenario.Action) {
	byTarget := map[script.Target][]placedWrite{} // Each list is sorted by placedWrite.after.
	for _, returned := range o.inStepOrder() {
		t := script.TargetOf(returned.Step)
		earlier := byTarget[t]
		w := returned.placeAfter(earlier)
		for _, e := range slices.Backward(earlier) {
			if e.after <= w.before {
				break
			}
			interchangeable := e.invalid == w.invalid && script.SameWrite(e.step, w.step)
			if !interchangeable && !slices.Contains(steps, e.step) {
				steps = append(steps, e.step)
			}
		}
		if w.after > 0 {
			i := sort.Search(len(earlier), func(i int) bool { return earlier[i].after > w.after })
			byTarget[t] = slices.Insert(earlier, i, w)
		}
	}
	return steps
}

// placedWrite is a write together with the versions of the cluster state before and after it. Comparing those of
// two writes shows which took effect first.
type placedWrite struct {
	step    *scenario.Action
	invalid bool
	before  uint64 // the newest version whose changes the write took into account, or unseen
	after   uint64 // the version that it produced or was found invalid in, or 0 if there is none
}

// placeAfter works out between which versions of the cluster state w took place. earlier has the writes of earlier
// steps to the same target. If w got an error that several versions could have caused, placeAfter chooses the
// first version that includes the earlier writes, if there is one. The error is then consistent with the file's
// order, and no step is reported as overtaken.
func (w Write) placeAfter(earlier []placedWrite) placedWrite {
	placed := placedWrite{step: w.Step, invalid: w.IsInvalid, before: unseen}
	if w.BuiltFrom != nil {
		placed.before = *w.BuiltFrom
	}
	if w.Receipt.Version != nil {
		placed.after = w.Receipt.Version()
	}
	switch candidates := w.Receipt.InvalidIn; {
	case placed.after > 0:
		placed.before = min(placed.before, placed.after-1)
	case w.IsUnknown: // The write was never committed, and no error says which state it met.
		placed.before = unseen
	case len(candidates) > 0:
		first := 0
		if len(earlier) > 0 {
			first, _ = slices.BinarySearch(candidates, earlier[len(earlier)-1].after)
		}
		placed.after = candidates[min(first, len(candidates)-1)]
		placed.before = min(placed.before, placed.after)
	}
	return placed
}
