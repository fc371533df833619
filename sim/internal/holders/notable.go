package holders

import (
	"cmp"
	"slices"

	"github.com/wlmsim/wlmsim/sim/result"
)

const (
	// notable is the share of a holder's permits from which its description mentions a second wait,
	// retries, or clients that gave up. It is also the part of a permit's time that a fault must explain.
	notable = 0.15
	// Beside the largest holder's waits, a description mentions stuck permits if their mean number is
	// above minStuckPermits, and their share of the limit is above minStuckShare.
	minStuckPermits = 0.5
	minStuckShare   = 0.04
)

// mainWaits returns a holder's most common wait, and the second if that is notable.
func mainWaits(h *result.Holder) []result.Wait {
	waits := withOneQueue(h.Waits)
	if len(waits) > 1 && waits[1].Share >= notable {
		return waits[:2]
	}
	return waits[:min(1, len(waits))]
}

// findStuck returns a wait that is neither ordinary work nor named yet, and the index of its holder.
// A steady load can hold most of a bucket all day, and the 429s only begin when a few other searches hang.
// Of several such waits, it takes the first in [precedence], and then that of the larger holder.
func findStuck(b *result.FullBucket, named []result.Wait) (holder int, stuck result.Wait, found bool) {
	negligible := max(minStuckPermits, minStuckShare*b.Limit)
	bestRank := len(precedence)
	for i, h := range b.Holders {
		for _, w := range withOneQueue(h.Waits) {
			sameReason := func(other result.Wait) bool {
				return other.Kind == w.Kind && (other.Detail == w.Detail || w.Kind == result.WaitQueue)
			}
			held := h.Permits * w.Share
			// A wait for a remote cluster is ordinary too, unless it takes far longer than the largest holder.
			ordinary := w.Kind == result.WaitWork || w.Kind == result.WaitRemote && w.Longest < 2*b.Holders[0].Longest
			// A rare wait after which searches end no later than the holder's others is one that they all pass.
			inPassing := w.Share < notable && w.Longest <= (1+notable)*h.Waits[0].Longest
			if ordinary || inPassing || held <= negligible || slices.ContainsFunc(named, sameReason) {
				continue
			}
			rank := slices.Index(precedence, w.Kind)
			if rank >= bestRank {
				continue
			}
			bestRank = rank
			holder, stuck, found = i, w, true
		}
	}
	return holder, stuck, found
}

// withOneQueue merges the waits in search queues into the most common of them. A queue takes a while to
// drain after slow shards have filled it, and that is no second cause.
func withOneQueue(waits []result.Wait) (merged []result.Wait) {
	isQueue := func(w result.Wait) bool { return w.Kind == result.WaitQueue }
	for _, w := range waits {
		if i := slices.IndexFunc(merged, isQueue); i >= 0 && isQueue(w) {
			merged[i].Share += w.Share
			merged[i].Longest = max(merged[i].Longest, w.Longest)
		} else {
			merged = append(merged, w)
		}
	}
	slices.SortStableFunc(merged, func(a, b result.Wait) int { return cmp.Compare(b.Share, a.Share) })
	return merged
}
