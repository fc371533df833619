package traffic

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/internal/searchlog"
)

// removeDuplicates keeps a search from counting twice when several files are imported. It returns an error
// if two files seem to record the same searches, such as a node's text and JSON slow logs. If files
// overlap only in part, it removes the repeated searches from the later file.
func (t *Traffic) removeDuplicates(files []logFile) error {
	if len(files) == 1 {
		return nil
	}
	for i, a := range files {
		files[i].from, files[i].to = a.period()
		for _, b := range files[:i] {
			if a.duplicates(b) {
				return fmt.Errorf(
					"%s and %s seem to record the same searches, which would count twice: import one of them",
					b.path, a.path)
			}
		}
	}
	for i, a := range files {
		for _, b := range files[:i] {
			t.Defects.Overlap += a.removeCopies(b)
		}
	}
	return nil
}

// overlaps reports whether two files share at least half of the shorter one's period.
func (a logFile) overlaps(b logFile) bool {
	startA, endA := a.Searches[0].Start, a.Searches[len(a.Searches)-1].Start
	startB, endB := b.Searches[0].Start, b.Searches[len(b.Searches)-1].Start
	return min(endA, endB)-max(startA, startB) >= min(endA-startA, endB-startB)/2
}

func (a logFile) duplicates(b logFile) bool {
	x, y := a.Searches[0], b.Searches[0]
	if a.Format != b.Format {
		return a.overlaps(b) && (x.Node == y.Node || x.Node == 0 || y.Node == 0)
	}
	// Start times are compared relative to each file's first search, because a node's text and JSON slow
	// logs can use different time zones.
	same := func(p, q searchlog.Search) bool {
		return p.Start-x.Start == q.Start-y.Start && p.Duration == q.Duration && p.Node == q.Node
	}
	if strings.TrimSuffix(a.path, ".gz") == strings.TrimSuffix(b.path, ".gz") {
		return true
	}
	offset := x.Start - y.Start
	isZoneOffset := offset%(15*time.Minute) == 0 && offset.Abs() <= 14*time.Hour
	return x.Node != 0 && isZoneOffset && slices.EqualFunc(a.Searches, b.Searches, same)
}

// asLogged undoes the adjustments that were made when a search was read, so that the same log line gives
// equal values in two files. In particular, Start becomes the line's timestamp again.
func (f logFile) asLogged(s searchlog.Search) searchlog.Search {
	if s.Stamp == searchlog.AtEnd {
		s.Start += max(0, s.Duration)
	}
	s.Start = s.Start.Truncate(f.Spread)
	s.Stamp = searchlog.AtEither
	// A slow log's X-Opaque-Id may be treated as the user in one file and not in another, so users are
	// left out of the comparison.
	if f.Format == searchlog.SlowLog {
		s.User = 0
	}
	return s
}

// period returns the earliest and the latest timestamp in the log file.
func (f logFile) period() (from, to time.Duration) {
	from, to = math.MaxInt64, math.MinInt64
	for _, s := range f.Searches {
		at := f.asLogged(s).Start
		from, to = min(from, at), max(to, at)
	}
	return from, to
}

// removeCopies deletes each search of f that is also in the file earlier, and returns how many it deleted. Such
// copies come from two downloads of a growing log, for example. It deletes nothing unless nearly all lines match in
// the period that both files cover, because the logs of two different nodes can have a few equal lines by chance.
func (f logFile) removeCopies(earlier logFile) int {
	from, to := max(f.from, earlier.from), min(f.to, earlier.to)
	if from > to || from == to && f.Spread > 0 {
		return 0
	}

	var copies []int
	matched := make([]bool, len(earlier.Searches))
	others := 0
	for i := 0; i < len(f.Searches) && others <= 10+len(copies)/10; i++ {
		s := f.asLogged(f.Searches[i])
		if s.Start < from || s.Start > to {
			continue
		}
		if twin := earlier.find(s, f.Searches[i].Start, matched); twin >= 0 {
			matched[twin] = true
			copies = append(copies, i)
		} else if s.Start > from && s.Start < to {
			others++
		}
	}

	tolerated := len(copies) / 10
	if f.from%time.Second == 0 && f.to%time.Second == 0 {
		// If timestamps are whole seconds, most lines of a quiet node equal some line of a busy node by
		// chance. So fewer mismatches are tolerated, and those of both files are counted.
		tolerated = len(copies) / 100
		others += earlier.countUnmatched(matched, from, to)
	}
	if others > tolerated {
		return 0
	}

	for _, i := range copies {
		f.Searches[i].Start = searchlog.Dropped
	}
	f.Searches = searchlog.WithoutDropped(f.Searches)
	return len(copies)
}

// countUnmatched counts the searches that were logged strictly between from and to, and have no duplicate
// in the other file. matched[i] is true if search i has a duplicate.
func (f logFile) countUnmatched(matched []bool, from, to time.Duration) (n int) {
	for i, s := range f.Searches {
		if at := f.asLogged(s).Start; !matched[i] && at > from && at < to {
			n++
		}
	}
	return n
}

// find looks in f for a duplicate of a search from another file, and returns its position or -1. line is
// that search as [logFile.asLogged] returns it, and start is its start time. Positions that are true in
// matched are skipped.
func (f logFile) find(line searchlog.Search, start time.Duration, matched []bool) int {
	i, _ := slices.BinarySearchFunc(f.Searches, start-f.Spread, func(s searchlog.Search, t time.Duration) int {
		return cmp.Compare(s.Start, t)
	})
	for ; i < len(f.Searches) && f.Searches[i].Start <= start+f.Spread; i++ {
		if !matched[i] && f.asLogged(f.Searches[i]) == line {
			return i
		}
	}
	return -1
}
