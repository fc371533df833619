package report_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/report"
	"github.com/wlmsim/wlmsim/sim/result"
)

func TestNoteOfAStepIsShownOnceForManySeeds(t *testing.T) {
	var runs []*result.Result
	for seed, count := range []string{"4", "3"} {
		r := &result.Result{File: "a.yaml", Profile: "3.10", Seed: uint64(seed)}
		r.Notes = []result.Warning{{Line: 3, Message: "failed: " + count + " of 5", Subject: "failed"}}
		r.Add()
		runs = append(runs, r)
	}
	text := narrowText(t, runs...)
	require.Contains(t, text, "a.yaml:3: note: failed: 4 of 5 (in 2 of 2 runs, first with seed 0 under 3.10)")
	require.Equal(t, 1, strings.Count(text, "note:"))
}

func TestWarningsOfAnEarlierReleaseGetTheirSubjectWhenRead(t *testing.T) {
	for message, want := range map[string]string{
		"crash leader had no effect: already down: m1": "crash leader had no effect",
		"repetitions of search a failed: 4 of 5":       "repetitions of search a failed",
		"load web had no effect: it sent no search":    "",
		"x > 0: d1 is down":                            "",
	} {
		old := []result.Warning{{Message: message}}
		r := &result.Result{File: "a.yaml", Profile: "3.10", Repeat: "wlmsim run a.yaml", Warnings: old, Notes: old}
		r.Verdict, r.Summary = check.Passed, "passed"
		var stored strings.Builder
		require.NoError(t, report.JSON(&stored, []*result.Result{r}))
		read, err := report.Read(strings.NewReader(stored.String()))
		require.NoError(t, err)
		require.Equal(t, want, read[0].Warnings[0].Subject, message)
		require.Equal(t, want, read[0].Notes[0].Subject, message)
	}
}

func TestWarningsOfSeveralRunsAreMergedByTheirSubject(t *testing.T) {
	for _, row := range []struct {
		name          string
		first, second result.Warning
		lines         int
	}{
		{"any wording", result.Warning{Message: "d1 was missed", Subject: "s"}, result.Warning{Message: "d2, too", Subject: "s"}, 1},
		{"other subjects", result.Warning{Message: "a: b", Subject: "s"}, result.Warning{Message: "a: c", Subject: "t"}, 2},
		{"no subject", result.Warning{Message: "x > 0: d1 is down"}, result.Warning{Message: "x > 0: no group"}, 2},
		{"no subject in any wording", result.Warning{Message: "a had no effect: b"}, result.Warning{Message: "a had no effect: c"}, 2},
	} {
		t.Run(row.name, func(t *testing.T) {
			text := narrowText(t,
				&result.Result{File: "a.yaml", Seed: 1, Verdict: check.Passed, Warnings: []result.Warning{row.first}},
				&result.Result{File: "a.yaml", Seed: 2, Verdict: check.Passed, Warnings: []result.Warning{row.second}})
			require.Equal(t, row.lines, strings.Count(text, "warning:"), text)
		})
	}
}
