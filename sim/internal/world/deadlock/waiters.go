package deadlock

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/wlmsim/wlmsim/internal/goruntime/bubble"
	"github.com/wlmsim/wlmsim/internal/preempt"
)

const module = "github.com/wlmsim/wlmsim/"

// Waiters describes where the goroutines of the bubble wait, as in [Error.Waiters]. It leaves out the idle ones.
func (w *Watch) Waiters() string { return describe(bubble.Goroutines(w.bubble.Load()), inInjectedWait) }

// Goroutines says where all goroutines of the bubble wait, including the idle loops of the nodes.
func (w *Watch) Goroutines() []string {
	return linesOf(slices.DeleteFunc(bubble.Goroutines(w.bubble.Load()), active))
}

// describe returns a line for each goroutine that waits for a mutex, and then for each that [suspect] selects. If
// there is neither kind, it lists the goroutines that fallback selects.
func describe(all []bubble.Goroutine, fallback func(bubble.Goroutine) bool) string {
	irrelevant := func(g bubble.Goroutine) bool { return !waitsForMutex(g) && !suspect(g) }
	shown := slices.DeleteFunc(slices.Clone(all), irrelevant)
	if len(shown) == 0 {
		shown = slices.DeleteFunc(slices.Clone(all), func(g bubble.Goroutine) bool { return !fallback(g) })
	}
	var text strings.Builder
	for _, line := range linesOf(shown) {
		text.WriteString("\n" + line)
	}
	return text.String()
}

// inInjectedWait reports whether a goroutine is blocked by the code that injects faults and schedules.
func inInjectedWait(g bubble.Goroutine) bool {
	return hasPrefix(g.At, module+"sim/internal/world.", module+"sim/explore.") && hasPrefix(g.State, "select", "chan ")
}

// linesOf returns a sorted line for each goroutine. Equal lines are merged.
func linesOf(shown []bubble.Goroutine) []string {
	counts := map[string]int{}
	for _, g := range shown {
		line := fmt.Sprintf("waiting in %s: %s", g.State, position(g.At, g.Line))
		if waitsForMutex(g) {
			line = "waiting for a mutex: " + position(g.At, g.Line)
		}
		if holder, known := preempt.HolderFor(g.ID); known {
			line += fmt.Sprintf(", locked by %s at %s", path.Base(holder.Function), preempt.Position(holder))
		}
		counts[line]++
	}
	lines := slices.Sorted(maps.Keys(counts))
	for i, line := range lines {
		if counts[line] > 1 {
			lines[i] += fmt.Sprintf(" (%d goroutines)", counts[line])
		}
	}
	return lines
}

// suspect reports whether a goroutine is blocked in the code of a node or a test, and not in the
// loop in which it awaits work.
func suspect(g bubble.Goroutine) bool {
	name := strings.TrimPrefix(g.At, module)
	library := hasPrefix(g.At,
		"github.com/hashicorp/", "go.etcd.io/", "net/", "net.", "io.", "context.", "testing", "internal/")
	simulator := hasPrefix(name,
		"internal/goruntime/bubble.", "sim/explore.", "sim/internal/world.", "sim/netsim.",
		"sim/internal/player.", "sim/internal/player/")
	idle := g.At == g.Entry && hasPrefix(g.State, "select", "sleep", "chan receive") ||
		hasPrefix(name, "sim/node.(*Node).await", "cluster/replica.(*transport).sleep")
	// Ignore an iter.Pull iterator that waits for its caller, and a caller that waits for its iterator. If the
	// other side is stuck, that side is listed instead.
	inIterator := hasPrefix(g.State, "coroutine")
	return !library && !simulator && !idle && !inIterator && !active(g)
}

// position returns a function with its file and line. The file of one of this module's functions
// is relative to the module's root.
func position(function, line string) string {
	if name, own := strings.CutPrefix(function, module); own {
		dir, _, _ := strings.Cut(name, ".")
		line = dir + "/" + line
	}
	return path.Base(function) + " at " + line
}
