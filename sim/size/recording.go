package size

import (
	"cmp"
	"reflect"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/sim/internal/recorded"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// readRecording notes whether a recording had 429s, and undoes the split of its loads. plain is the file without
// the --set options.
//
// The recorder splits off the users who got no 429, so that a run can expect that of them. But a lower limit may
// throttle them most, so a goal without them could be met by too low a limit. A spared load stays apart only if
// an option names it, or an edit has made it another kind of client.
func (q *Question) readRecording(plain *scenario.File) {
	if !recorded.Is(plain) {
		return
	}
	q.recordedWith429s = recorded.WasThrottled(plain)

	options := strings.Join(slices.Concat(q.options.Goals, q.options.Set), "\n")
	for _, part := range plain.Load {
		whole := indexOfLoad(plain, recorded.OriginOf(part.Name))
		if whole < 0 || strings.Contains(options, part.Name) || !isSameClient(plain.Load[whole], part) {
			continue
		}
		name := plain.Load[whole].Name
		if joined, ok := joinLoads(q.file, name, part.Name); ok {
			q.file = joined
			q.recordingNotes.add("Load %q includes load %q, unless a goal names that.", name, part.Name)
		}
	}
}

func indexOfLoad(f *scenario.File, name string) int {
	return slices.IndexFunc(f.Load, func(l scenario.Load) bool { return l.Name == name })
}

// isSameClient reports whether two loads of a recording differ only in what follows from their searches.
func isSameClient(a, b scenario.Load) bool {
	b.Name, b.Trace, b.Size = a.Name, a.Trace, a.Size
	return reflect.DeepEqual(a, b)
}

// joinLoads returns a copy of f in which the load whole also sends the searches of the load part, which is gone.
// It fails if f lacks either load, or something other than a recorded expectation refers to part.
func joinLoads(f *scenario.File, whole, part string) (_ *scenario.File, ok bool) {
	to, from := indexOfLoad(f, whole), indexOfLoad(f, part)
	if to < 0 || from < 0 {
		return nil, false
	}
	rows := slices.Concat(f.Trace(whole), f.Trace(part))
	slices.SortStableFunc(rows, func(a, b scenario.Traced) int { return cmp.Compare(a.At, b.At) })
	f = f.WithTrace(f.Load[to].Trace, rows)
	if f.Load[from].Size == nil { // Some of the searches fetch hits.
		f.Load[to].Size = nil
	}
	f.Load = slices.Delete(f.Load, from, from+1)

	// Expectations are ignored, but must name a load that exists.
	rename := func(e *scenario.Expression) {
		*e = scenario.Expression(strings.ReplaceAll(string(*e), "load."+part+".", "load."+whole+"."))
	}
	for i := range f.Expect {
		rename(&f.Expect[i].Always)
	}
	for _, s := range f.Steps {
		for i := range s.Expect {
			rename(&s.Expect[i])
		}
	}

	f, err := f.Set()
	return f, err == nil
}

// recordingWarnings warns of a recording whose clients got 429s. A client that waits for each response then sends
// more, and one that backs off sends less. Five clients under a limit of 3 have seemed to need a limit of 134.
func (e *explanation) recordingWarnings() (all sentences) {
	if e.q.recordedWith429s {
		all.add("Warning: 429s may have shaped the recorded traffic, so this answer can be far too high or too low; " +
			"record without a limit.")
	}
	return all
}
