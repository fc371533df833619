package searchlog

import (
	"fmt"
	"runtime/debug"

	"github.com/wlmsim/wlmsim/internal/memwatch"
)

// manySearches is the number of searches from which a slice of them is large enough to need care: see
// [reader.hasRoom] and [Reclaim].
const manySearches = 500_000

// bytesPerSearch is the memory that each search needs: 56 bytes for a [Search], and 112 for the row of a trace that
// callers make from it.
const bytesPerSearch = 56 + 112

// hasRoom reports whether another search fits in memory, and grows r.Searches if it is full. If the search does not
// fit, hasRoom makes all further reads of the file fail with an error that says so. It also returns false if this
// pass over the file has already been aborted for another reason.
func (r *reader) hasRoom() bool {
	n := len(r.Searches)
	if n < cap(r.Searches) || r.source.err != nil {
		return r.source.err == nil
	}
	if n < manySearches {
		// Double the slice. With append's steps of a quarter, each search would be copied about four times.
		r.Searches = append(make([]Search, 0, min(2*n+1, manySearches)), r.Searches...)
		return true
	}

	// Estimate the final number of searches from the fraction of the file that has been read, and grow the slice
	// to that length at once. Growing it in small steps would copy gigabytes.
	const margin, maxFactor = 1.03, 25
	expected := max(n+n/4, int(float64(n)*min(margin/r.source.fraction(), maxFactor)))
	if memwatch.CheckRoom(int64(expected)*bytesPerSearch) != nil {
		expected = n + n/4 // Grow by less. The rest of the file may hold fewer searches than estimated.
	}
	if err := memwatch.CheckRoom(int64(n) * bytesPerSearch); err != nil {
		r.source.err = fmt.Errorf("after %d searches: %w; use a shorter period", n, err)
		return false
	}
	Reclaim(n)
	r.Searches = append(make([]Search, 0, expected), r.Searches...)
	return true
}

// Reclaim frees unused memory if a slice for this many searches is large. Call it before allocating that slice.
// The runtime would collect garbage only after the allocation, too late to lower the peak memory use.
func Reclaim(searches int) {
	if searches >= manySearches {
		debug.FreeOSMemory()
	}
}
