package simtest_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/interleave"
	"github.com/wlmsim/wlmsim/sim/simtest"
)

// Guards against reports that bury or omit the code of a plugin. The plugins are in another module, as a
// user's are. If a plugin has run, the table must have the steps of the plugin and of the test, the start of each
// request, every preemption and each deadline that expires. It leaves out the steps in which the test only starts
// and awaits its requests. It also leaves out the node's own steps, unless they conflict with a preempted goroutine.
func TestManualReportsShowThePlugin(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	source := readFile(t, "testdata/reports/plugin.go")
	out, err := testInOtherModule(t, map[string]string{
		"plugin.go":      source,
		"plugin_test.go": readFile(t, "testdata/reports/plugin_test.go"),
	})
	require.Error(t, err, out)

	line := func(comment string) string {
		before, _, found := strings.Cut(source, "// "+comment+"\n")
		require.True(t, found, comment)
		return fmt.Sprintf(`client/plugin.go:%d\b`, strings.Count(before, "\n")+1)
	}
	onlyUsersCaller := `\n +called by client.\(\*forgetful\).Acquire at ` + line("calls take") + `\n\s*\n`
	lostPermit := `(?s)step by step:.*PendingSearch.Cancel.*Err at ` + line("loses the permit")
	nilCounter := `nil pointer dereference, in ` + line("panics in the standard library") + " at "

	for _, row := range []struct {
		test     string
		maxLines int
		counts   map[string]int // how often each pattern must match
	}{
		{"TestPolling", 60, map[string]int{
			`g\d+ \(search-3\) keeps waking from time.Sleep at ` + line("polls") + onlyUsersCaller: 1,
			lostPermit: 1,
		}},
		{"TestBlocking", 40, map[string]int{
			`g\d+ \(search-3\) is blocked in channel send at ` + line("blocks") + onlyUsersCaller: 1,
			lostPermit: 1,
		}},
		{"TestOwnGoroutine", 100, map[string]int{
			`  channel send at ` + line("requests"): 8,
			`  channel send at ` + line("replies"):  8,
			`…| at (wlm|coordinator)/`:              0,
		}},
		{"TestRace", 45, map[string]int{
			`  atomic.Int64.Load at ` + line("checks"):             3,
			`preempted before atomic.Int64.Add at ` + line("acts"): 1,
			`serves search "search-\d", sent at client/`:           3,
			`step +g\d+ +g\d+ +g\d+ +clock\b`:                      1,
			`…| at (wlm|coordinator)/`:                             0,
		}},
		{"TestPanicInNode", 30, map[string]int{"a node panicked:[[:space:]]+.*" + nilCounter: 1}},
		{"TestPanicInRun", 60, map[string]int{"a node panicked:[[:space:]]+.*" + nilCounter: 1}},
		{"TestPanicInListener", 60, map[string]int{
			`a node panicked:[[:space:]]+.*, in ` + line("panics in wlmsim") + ` \(raised at cluster/\w+.go:\d+\)`: 1,
		}},
	} {
		t.Run(row.test, func(t *testing.T) {
			_, report, found := strings.Cut(out, "--- FAIL: "+row.test+" ")
			require.True(t, found, out)
			report, _, _ = strings.Cut(report, "--- FAIL: ")
			for pattern, want := range row.counts {
				require.Len(t, regexp.MustCompile(pattern).FindAllString(report, -1), want, "%s in:\n%s", pattern, report)
			}
			require.LessOrEqual(t, strings.Count(report, "\n"), row.maxLines, report)
		})
	}
}

func TestNodeWithoutAPluginShowsItsOwnSteps(t *testing.T) {
	failure := interleaved(t, interleave.Options{}, simtest.Options{Scenario: limitOfOne}, func(t testing.TB, n *simtest.SingleNode) {
		n.Search(slow).Wait()
		t.Fail()
	})
	require.Regexp(t, `(?s)PendingSearch.Wait at .* at applier/.*….* at coordinator/`, failure)
}
