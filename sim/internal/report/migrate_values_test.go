package report_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/internal/report"
)

func TestReadRecoversTheValuesOfAnEarlierRelease(t *testing.T) {
	for _, row := range []struct{ name, stored, added string }{
		{
			"two known bugs in a remote cluster",
			`"name": "rejection_justified", "verdict": "expected failure",
			 "message": "remote cluster eu: it had room: a, at 1s; known bug: one; or so\nb, at 2s; known bug: two"`,
			`, "summary": "it had room", "known_bugs": ["one; or so", "two"]`,
		},
		{
			"a step after 999",
			`"name": "no_panic", "verdict": "failed", "message": "a node panicked: m1 at 1.015µs", "schedule": "a"`,
			`, "summary": "a node panicked", "step": 1015`,
		},
		{
			"an expectation at a time",
			`"name": "expect a > b", "verdict": "failed", "found": "a is 1, b is [2, 3]",
			 "message": "expectation failed at 1m2.5s: a is 1"`,
			`, "kind": "expect", "at": 62.5, "values": ["1", "[2, 3]"]`,
		},
		{
			"repetitions",
			`"name": "expect search a: 200", "verdict": "failed", "found": "429",
			 "message": "expectation failed: search a: status is 429; 2 of 3 repetitions failed, the first at 500ms"`,
			`, "kind": "expect", "at": 0.5`,
		},
		{
			"the statuses of an expectation",
			`"name": "expect a == 200 and b == c", "verdict": "failed", "kind": "expect", "message":
			 "expectation failed: a.status is 0, expected 200; b.status is 200, expected c.status, which is 429"`,
			`, "symptom": "no response, status 429"`,
		},
		{
			"a load, whose symptom is unknown",
			`"name": "expect load.a.served > 9", "verdict": "failed", "kind": "expect",
			 "message": "expectation failed: load.a.served is 5, expected > 9"`,
			"",
		},
		{
			"an interrupt",
			`"name": "process", "verdict": "inconclusive", "message": "interrupted at 2s of 9s"`,
			`, "symptom": "interrupted"`,
		},
		{
			"a current result",
			`"name": "no_panic", "verdict": "failed", "summary": "s", "message": "other: words; known bug: none"`,
			"",
		},
	} {
		t.Run(row.name, func(t *testing.T) {
			require.JSONEq(t, `{"line": 0, `+row.stored+row.added+"}", rereadCheck(t, row.stored))
		})
	}
}

func TestReadRecoversTheGroupOfAWriteInASchedule(t *testing.T) {
	require.Contains(t, rereadCheck(t, `"steps": [{"kind": "write.begin", "detail": "put_group late"}]`), `"group":"late"`)
}

// rereadCheck reads a result with one check that has the given fields, and returns that check as JSON.
func rereadCheck(t *testing.T, fields string) string {
	t.Helper()
	results, err := report.Read(strings.NewReader(`{"format": 2, "results": [
		{"file": "f", "repeat": "r", "summary": "s", "verdict": "failed", "checks": [{` + fields + `}]}]}`))
	require.NoError(t, err)
	text, err := json.Marshal(results[0].Checks[0])
	require.NoError(t, err)
	return string(text)
}
