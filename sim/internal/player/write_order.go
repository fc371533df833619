package player

import (
	"cmp"
	"context"
	"math"
	"slices"
	"sort"
	"sync"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

// A Receipt lets a backend say where in the cluster's history a write took effect, which no response tells.
// It serves the notes, and as a hint to the linearizability check. It never changes what is sent.
type Receipt struct {
	// Version returns the version of the cluster state that the write produced, or 0 if there is none. It is
	// called at the end of the run. It stays nil if the write certainly changed nothing.
	Version func() uint64
	// InvalidIn lists the versions that can have caused the write's error, oldest first.
	InvalidIn []uint64
}

type receiptKey struct{}

// WithReceipt returns the context of a request whose backend fills in r before the request returns.
func WithReceipt(ctx context.Context, r *Receipt) context.Context {
	return context.WithValue(ctx, receiptKey{}, r)
}

// ReceiptOf returns the receipt of a request, or nil if it is no write of a step.
func ReceiptOf(ctx context.Context) *Receipt {
	r, _ := ctx.Value(receiptKey{}).(*Receipt)
	return r
}

// writeOrder finds the writes that the cluster did not carry out in the order of their steps. A partition,
// a pause or an election can cause that, and no client can prevent it. It is safe for concurrent use.
type writeOrder struct {
	mu     sync.Mutex
	writes []returnedWrite
}

// unseen is later than any version.
const unseen = math.MaxUint64

// returnedWrite is a write that the cluster may have examined.
type returnedWrite struct {
	step    *scenario.Action
	number  int // see [write]
	receipt Receipt
	// builtFrom is the version of the state that the request copied from, or unseen.
	builtFrom uint64
	outcome   writeOutcome
}

func (o *writeOrder) add(w *write, r *writeRequest, outcome writeOutcome, receipt *Receipt, n Node) {
	if outcome == writeUnprocessed {
		return
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	one := returnedWrite{step: w.step, number: w.number, receipt: *receipt, builtFrom: unseen, outcome: outcome}
	if _, overHTTP := n.(httpNode); overHTTP {
		one.receipt = receiptByResponse(outcome, uint64(len(o.writes)+1))
	} else if r.copiesState {
		one.builtFrom = r.base.Version()
	}
	o.writes = append(o.writes, one)
}

// receiptByResponse serves nodes that are reached over HTTP. They tell no versions, so the position of the
// response among all stands in.
func receiptByResponse(outcome writeOutcome, position uint64) Receipt {
	switch outcome {
	case writeInvalid:
		return Receipt{InvalidIn: []uint64{position}}
	case writeUnknown:
		position = unseen
	}
	return Receipt{Version: func() uint64 { return position }}
}

func (o *writeOrder) inStepOrder() []returnedWrite {
	o.mu.Lock()
	writes := slices.Clone(o.writes)
	o.mu.Unlock()
	slices.SortFunc(writes, func(a, b returnedWrite) int { return cmp.Compare(a.number, b.number) })
	return writes
}

// ResolveReceipts fixes the version of each write, and must precede a backend's own calls of [Receipt.Version].
// Equal writes of unknown outcome, such as two deletions, fit the same commit, and the first to look for it gets
// it. That must be the earlier step, or a note could call it overtaken.
func (p *Player) ResolveReceipts() {
	for _, w := range p.writeOrder.inStepOrder() {
		if w.receipt.Version != nil {
			w.receipt.Version()
		}
	}
}

// overtaken returns the steps that the cluster examined too late for a later step on their target to build
// on them.
func (o *writeOrder) overtaken() (steps []*scenario.Action) {
	byTarget := map[target][]placedWrite{} // sorted by their field after
	for _, returned := range o.inStepOrder() {
		t := targetOf(returned.step)
		earlier := byTarget[t]
		w := returned.placeAfter(earlier)
		for _, e := range slices.Backward(earlier) {
			if e.after <= w.before {
				break
			}
			interchangeable := e.invalid == w.invalid && sameWrite(e.step, w.step)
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

// placedWrite is a write with its place among the versions of the cluster state.
type placedWrite struct {
	step    *scenario.Action
	invalid bool
	before  uint64 // the newest version that it has built on, or unseen
	after   uint64 // the version that it left behind, or 0 if no leader examined it
}

// placeAfter places w. If several versions explain its error, it prefers the first that follows the
// earlier writes, since the outcome is then that of the file's order.
func (w returnedWrite) placeAfter(earlier []placedWrite) placedWrite {
	placed := placedWrite{step: w.step, invalid: w.outcome == writeInvalid, before: w.builtFrom}
	if w.receipt.Version != nil {
		placed.after = w.receipt.Version()
	}
	switch candidates := w.receipt.InvalidIn; {
	case placed.after > 0:
		placed.before = min(placed.before, placed.after-1)
	case w.outcome == writeUnknown: // It has changed nothing, and nobody saw why.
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
