package world_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
)

func TestAFailedLeadSaysWhy(t *testing.T) {
	testenv.Slow(t)
	const three = "cluster: {managers: 3, data: 1}\nsteps:\n- {at: 1s, lead: m1}\n"
	tests := []struct{ name, file, wantRow, wantWarning string }{
		{
			"a crashed target",
			three + "- {at: 2s, crash: m3}\n- {at: 3s, lead: m3}",
			"^failed: m3 is unreachable$", "lead m3 had no effect: m3 is unreachable;",
		},
		{
			"a paused target",
			three + "- {at: 2s, pause: m3, for: 5s}\n- {at: 3s, lead: m3}",
			"^failed: timed out$", "lead m3 may have had no effect: timed out;",
		},
		{
			"a single manager",
			"cluster: {managers: 1, data: 1}\nsteps: [{at: 1s, lead: any}]",
			"^failed: no other manager is a voter$", "lead any had no effect: no other manager is a voter;",
		},
		{
			"no leader",
			"cluster: {managers: 1, data: 1}\nsteps: [{at: 1s, crash: m1, for: 2s}, {at: 2s, lead: m1}]",
			"^failed: there is currently no leader$", "lead m1 had no effect: there is currently no leader;",
		},
		{
			"repetitions",
			three + "- {at: 2s, pause: m3, for: 2s}\n- {at: 3s, lead: m3, every: 200ms, times: 3}",
			`^1× (done|failed: timed out) \| 2× failed: another transfer was under way; the first of these was sent at 3.2s$`, "",
		},
		{
			"a target that is still behind",
			three + "- {at: 2s, pause: m3, for: 6s}\n- {at: 2500ms, put_group: g}\n- {at: 3s, lead: m3, every: 2s, times: 2}",
			`^1× failed: timed out \| 1× failed: m3 has not caught up since the last transfer; sent at 5s$`, "",
		},
		{
			"one repetition fails",
			three + "- {at: 2s, crash: m3, for: 2s}\n- {at: 3s, lead: m3, every: 10s, times: 3}",
			`^1× failed: m3 is unreachable \| 2× done; the first of these was sent at 13s$`, "",
		},
	}

	for _, c := range tests {
		t.Run(c.name, func(t *testing.T) {
			r := run(t, c.file)

			require.Regexp(t, c.wantRow, strings.Join(r.StepRows[len(r.StepRows)-1].Results, " | "))
			if c.wantWarning != "" {
				require.Contains(t, warningsOf(r), c.wantWarning)
			}
		})
	}
}
