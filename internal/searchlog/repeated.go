package searchlog

import (
	"slices"
	"time"
)

// countRepeated counts the searches that appear twice because overlapping files were concatenated. It looks for a
// place where the time jumps back, and the preceding searches then follow again. searches must be in the order of
// their lines.
func countRepeated(searches []Search) (n int) {
	const (
		beyondChance = 20 // This many equal searches in a row are no coincidence.
		maxJumps     = 20 // Stop after this many jumps back in time. Each costs a scan, and an unsorted log has many.
	)
	for i, jumps := 1, 0; i < len(searches) && jumps < maxJumps; i++ {
		if searches[i-1].Start-searches[i].Start < time.Second {
			continue
		}
		jumps++
		first := slices.Index(searches[:i], searches[i])
		if first < 0 {
			continue
		}
		length := min(i-first, len(searches)-i)
		if length >= beyondChance && slices.Equal(searches[first:first+length], searches[i:i+length]) {
			n += length
		}
	}
	return n
}
