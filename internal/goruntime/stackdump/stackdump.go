package stackdump

import (
	"cmp"
	"fmt"
	"path"
	"runtime"
	"slices"
	"strconv"
	"strings"
)

// Summary says where a goroutine is. It has the same fields as bubble.Goroutine, where they are documented.
type Summary struct {
	ID       int
	State    string
	Entry    string
	At, Line string
}

// Goroutine is one goroutine of a dump.
type Goroutine struct {
	Summary
	// Bubble is the number of its synctest bubble, or 0. Go takes a goroutine out of its bubble while it
	// starts or assists a garbage collection.
	Bubble uint64
	frames []frame
}

// Calls reports whether a function is on the goroutine's stack, given its full name.
func (g Goroutine) Calls(function string) bool {
	return slices.ContainsFunc(g.frames, func(f frame) bool { return f.function == function })
}

// All returns the goroutines of the process at one moment, sorted by ID. It leaves out a goroutine whose innermost
// call is one of the functions with which package testing or package bubble runs a test or a bubble. The whole
// process stops during the dump.
func All() []Goroutine {
	var found []Goroutine
	for stack := range strings.SplitSeq(allStacks(), "\n\n") {
		if g, ok := parse(stack); ok {
			found = append(found, g)
		}
	}
	slices.SortFunc(found, func(a, b Goroutine) int { return cmp.Compare(a.ID, b.ID) })
	return found
}

const (
	// typicalStack is the number of bytes to allow for each goroutine's stack trace. It is enough for most, which
	// matters because the whole dump has to be repeated if the buffer is too small.
	typicalStack = 2 << 10
	// maxStacks bounds the stacks of all goroutines. 64 MiB are enough for about 50,000.
	maxStacks = 64 << 20
)

// allStacks returns the stacks of all goroutines of the process.
func allStacks() string {
	for size := runtime.NumGoroutine() * typicalStack; ; size *= 4 {
		buf := make([]byte, min(size, maxStacks))
		if n := runtime.Stack(buf, true); n < len(buf) || size >= maxStacks {
			return string(buf[:n])
		}
	}
}

// BubbleID returns the number of the bubble in the first line of a stack, or 0.
func BubbleID(stack string) uint64 {
	header, _, _ := strings.Cut(stack, "\n")
	_, rest, _ := strings.Cut(header, "synctest bubble ")
	// The number need not end the line: Go 1.27 prints the goroutine's profiler labels after it.
	var id uint64
	_, _ = fmt.Sscanf(rest, "%d", &id) // 0 outside of a bubble
	return id
}

// parse parses the stack of a goroutine. It returns false if the text is not a stack, or if the innermost call is
// one of the functions that run a test or a bubble; see [frame.machinery].
func parse(stack string) (Goroutine, bool) {
	lines := strings.Split(strings.TrimSpace(stack), "\n")
	g, ok := parseHeader(lines[0])
	if !ok {
		return Goroutine{}, false
	}
	frames := parseFrames(lines[1:])
	if len(frames) == 0 || frames[0].machinery() {
		return Goroutine{}, false
	}
	g.Bubble, g.frames = BubbleID(lines[0]), frames

	// Drop the outer frames with which package bubble or package testing has called the goroutine's own function.
	own := slices.IndexFunc(frames, frame.machinery)
	if own > 0 {
		frames = frames[:own]
	}
	if rest := slices.DeleteFunc(slices.Clone(frames), frame.waiting); len(rest) > 0 {
		frames = rest
	}
	at, entry := frames[0], frames[len(frames)-1]
	g.Entry, g.At, g.Line = entry.function, at.function, at.line
	return g, true
}

// parseHeader parses "goroutine 12 [chan receive (durable), synctest bubble 3]:".
func parseHeader(line string) (Goroutine, bool) {
	number, rest, ok := strings.Cut(strings.TrimPrefix(line, "goroutine "), " [")
	id, err := strconv.Atoi(number)
	if !ok || err != nil {
		return Goroutine{}, false
	}
	details, _, _ := strings.Cut(rest, "]")
	state, _, _ := strings.Cut(details, ",")
	return Goroutine{ID: id, State: strings.TrimSuffix(state, " (durable)")}, true
}

// frame is a call in a stack.
type frame struct{ function, line string }

// machinery reports whether the frame is one of the functions with which package bubble or package testing runs a
// bubble or a test.
func (f frame) machinery() bool {
	const own = "github.com/wlmsim/wlmsim/internal/goruntime/bubble."
	return strings.HasPrefix(f.function, own+"(*bubbled).") ||
		strings.HasPrefix(f.function, "testing.tRunner") ||
		strings.HasPrefix(f.function, "testing/synctest.testingSynctestTest")
}

// waiting reports whether the frame is in low-level code for waiting or for atomics, such as package sync, or in
// this module's replacements for such packages. A summary skips these frames, because their caller says more about
// what the goroutine waits for.
func (f frame) waiting() bool {
	prefixes := []string{
		"runtime.", "sync.", "sync/atomic.", "time.", "internal/", "testing/synctest.",
		"github.com/wlmsim/wlmsim/internal/preempt",
	}
	for _, prefix := range prefixes {
		if strings.HasPrefix(f.function, prefix) {
			return true
		}
	}
	return false
}

// parseFrames parses pairs of lines: a call, and its file and line after a tab.
func parseFrames(lines []string) []frame {
	var frames []frame
	for i := 0; i+1 < len(lines); i += 2 {
		if strings.HasPrefix(lines[i], "created by ") {
			break
		}
		function := lines[i]
		if open := strings.LastIndexByte(function, '('); open > 0 {
			function = function[:open]
		}
		place, _, _ := strings.Cut(strings.TrimSpace(lines[i+1]), " ")
		frames = append(frames, frame{function: function, line: path.Base(place)})
	}
	return frames
}
