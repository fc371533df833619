package world_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/result"
)

func TestStepsKeepTheirMeaningBesidePendingWrites(t *testing.T) {
	testenv.Slow(t)
	const head = `
cluster: {managers: 1, data: 2, failure_detection: opensearch}
groups: {old: {}, other: {node_limit: 5}}
`
	for _, row := range []struct{ name, text string }{
		{"a limit is lifted", `
load: {l: {group: old, via: d1, burst: 10, from: 7s, takes: 1s}}
steps:
  - {at: 1s, delay: applier.published, node: d2, for: 5s}
  - {at: 2s, put_group: old, node_limit: 1, expect: 200}
  - {at: 3s, put_group: old, node_limit: none, expect: 200}
expect: [load.l.served == 10]`},
		{"the last limit of a new group wins", `
load: {l: {group: web, via: d1, burst: 10, from: 71s, takes: 1s}}
steps:
  - {at: 1s, delay: applier.published, node: d2, for: 69s}
  - {at: 2s, put_group: other, node_limit: 4, via: d1}
  - {at: 3s, put_group: web, node_limit: 8, via: d1, expect: 200}
  - {at: 4s, put_group: web, node_limit: 5, via: d1, expect: 200}
  - {at: 40s, put_group: web, node_limit: 2, via: d1, expect: 200}
expect: [load.l.served == 2]`},
		{"a step returns before its own node has applied it", `
load: {l: {group: web, via: d1, burst: 10, from: 37s, takes: 1s}}
steps:
  - {at: 1s, delay: applier.received, node: d2, for: 35s}
  - {at: 2s, put_group: web, shared_limit: 1, via: d2, expect: 200}
  - {at: 34s, put_group: web, shared_limit: none, via: d2, expect: 200}
expect: [load.l.served == 10]`},
		{"a pending creation fails", `
load: {l: {group: web, via: d1, burst: 10, from: 7s, takes: 1s}}
steps:
  - {at: 1s, delay: applier.published, node: d2, for: 5s}
  - {at: 2s, put_group: other, node_limit: 4}
  - {at: 3s, put_group: web, resource_limits: {cpu: 1}, expect: 400}
  - {at: 4s, put_group: web, node_limit: 5, expect: 200}
  - {at: 5s, put_group: web, node_limit: 2, expect: 200}
expect: [load.l.served == 2]`},
		{"a pending deletion fails", `
rules: {r: {group: old, users: [ann]}}
load: {l: {group: old, via: d1, burst: 10, from: 7s, takes: 1s}}
steps:
  - {at: 1s, delay: applier.published, node: d2, for: 5s}
  - {at: 2s, put_group: other, node_limit: 4}
  - {at: 3s, delete_group: old, expect: 500}
  - {at: 4s, put_group: old, node_limit: 5, expect: 200}
  - {at: 5s, put_group: old, node_limit: 2, expect: 200}
expect: [load.l.served == 2]`},
		{"a pending rule is updated, and another deleted", `
steps:
  - {at: 1s, delay: applier.received, node: all, for: 5s}
  - {at: 2s, put_rule: r, group: other, users: [ann], expect: 200}
  - {at: 3s, put_rule: r, group: other, users: [bo], expect: 200}
  - {at: 4s, put_rule: s, group: other, users: [cy], expect: 200}
  - {at: 5s, delete_rule: s, expect: 200}
  - {at: 13s, search: a, user: ann, index: _all, expect: not permit}
  - {at: 13s, search: b, user: bo, index: _all, expect: permit}
  - {at: 13s, search: c, user: cy, index: _all, expect: not permit}`},
		{"the groups are read beside 75 updates", `
steps:
  - {at: 1s, delay: applier.published, node: d2, for: 5s}
  - {at: 2s, put_group: old, node_limit: 2, every: 20ms, times: 75}
  - {at: 5s, get_groups: seen, expect: 200}`},
		{"a paused leader reorders updates of two keys", `
steps:
  - {at: 1s, pause: m1, for: 5s}
  - {at: 2s, put_group: old, node_limit: 2, via: d1, every: 50ms, times: 30}
  - {at: 2s, put_group: old, node_limit: 3, via: d2, every: 50ms, times: 30}
  - {at: 2s, put_group: old, resiliency_mode: soft, via: d2, every: 100ms, times: 15}
  - {at: 9s, get_groups: seen, expect: 200}`},
	} {
		t.Run(row.name, func(t *testing.T) { passesWithSeeds(t, head+row.text) })
	}
}

// Each file says in its "about" what it requires. Those named guard-* rule out a simpler design.
func TestStepsBesideUndecidedWrites(t *testing.T) {
	testenv.Slow(t)
	paths, err := filepath.Glob("testdata/writes/*.yaml")
	require.NoError(t, err)
	require.NotEmpty(t, paths)
	for _, path := range paths {
		t.Run(filepath.Base(path), func(t *testing.T) {
			text, err := os.ReadFile(path)
			require.NoError(t, err)
			require.Empty(t, passesWithSeeds(t, string(text)).Warnings)
		})
	}
}

func TestNotesOnWrites(t *testing.T) {
	testenv.Slow(t)
	const head = `
cluster: {managers: 1, data: 2}
groups: {web: {}}
rules: {r: {group: web, users: [ann]}}
steps:`
	for _, row := range []struct{ name, steps, want string }{
		{"dropped by", `
  - {at: 1s, put_group: web, by: username}`, `put_group web did not set "by", because the group had no limit`},
		{"reordering", `
  - {at: 1s, pause: d2, for: 3s}
  - {at: 2s, put_group: web, node_limit: 1, via: d2}
  - {at: 3s, put_group: web, node_limit: 2}`,
			"put_group web may have been overtaken: a write that was sent later may have been applied before it"},
		{"an overtaken write gets an error", `
  - {at: 500ms, put_group: api}
  - {at: 1s, pause: d2, for: 3s}
  - {at: 2s, delete_group: api, via: d2, expect: 404}
  - {at: 3s, delete_group: api}`,
			"delete_group api may have been overtaken: a write that was sent later may have been applied before it"},
		{"an overtaking write gets an error", `
  - {at: 1s, pause: d2, for: 3s}
  - {at: 2s, put_group: api, via: d2}
  - {at: 3s, delete_group: api, expect: 404}`,
			"put_group api may have been overtaken: a write that was sent later may have been applied before it"},
		{"many steps wait", `
  - {at: 1s, pause: d2, for: 3s}
  - {at: 2s, put_rule: r, group: web, users: [bo], via: d2}` + strings.Repeat(`
  - {at: 3s, put_rule: r, group: web, users: [cy]}`, 20),
			"put_rule r was sent late: it had to wait for the outcome of an earlier step (the first of 20 such steps)"},
		{"only the responses are reordered", `
  - {at: 1s, delay: applier.published, node: d2, for: 3s}
  - {at: 2s, put_group: web, node_limit: 1, via: d1}
  - {at: 3s, put_group: web, node_limit: 2}`, ""},
		{"an abandoned write arrives after a partition", `
  - {at: 1s, link: [d2, rest], loss: 1, for: 30s}
  - {at: 15s, put_group: web, node_limit: 1, via: d2, id: late}
  - {at: 16s, end: late}
  - {at: 17s, put_group: web, node_limit: 2}`,
			"put_group web may have been overtaken: a write that was sent later may have been applied before it"},
		{"an abandoned write is lost", `
  - {at: 1s, link: [d2, rest], loss: 1, for: 90s}
  - {at: 15s, put_group: web, node_limit: 1, via: d2, id: lost}
  - {at: 16s, end: lost}
  - {at: 17s, put_group: web, node_limit: 2}
  - {at: 18s, crash: d2}`, ""},
		{"a waiting client leaves", `
  - {at: 1s, pause: d2, for: 3s}
  - {at: 2s, put_rule: r, group: web, users: [bo], via: d2}
  - {at: 3s, delete_rule: r, id: impatient}
  - {at: 3500ms, end: impatient}`, "delete_rule r had no effect: its client left while it waited for an earlier step"},
	} {
		t.Run(row.name, func(t *testing.T) {
			r := passesWithSeeds(t, head+row.steps)
			require.Equal(t, row.want, strings.Join(notesOnWrites(r), "\n"))
			require.Empty(t, r.Warnings)
		})
	}
}

// notesOnWrites returns the messages of the notes on steps that change a group or a rule.
func notesOnWrites(r *result.Result) (messages []string) {
	for _, note := range r.Notes {
		if strings.HasPrefix(note.Message, "put_") || strings.HasPrefix(note.Message, "delete_") {
			messages = append(messages, note.Message)
		}
	}
	return messages
}

func TestNotesSayWhyAStepFailedOrWaited(t *testing.T) {
	r := run(t, `
cluster: {managers: 1, data: 1, failure_detection: opensearch}
steps:
  - {at: 1s, delay: applier.published, node: d1, for: 40s}
  - {at: 2s, put_group: other}
  - {at: 3s, put_group: web}
  - {at: 4s, put_rule: r, group: web, users: [ann], allow_no_effect: true}
  - {at: 5s, delete_rule: r}
  - {at: 6s, delete_group: other, expect: 503}
  - {at: 7s, put_group: other, node_limit: 5}
  - {at: 8s, put_group: other, node_limit: 2}`)
	require.Len(t, r.Notes, 3)
	require.Contains(t, r.Notes[0].Message, "put_rule r got status 400: the creation of group web was still pending")
	require.Equal(t, "delete_rule r got status 405: rule r had not been created", r.Notes[1].Message)
	require.Contains(t, r.Notes[2].Message, "put_group other was sent late")
}

func TestFailedRepetitionsGetANoteAndNoWarning(t *testing.T) {
	r := run(t, `
cluster: {data: 1}
steps:
  - {at: 1s, put_group: api, node_limit: 10, every: 5s, times: 5}
  - {at: 1s, get_groups: near, local: true, every: 1s, times: 2}
  - {at: 2s, get_groups: far, local: true, via: m2, every: 2s, times: 2}
  - {at: 3s, crash: m2}
  - {at: 3s, crash: m3}`)
	holds(t, r)
	require.Empty(t, r.Warnings)
	require.Equal(t, []result.Warning{
		repetitionNote(4, "put_group api", "4 of 5 got status 503, the first at 6s"),
		repetitionNote(6, "get_groups far", "1 of 2 got no response, at 4s"),
	}, r.Notes)
}

func TestFailedExpectationCountsItsRepetitions(t *testing.T) {
	r := run(t, `
cluster: {managers: 1, data: 1}
groups: {ops: {node_limit: 1}}
steps:
  - {at: 1s, every: 1s, times: 30, search: canary, group: ops, expect: 200}
  - {at: 10500ms, search: cron, group: ops, takes: 5s}
  - {at: 9500ms, every: 2s, times: 2, search: other, group: ops, expect: permit}`)
	require.Contains(t, r.Summary, "status is 429, expected 200; 5 of 30 repetitions failed, the first at 11s")
	require.Equal(t, []result.Warning{
		repetitionNote(7, "search other", "1 of 2 got status 429, at 11.5s"),
	}, r.Notes, "only a status that no expectation reports needs a note")
}

func TestExpected429IsNoFailedRepetition(t *testing.T) {
	r := run(t, `
cluster: {managers: 1, data: 1}
groups: {ops: {node_limit: 1}}
steps:
  - {at: 1s, search: cron, group: ops, takes: 5s}
  - {at: 2s, every: 1s, times: 2, search: expected, group: ops, expect: 429}
  - {at: 2s, every: 1s, times: 2, search: other, group: ops, expect: status != 503}`)
	require.Equal(t, []result.Warning{repetitionNote(7, "search other", "2 of 2 got status 429, the first at 2s")}, r.Notes)
}

func repetitionNote(line int, step, failures string) result.Warning {
	subject := "repetitions of " + step + " failed"
	return result.Warning{Line: line, Message: subject + ": " + failures, Subject: subject, InRows: true}
}
