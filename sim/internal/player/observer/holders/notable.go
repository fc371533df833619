package holders

import (
	"cmp"
	"slices"

	"github.com/wlmsim/wlmsim/sim/result"
)

const (
	// notable is the fraction below which a description leaves out most details. For example, if a load holds 20
	// permits, its retries are mentioned only if they hold at least 3 of them. The same goes for its clients that
	// gave up, and for its second most common wait, unless [findStuck] selects that wait. Likewise, a fault must
	// explain 300 ms of a permit that was held for 2 s.
	notable = 0.15
	// minStuckPermits and minStuckShare decide whether a description mentions stuck permits (see [findStuck]) in
	// addition to the largest holder's waits. The mean number of stuck permits per 429 must exceed both
	// minStuckPermits and this share of the limit. Under a limit of 5, one permit is enough if it was stuck at more
	// than half of the 429s. Under a limit of 100, more than 4 must be stuck on average.
	minStuckPermits = 0.5
	minStuckShare   = 0.04
)

// mainWaits returns a holder's most common wait. It adds the second most common wait if that accounts for a
// [notable] fraction of the holder's permits.
func mainWaits(h *result.Holder) []result.Wait {
	waits := withOneQueue(h.Waits)
	if len(waits) > 1 && waits[1].Share >= notable {
		return waits[:2]
	}
	return waits[:min(1, len(waits))]
}

// findStuck looks for permits that were stuck, which means that their searches waited for something other than
// ordinary work. It skips the waits in named, which the description mentions already. It returns the wait, and the
// index of its holder in b.Holders. If several waits qualify, it takes the first in [precedence], and among those
// the wait of the largest holder.
//
// Describing only the largest holder could miss the cause. A steady load can hold most of a bucket all day, and
// the 429s begin only when a few other searches hang.
func findStuck(b *result.FullBucket, named []result.Wait) (holder int, stuck result.Wait, found bool) {
	negligible := max(minStuckPermits, minStuckShare*b.Limit)
	bestRank := len(precedence)
	for i, h := range b.Holders {
		for _, w := range withOneQueue(h.Waits) {
			sameReason := func(other result.Wait) bool {
				return other.Kind == w.Kind && (other.Detail == w.Detail || w.Kind == result.WaitQueue)
			}
			held := h.Permits * w.Share
			// Skip ordinary work. A wait for a remote cluster counts as ordinary work too, unless its permits are
			// held at least twice as long as those of the holder with the most permits.
			ordinary := w.Kind == result.WaitWork || w.Kind == result.WaitRemote && w.Longest < 2*b.Holders[0].Longest
			// Ignore a rare wait if it hardly prolongs its permits. Suppose that 5% of a holder's permits are seen
			// in a queue, and are held for up to 1.1 s, while those with its most common wait are held for up to 1
			// s. The permits in the queue are then not stuck, since all of the holder's searches just pass through
			// that queue.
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

// withOneQueue returns the waits, the most common first, with all waits in search queues merged into the most
// common of them. A queue that slow shards have filled takes a while to drain after that fault has ended. Without
// the merge, the queue during the fault and the queue after it would look like two causes.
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
