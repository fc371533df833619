package player

import (
	"cmp"
	"context"
	"math"
	"slices"
	"sync"

	"github.com/wlmsim/wlmsim/sim/scenario"
)

// A Receipt lets a backend say where in the cluster's history a write took effect, which no response tells.
// It serves only the notes, and never changes what is sent.
type Receipt struct {
	// Version returns the version of the cluster state that the write produced, or 0 if there is none. It is
	// called at the end of the run. It stays nil if the write certainly changed nothing.
	Version func() uint64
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
	// returnedAt is the newest version when the response arrived, or unseen if the outcome is unknown.
	returnedAt uint64
}

func (o *writeOrder) add(w *write, r *writeRequest, outcome writeOutcome, receipt *Receipt, n Node) {
	if outcome == writeUnprocessed {
		return
	}
	one := returnedWrite{step: w.step, number: w.number, receipt: *receipt, builtFrom: unseen, returnedAt: unseen}
	_, overHTTP := n.(httpNode)
	if !overHTTP && r.copiesState {
		one.builtFrom = r.base.Version()
	}
	if !overHTTP && outcome != writeUnknown {
		one.returnedAt = n.State().Version()
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	// Nodes that are reached over HTTP tell no versions, so the order of their responses stands in.
	if overHTTP && outcome != writeUnknown {
		one.returnedAt = uint64(len(o.writes) + 1)
	}
	if overHTTP && outcome != writeInvalid {
		one.receipt.Version = func() uint64 { return one.returnedAt }
	}
	o.writes = append(o.writes, one)
}

// overtaken returns the steps that took effect too late for a later, different step on their target to build
// on them.
func (o *writeOrder) overtaken() (steps []*scenario.Action) {
	o.mu.Lock()
	writes := slices.Clone(o.writes)
	o.mu.Unlock()
	slices.SortFunc(writes, func(a, b returnedWrite) int { return cmp.Compare(a.number, b.number) })

	type commit struct {
		step    *scenario.Action
		version uint64
	}
	earlier := map[target][]commit{} // sorted by version
	for _, w := range writes {
		version, seen := w.versions()
		t := targetOf(w.step)
		for _, e := range slices.Backward(earlier[t]) {
			if e.version <= seen {
				break
			}
			if !slices.Contains(steps, e.step) && !sameWrite(e.step, w.step) {
				steps = append(steps, e.step)
			}
		}
		if version > 0 {
			byVersion := func(e commit, v uint64) int { return cmp.Compare(e.version, v) }
			i, _ := slices.BinarySearchFunc(earlier[t], version, byVersion)
			earlier[t] = slices.Insert(earlier[t], i, commit{w.step, version})
		}
	}
	return steps
}

// versions returns the version that w produced, or 0, and the newest version that it can have built on.
func (w returnedWrite) versions() (produced, seen uint64) {
	if w.receipt.Version != nil {
		produced = w.receipt.Version()
	}
	switch {
	case produced > 0:
		return produced, min(w.builtFrom, produced-1)
	case w.returnedAt == unseen: // It was lost.
		return 0, unseen
	}
	return 0, min(w.builtFrom, w.returnedAt)
}
