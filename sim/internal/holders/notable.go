package holders

import (
	"cmp"
	"slices"

	"github.com/wlmsim/wlmsim/sim/result"
)

const (
	// notable is the smallest fraction that a description mentions. If a load holds 20 permits, a second
	// wait, retries or clients that gave up must account for 3 of them. Likewise, a fault must explain
	// 300 ms of a permit that was held for 2 s.
	notable = 0.15
	// minStuckPermits and minStuckShare decide whether stuck permits are mentioned in addition to the
	// largest holder's waits. One stuck permit matters under a limit of 5, if it was stuck at more than
	// half of the 429s. Under a limit of 100, more than 4 must be stuck on average.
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
			// A wait for a remote cluster is ordinary too, unless it is long. If the largest holder keeps
			// its permits for up to 1 s, a remote search counts as stuck from 2 s.
			ordinary := w.Kind == result.WaitWork || w.Kind == result.WaitRemote && w.Longest < 2*b.Holders[0].Longest
			// Suppose that 5% of a holder's permits are seen in a queue, and are held for up to 1.1 s, against
			// 1 s for its most common wait. They are not stuck: all its searches pass through that queue.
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
