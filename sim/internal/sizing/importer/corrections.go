package importer

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/wlmsim/wlmsim/internal/searchlog"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// The functions in this file change the list of searches in place, since a second copy of a long log might
// not fit in memory.

// correct repairs two defects of logs: it merges retries with their first attempt, and gives scroll
// requests an index. It also counts the 429s, 502s, 503s and multi-searches, which can make a limit come
// out too low.
func (r *Requests) correct() {
	r.distortions.count(scenario.LogRetries, countIf(r.searches, func(s *searchlog.Search) bool { return s.Status429 }))
	r.searches = mergeRetries(r.searches)
	r.placeScrollPages()
	r.noteUnserved()
	isMultiSearch := func(s *searchlog.Search) bool { return s.Kind == searchlog.MultiSearch }
	r.distortions.count(scenario.LogMultiSearches, countIf(r.searches, isMultiSearch))
}

// A request counts as the retry of a 429 if it starts between minBackoff and maxBackoff after the throttled
// request. A request that starts sooner is more likely part of the same burst, unless its client is known to retry
// that soon; see [shortestBackoffs].
const (
	minBackoff = 20 * time.Millisecond
	maxBackoff = 10 * time.Second
)

// retryKey has the fields that are the same in a retry and in its first attempt; see [mergeRetries].
type retryKey struct {
	user, index searchlog.Name
	kind        searchlog.Kind
}

// mergeRetries replaces a request that got a 429 and its retries by a single search. A retry is the next
// request of the same user, index and kind after a plausible backoff. The merged search has the start time
// and the 429 mark of the first attempt, and the duration of the last.
func mergeRetries(searches []searchlog.Search) []searchlog.Search {
	type throttled struct {
		first *searchlog.Search
		last  time.Duration
	}
	backoffs := shortestBackoffs(searches)
	waiting := map[retryKey][]throttled{}

	for i := range searches {
		s := &searches[i]
		key := retryKey{s.User, s.Index, s.Kind}
		queue := waiting[key]
		attempt := throttled{s, s.Start}
		if len(queue) == 0 && !s.Status429 {
			continue
		}

		for len(queue) > 0 && s.Start-queue[0].last > maxBackoff {
			queue = queue[1:]
		}
		if len(queue) > 0 && s.Start-queue[0].last >= cmp.Or(backoffs[key], minBackoff) {
			attempt.first = queue[0].first
			queue = queue[1:]
			merged := *s
			merged.Start = attempt.first.Start
			merged.Node = cmp.Or(attempt.first.Node, s.Node)
			merged.Status429 = true
			*attempt.first = merged
			s.Start = searchlog.Dropped
		}

		if s.Status429 {
			queue = append(queue, attempt)
		}
		waiting[key] = queue
	}
	return searchlog.WithoutDropped(searches)
}

// shortestBackoffs estimates how soon each client can retry after a 429, to recognize clients that retry
// sooner than minBackoff. If a node serves a request right after returning a 429 to the same client, that
// request is probably a retry: another request of the same burst would have been throttled too.
func shortestBackoffs(searches []searchlog.Search) map[retryKey]time.Duration {
	backoffs := map[retryKey]time.Duration{}
	last429 := map[retryKey]*searchlog.Search{}
	for i := range searches {
		s := &searches[i]
		key := retryKey{s.User, s.Index, s.Kind}
		if s.Status429 {
			last429[key] = s
		} else if last := last429[key]; last != nil && last.Node == s.Node {
			backoffs[key] = min(cmp.Or(backoffs[key], minBackoff), 1+(s.Start-last.Start)/2)
		}
	}
	return backoffs
}

// maxOpenScrolls is how many of a user's most recent scrolls are considered when looking for the scroll
// that a page request belongs to.
const maxOpenScrolls = 64

// placeScrollPages fills in the index and group of scroll page requests, whose URL names no index. A page
// is assigned to the same user's scroll whose previous response is nearest in time. If the log does not
// show which searches opened a scroll, any search of that user is a candidate.
func (r *Requests) placeScrollPages() {
	// opener maps each user who scrolls to the kind of search that starts a scroll: OpensScroll if the log
	// marks such searches, and Plain otherwise.
	opener := map[searchlog.Name]searchlog.Kind{}
	for i := range r.searches {
		if s := &r.searches[i]; s.Kind == searchlog.OpensScroll {
			opener[s.User] = searchlog.OpensScroll
		} else if s.Kind == searchlog.ScrollPage {
			opener[s.User] = cmp.Or(opener[s.User], searchlog.Plain)
		}
	}

	scrolls := map[searchlog.Name][]*searchlog.Search{}
	placed := 0
	unknown := 0
	for i := range r.searches {
		s := &r.searches[i]
		open := scrolls[s.User]
		switch kind, scrolling := opener[s.User]; {
		case scrolling && s.Kind == kind:
			scrolls[s.User] = append(open[max(0, len(open)+1-maxOpenScrolls):], s)
		case s.Kind != searchlog.ScrollPage || s.Index != 0:
		case len(open) == 0:
			unknown++
		default:
			gap := func(last *searchlog.Search) time.Duration { return (last.Start + last.Duration - s.Start).Abs() }
			last := slices.MinFunc(open, func(a, b *searchlog.Search) int { return cmp.Compare(gap(a), gap(b)) })
			s.Index, s.Group = last.Index, cmp.Or(s.Group, last.Group)
			open[slices.Index(open, last)] = s
			placed++
		}
	}

	r.distortions.count(scenario.LogScrollPages, placed)
	r.distortions.count(scenario.LogUnknownScrolls, unknown)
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
