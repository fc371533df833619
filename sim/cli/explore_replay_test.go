package cli

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// This test follows "Replaying and shrinking" in docs/exploring.md, with the commands that the report prints.
func TestManualReplaysAScheduleAndChecksAFix(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	const lost429 = `profile: submitted
groups: {g: {node_limit: 1}}
explore:
  node: m1
  actors:
    first: [{search: first, group: g, hold: true}]
    second: [{search: second, group: g, hold: true}]
    admin: [{put_group: other, node_limit: 1}]
expect:
  - never: first == 200 and second == 200
`
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("lost.yaml", []byte(lost429), 0o600))
	run := func(wantCode int, line string, more ...string) string {
		t.Helper()
		code, out, errs := command(append(strings.Fields(line), more...)...)
		require.Equal(t, wantCode, code, out+errs)
		return out + errs
	}

	const bound = " --preemptions 1"
	report := run(1, "explore lost.yaml"+bound)
	printed := regexp.MustCompile(`schedule: (.+)\n(?s:.*)repeat +wlmsim (.+)`).FindStringSubmatch(report)
	require.NotNil(t, printed, report)
	schedule, repeat := printed[1], printed[2]
	require.Equal(t, "explore lost.yaml --profile submitted"+bound, repeat)

	replay := strings.TrimSuffix(repeat, bound)
	require.Regexp(t, `(?s) 1 schedule\b.*first = 200, second = 200`, run(1, replay, "--schedule", schedule))

	for _, fix := range []string{"--profile reviewed", "--profile submitted --set switches.counters=safe"} {
		withFix := strings.NewReplacer("--profile submitted", fix).Replace
		require.Contains(t, run(0, withFix(repeat)), "schedules, up to 1 preemption")
		require.Regexp(t, `does not fit.*the profile, a switch.*explore without the schedule`,
			run(2, withFix(replay), "--schedule", schedule))
	}
}
