package world_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/goruntime/exact"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// outage keeps d2 down from 1s to 4s. Its verb takes the time of the crash, with or without a range.
const outage = `cluster: {managers: 1, data: 2}
steps:
  - {at: %s, crash: d2, for: 3s}
`

func notesWithoutEffect(r *result.Result) (messages []string) {
	for _, note := range r.Notes {
		if strings.HasPrefix(note.Subject, "no effect: ") {
			messages = append(messages, note.Message)
		}
	}
	return messages
}

func TestCollidingFaultGetsNoteOnlyInDrawnFile(t *testing.T) {
	for _, row := range []struct {
		fault, note string
		plain       check.Verdict
	}{
		{"crash: d2", "crash d2 had no effect: already down: d2", check.Passed},
		{"pause: d2", "pause d2 had no effect: already down: d2", check.Passed},
		{"leave: d2", "leave d2 had no effect: already down: d2", check.Passed},
		{"delay: applier.published, node: d2", "delay applier.published could not start: node d2 is down", check.Inconclusive},
	} {
		t.Run(row.fault, func(t *testing.T) {
			text := outage + "  - {at: 2s, for: 1s, " + row.fault + "}\n"
			drawn := run(t, fmt.Sprintf(text, "1s..1100ms"))
			require.Equal(t, check.Passed, drawn.Verdict)
			require.Empty(t, drawn.Warnings)
			require.Equal(t, []string{row.note}, notesWithoutEffect(drawn))
			require.False(t, slices.ContainsFunc(drawn.StepRows, func(row result.StepRow) bool { return row.Unmet }))

			plain := run(t, fmt.Sprintf(text, "1s"))
			require.Equal(t, row.plain, plain.Verdict)
			require.Equal(t, row.plain == check.Passed, len(plain.Warnings) == 1, "%v", plain.Warnings)
			require.Empty(t, plain.Drawn)
			require.Empty(t, notesWithoutEffect(plain))
		})
	}
}

func TestStepsAfterSkippedFaultKeepTheirTimes(t *testing.T) {
	for _, row := range []struct{ name, steps string }{
		{"for", "  - {at: 2s, pause: d2, for: 1s, id: gc}\n"},
		{"end", "  - {at: 2s, pause: d2, id: gc}\n  - {at: 3s, end: gc}\n"},
		{"repeated", "  - {at: 2s, pause: d2, for: 200ms, every: 400ms, times: 3, id: gc}\n"},
	} {
		t.Run(row.name, func(t *testing.T) {
			r := run(t, fmt.Sprintf(outage, "1s..1100ms")+row.steps+"  - {after: gc, at: 2s, search: late, expect: 200}\n")
			require.Equal(t, check.Passed, r.Verdict, r.Summary)
			require.Empty(t, r.Warnings)
			last := r.StepRows[len(r.StepRows)-1]
			require.Contains(t, last.Action, `search "late"`)
			require.InDelta(t, 5, *last.At, 0.001)
		})
	}
}

func TestPeriodOfSkippedFaultIsNotChecked(t *testing.T) {
	r := run(t, fmt.Sprintf(outage, "1s..1100ms")+`  - {at: 2s, pause: d2, for: 1s, id: gc}
  - {at: 2s, pause: m1, for: 1s, id: other}
  - {at: 4s, expect: load.web.during(gc).sent > 1}
load:
  web: {every: 200ms, for: 4s, via: d1}
expect:
  - load.web.during(gc).sent > 0
  - load.web.during(other).sent > 0
`)
	verdicts := map[string]check.Verdict{}
	for _, c := range r.Checks {
		if c.FromScenario() {
			verdicts[c.Name] = c.Verdict
		}
	}
	require.Equal(t, map[string]check.Verdict{
		"expect load.web.during(gc).sent > 1":    check.NotChecked,
		"expect load.web.during(gc).sent > 0":    check.NotChecked,
		"expect load.web.during(other).sent > 0": check.Passed,
	}, verdicts)
	require.Equal(t, check.Passed, r.Verdict)
}

func TestFailedRequestWarnsInDrawnFile(t *testing.T) {
	r := run(t, fmt.Sprintf(outage, "1s..1100ms")+"  - {at: 2s, put_group: g, node_limit: 1, via: d2}\n")
	require.Len(t, r.Warnings, 1)
	require.Contains(t, r.Warnings[0].Message, "put_group g failed")
}

func TestResultHasRangesOfDrawnTimes(t *testing.T) {
	const second = scenario.Duration(time.Second)
	r := run(t, "cluster: {managers: 1, data: 2}\nsteps: [{at: 1s..2s, pause: d1 or d2, for: 1s..3s, id: gc}]")
	require.Equal(t, map[string]scenario.Range{
		"steps.gc.at":  {Min: second, Max: 2 * second},
		"steps.gc.for": {Min: second, Max: 3 * second},
	}, r.DrawnFrom)
	require.Empty(t, r.Notes)
}

func TestDrawnValuesAsConstantsGiveTheSameHistory(t *testing.T) {
	testenv.Slow(t)
	if !exact.Enabled {
		t.Skip("only the deterministic build repeats a history")
	}
	f, err := scenario.Parse("test.yaml", []byte(`cluster: {managers: 1, data: 2}
load: {web: {rate: 20/s, takes: 100ms, for: 6s, via: all}}
steps:
  - {at: 1s..2s, crash: d2, for: 2s}
  - {at: 1s..3s, pause: d1 or d2, for: 1s, id: gc}
  - {at: 1s..3s, leave: d2, for: 1s..2s}
  - {at: 1s..3s, delay: applier.published, node: any, id: lag}
  - {at: 1s..3s, link: [leader, any], latency: 20ms, for: 1s}
  - {at: 4s, end: lag}
`))
	require.NoError(t, err)
	for seed := range uint64(10) {
		options := world.Options{Seed: &seed}
		drawn, err := world.Run(f, options)
		require.NoError(t, err)
		require.NotEmpty(t, notesWithoutEffect(drawn))
		require.NotEmpty(t, drawn.TraceHash)
		constants, err := f.Set(drawn.Drawn...)
		require.NoError(t, err)
		again, err := world.Run(constants, options)
		require.NoError(t, err)
		require.Equal(t, drawn.TraceHash, again.TraceHash, "seed %d", seed)
	}
}
