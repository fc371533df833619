package bubble

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
)

// Goroutine describes a goroutine of a bubble.
type Goroutine struct {
	ID int
	// State is what the goroutine waits for, in the words of the runtime, such as
	// "select" or "chan receive".
	State string
	// Entry is the function that the goroutine was started with. At is the innermost
	// function in which it is blocked, and Line its file and line. Both leave out
	// functions of the standard library that start goroutines or wait.
	Entry    string
	At, Line string
}

// String returns the goroutine in one line.
func (g Goroutine) String() string {
	return fmt.Sprintf("goroutine %d: %s, blocked in %s (%s): %s", g.ID, g.Entry, g.At, g.Line, g.State)
}

// Goroutines returns the goroutines of the bubble with an [ID], or for 0 those of all bubbles, in
// the order of their start. It leaves out those that this package and package testing started,
// and stops the process for as long as a dump of all stacks takes.
func Goroutines(id uint64) []Goroutine {
	var found []Goroutine
	for stack := range strings.SplitSeq(allStacks(), "\n\n") {
		if own := bubbleID(stack); own == 0 || id != 0 && own != id {
			continue
		}
		if g, ok := parse(stack); ok {
			found = append(found, g)
		}
	}
	slices.SortFunc(found, func(a, b Goroutine) int { return cmp.Compare(a.ID, b.ID) })
	return found
}

// bubbleID returns the number of the bubble in the first line of a stack, or 0.
func bubbleID(stack string) uint64 {
	header, _, _ := strings.Cut(stack, "\n")
	_, rest, _ := strings.Cut(header, "synctest bubble ")
	// The number need not end the line: Go 1.27 prints the goroutine's profiler labels after it.
	var id uint64
	_, _ = fmt.Sscanf(rest, "%d", &id) // 0 outside of a bubble
	return id
}

// parse parses the stack of a goroutine. It returns false if the text is not a stack,
// or if the goroutine only waits for the function of Run.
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
	// Below the function of Run there are two frames of this package.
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
	state, _, _ := strings.Cut(rest, ",")
	return Goroutine{ID: id, State: strings.TrimSuffix(state, " (durable)")}, true
}

// frame is a call in a stack.
type frame struct{ function, line string }

// machinery reports whether this package or package testing made the call to enter the
// bubble.
func (f frame) machinery() bool {
	const own = "github.com/wlmsim/wlmsim/sim/bubble."
	return strings.HasPrefix(f.function, own+"(*bubbled).") ||
		strings.HasPrefix(f.function, "testing.tRunner") ||
		strings.HasPrefix(f.function, "testing/synctest.testingSynctestTest")
}

// waiting reports whether the call is in a waiting function of the standard library,
// or in its replacement. Its caller says more.
func (f frame) waiting() bool {
	prefixes := []string{
		"runtime.", "sync.", "time.", "internal/", "testing/synctest.",
		"github.com/wlmsim/wlmsim/internal/preempt", "github.com/wlmsim/wlmsim/internal/synctest/unseeded.",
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
