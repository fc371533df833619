//go:build unix

package cli

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/goruntime/exact"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/report"
	"github.com/wlmsim/wlmsim/sim/result"
)

// twoHolders is the end of an explore block in which two searches compete for one permit.
const twoHolders = `
  actors:
    a: [{search: a, group: g, via: m1, hold: true}]
    b: [{search: b, group: g, via: m1, hold: true}]
groups: {g: {node_limit: 1}}
`

// exploreText explores a scenario with the given flags, and returns its result without the time that it took.
func exploreText(t *testing.T, text, flags string) *result.Result {
	t.Helper()
	dir := t.TempDir()
	writeFiles(t, dir, map[string]string{"a.yaml": text})
	got := runIn(t, dir, nil, strings.Fields("explore a.yaml --format json "+flags)...)
	results, err := report.Read(strings.NewReader(got.stdout))
	require.NoError(t, err, got.stderr)
	require.Len(t, results, 1)
	results[0].WallSeconds = 0
	return results[0]
}

func TestStopAtFirstGivesOneReportForAnyJobs(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	for _, row := range []struct {
		name, start string
		repeats     bool
	}{
		{"one node", "explore:\n  node: m1", true},
		{"a whole cluster", "cluster: {managers: 1, data: 1}\nexplore:", exact.Enabled},
	} {
		t.Run(row.name, func(t *testing.T) {
			text := row.start + twoHolders + "expect: [never: a == 429, a != b]"
			r := exploreText(t, text, "--stop-at-first --jobs 0")
			require.Equal(t, check.Failed, r.Verdict)
			require.False(t, r.Exploration.Complete)
			require.Less(t, r.Exploration.Schedules, 50, "either whole exploration has 100 or more")
			for _, c := range r.Checks {
				require.NotEqual(t, check.Passed, c.Verdict, c.Name)
			}
			if !row.repeats {
				return
			}

			require.NotEmpty(t, r.Exploration.Outcomes[0].Steps)
			for _, jobs := range []string{"1", "2"} {
				other := exploreText(t, text, "--stop-at-first --jobs "+jobs)
				require.Equal(t, r.Checks, other.Checks)
				require.Equal(t, r.Exploration, other.Exploration)
			}
		})
	}
}

func TestStopAtFirstChangesNothingWithoutAFailure(t *testing.T) {
	testenv.Slow(t)
	t.Parallel()
	for _, row := range []struct {
		name, expect, flags string
		want                check.Verdict
	}{
		{"a pass", "a != b, sometimes: a == 429", "", check.Passed},
		{"a pass within a maximum of schedules", "a != b", "--schedules 5", check.Passed},
		{"an expected failure", "fails: a == 429", "", check.Passed},
		{"a missing outcome", "sometimes: a == 500", "--preemptions 0", check.Inconclusive},
	} {
		t.Run(row.name, func(t *testing.T) {
			text := "explore:\n  node: m1" + twoHolders + "expect: [" + row.expect + "]"
			whole := exploreText(t, text, row.flags)
			require.Equal(t, row.want, whole.Verdict)
			require.Equal(t, whole, exploreText(t, text, row.flags+" --stop-at-first"))
		})
	}
}
