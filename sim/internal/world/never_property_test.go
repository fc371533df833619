package world_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/goruntime/exact"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/result"
)

// A repeated step is the naive way to watch a condition. It needs a run of its own, because each step makes the
// observer evaluate every "never".
func TestNeverDoesNotPassIfASampleFindsItTrue(t *testing.T) {
	if !exact.Enabled {
		t.Skip("only a build with the overlay repeats a run exactly")
	}
	seed, wanted := testenv.Seed(t), testenv.Iterations(4, 200)
	foundTrue := 0
	for compared := 0; compared < wanted; seed++ {
		g := neverGenerator{Rand: rand.New(rand.NewPCG(seed, 0))}
		file := g.scenario()

		// In both runs, the last step is at 5s. The second run has each condition twice, in two spellings.
		sampled := file + "  - at: 0s\n    every: 100ms\n    times: 51\n    expect:\n"
		watched := file + "  - {at: 5s, expect: 1 == 1}\nexpect:\n"
		var conditions []condition
		for len(conditions) < 40 {
			if c := g.condition(2); !c.meansEnd {
				conditions = append(conditions, c)
				sampled += fmt.Sprintf("      - %q\n", "not ("+c.text+")")
				watched += fmt.Sprintf("  - never: %q\n  - never: %q\n", c.text, cmp.Or(c.swapped, "false"))
			}
		}

		samples, nevers := run(t, sampled), run(t, watched)
		if !reflect.DeepEqual(samples.Loads, nevers.Loads) {
			continue // A sample has changed the order of two threads that were due at its instant.
		}
		compared++
		verdicts := lastChecks(nevers, 2*len(conditions))
		for i, sample := range lastChecks(samples, len(conditions)) {
			never, swapped := verdicts[2*i], verdicts[2*i+1]
			reproducer := file + "expect:\n  - never: " + conditions[i].text
			if sample.Verdict == check.Failed {
				foundTrue++
				require.NotEqual(t, check.Passed, never.Verdict, "%s\n%s", sample.Message, reproducer)
			}
			if conditions[i].swapped != "" {
				require.Equal(t, never.Verdict == check.Failed, swapped.Verdict == check.Failed,
					"the order of the operands decides: %s%s\n%s", never.Message, swapped.Message, reproducer)
			}
		}
	}
	require.Positive(t, foundTrue)
}

// lastChecks returns the checks of the last n lines of a file that have one.
func lastChecks(r *result.Result, n int) []result.Check {
	checks := slices.SortedStableFunc(slices.Values(r.Checks), func(a, b result.Check) int { return a.Line - b.Line })
	return checks[len(checks)-n:]
}

// neverGenerator draws a scenario, and then conditions about it.
type neverGenerator struct {
	*rand.Rand
	hasQueue, hasResourceLimit bool
}

// number is a numeric expression.
type number struct {
	text    string
	isTotal bool // The value falls only if a counter is reset.
	scale   int  // a value that it may reach
}

// condition is a boolean expression.
type condition struct {
	text string
	// meansEnd is set if the manual lets a "never" test the condition only at the end of the run. opposite is the
	// same for its negation.
	meansEnd, opposite bool
	swapped            string // If the condition is an "and", this has its operands in the other order.
}

func (g *neverGenerator) oneOf(texts ...string) string { return texts[g.IntN(len(texts))] }

// scenario returns a file that ends within its list of steps.
func (g *neverGenerator) scenario() string {
	limit := fmt.Sprintf("node_limit: %d", 1+g.IntN(4))
	feature := g.oneOf("queue: 4", "queue: 8", "shared_limit: 2", "by: username", "resiliency_mode: monitor", "resource_limits: {memory: 0.1}")
	g.hasQueue, g.hasResourceLimit = strings.HasPrefix(feature, "queue"), strings.HasPrefix(feature, "resource")
	profile := g.oneOf("3.10", "3.11")
	if g.hasQueue {
		profile = "3.11"
	}
	file := fmt.Sprintf("profile: %q\nseed: %d\n", profile, g.IntN(1000))
	file += fmt.Sprintf("cluster: {managers: 1, data: 2, latency: %s, indices: {logs: {shards: 2, replicas: 1, memory: 0.04}}}\n",
		g.oneOf("1ms", "1ms..30ms", "20ms..120ms"))
	file += fmt.Sprintf("groups: {g: {%s, %s}, h: {%[1]s, %[2]s}}\nload:\n", limit, feature)
	for _, start := range []string{"a: {group: g, user: alice", "b: {user: bob, group: " + g.oneOf("g", "h") + ", from: " + g.oneOf("0s", "1s", "2s")} {
		file += fmt.Sprintf("  %s, via: %s, for: 3s, rate: %d/s, takes: %s%s}\n", start, g.oneOf("d1", "d2", "[d1, d2]"), 3+g.IntN(12),
			g.oneOf("50ms", "200ms", "600ms"), g.oneOf("", "", ", cancel_after: 700ms", ", retry: {attempts: 3, wait: 150ms}"))
	}

	file += "steps:\n  - {at: 1013ms, search: slow, via: m1, takes: 1s}\n  - {at: 1217ms, search: fast, via: m1, takes: 10ms}\n"
	faults := []string{
		"crash: d1, for: 1s", "crash: d2, for: 2s", "pause: d2, for: 1s", "put_group: g, node_limit: 20", "delete_group: g",
		"delay: wlm.acquired, node: d1, for: 600ms", "delay: coordinator.released, node: d1, by: 300ms, for: 1s",
	}
	for _, i := range g.Perm(len(faults))[:g.IntN(4)] {
		file += fmt.Sprintf("  - {at: %dms, %s, allow_no_effect: true}\n", 537+100*g.IntN(30), faults[i])
	}
	return file
}

func (g *neverGenerator) field() number {
	load, node, group := "load."+g.oneOf("a", "b")+".", g.oneOf("d1", "d2"), g.oneOf("g", "g", "h")
	stats, permits := "stats."+g.oneOf("", node+".")+group+".", "permits."+node+"."+group+"."
	fields := []number{
		{load + g.oneOf("sent", "served", "attempts"), true, 20},
		{load + g.oneOf("throttled", "status_429", "failed", "gave_up", "queued", "partial"), true, 8},
		{load + "in_flight", false, 8},
		{permits + g.oneOf("held", "held", "buckets", "shared"), false, 4},
		{permits + "peak", true, 4},
		{stats + g.oneOf("total_throttled", "total_would_throttle"), true, 12},
		{stats + "total_completions", true, 40},
		{"outcomes." + node + "." + g.oneOf("", group+".") + g.oneOf("completed", "throttled", "cancelled"), true, 12},
		{"state." + node + "." + g.oneOf("members", "version", "rules_version", "groups.g.node_limit"), false, 6},
	}
	if g.hasQueue {
		fields = append(fields, number{stats + "queue.current", false, 6}, number{stats + "queue." + g.oneOf("completions", "rejections"), true, 10})
	}
	if g.hasResourceLimit {
		fields = append(fields, number{stats + "total_rejections", true, 8}, number{stats + "total_cancellations", true, 4})
	}
	return fields[g.IntN(len(fields))]
}

func (g *neverGenerator) number(depth int) number {
	if depth == 0 || g.IntN(2) == 0 {
		return g.field()
	}
	x, y := g.number(depth-1), g.number(depth-1)
	forms := []number{
		{"(%s + %s)", true, x.scale + y.scale},
		{"(%s * %s)", true, x.scale * y.scale / 2},
		{"(%s + 20%% * %s)", true, x.scale},
		{"max(%s, %s)", true, max(x.scale, y.scale)},
		{"min(%s, %s)", true, min(x.scale, y.scale)},
		{"(%s - %s)", false, x.scale / 2},
		{"(%s / (1 + %s))", false, 3},
		{"abs(%s - %s)", false, x.scale},
		{"(%s > 2 ? %s : 0)", false, y.scale},
	}
	form := forms[g.IntN(len(forms))]
	return number{fmt.Sprintf(form.text, x.text, y.text), form.isTotal && x.isTotal && y.isTotal, form.scale}
}

func (g *neverGenerator) condition(depth int) condition {
	if depth > 0 && g.IntN(2) == 0 {
		x, y := g.condition(depth-1), g.condition(0)
		left, right := "("+x.text+")", "("+y.text+")"
		both := condition{text: left + " and " + right, meansEnd: x.meansEnd && y.meansEnd, opposite: x.opposite && y.opposite}
		switch g.IntN(5) {
		case 0:
			return condition{text: "not " + left, meansEnd: x.opposite, opposite: x.meansEnd}
		case 1:
			return condition{text: left + " or " + right, meansEnd: x.meansEnd || y.meansEnd, opposite: both.opposite}
		}
		both.swapped = right + " and " + left
		return both
	}

	x := g.number(max(1, depth))
	n, operator := g.IntN(x.scale+1), g.oneOf(">", ">", ">=", "==", "==", "==", "<", "<=", "!=")
	switch kind := g.IntN(10); {
	case kind == 0:
		search := g.oneOf("slow", "fast")
		return []condition{
			{text: search + " == 0", meansEnd: true}, {text: search + " != 0", opposite: true}, {text: "not " + search + ".timed_out"},
		}[g.IntN(3)]
	case kind == 1:
		return condition{text: fmt.Sprintf("%d < %s < %d", n, x.text, n+2)}
	case kind < 6:
		y := g.number(1)
		isShortOfSent := (operator == "<" && strings.HasSuffix(y.text, ".sent")) || (operator == ">" && strings.HasSuffix(x.text, ".sent"))
		return condition{text: x.text + " " + operator + " " + y.text, meansEnd: x.isTotal && y.isTotal && (operator == "!=" || isShortOfSent)}
	}
	fallsShort := operator == "<" || operator == "<=" || operator == "!=" || (operator == "==" && n == 0)
	reaches := operator == ">" || operator == ">=" || (operator == "!=" && n == 0)
	return condition{text: fmt.Sprintf("%s %s %d", x.text, operator, n), meansEnd: x.isTotal && fallsShort, opposite: x.isTotal && reaches}
}
