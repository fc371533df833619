package world_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
)

// Guards against a step that gets 200 without having set a key. A file then tests other limits than it states.
func TestStepBesideAnUndecidedWriteSetsAllItsKeysOrFails(t *testing.T) {
	testenv.Slow(t)
	const queued = `
groups: {web: {}, other: {}}
steps:
  - {at: 1s, delay: applier.received, node: d1, for: 10s}
  - {at: 2s, put_group: other, node_limit: 4}`
	const stuck = "it was still unknown whether an earlier write had given the group a limit"
	const overtaken = "put_group web may have been overtaken: a write that was sent later may have been applied before it"
	const late = "put_group web was sent late: it had to wait for the outcome of an earlier step"
	for _, row := range []struct {
		name, text string
		notes      []string
	}{
		{"an abandoned limit is queued", queued + `
  - {at: 3s, put_group: web, node_limit: 1, id: first}
  - {at: 4s, end: first}
  - {at: 5s, put_group: web, by: role, expect: 200}
expect: [state.m1.groups.web.node_limit == 1, state.m1.groups.web.by == "role"]`, []string{late}},
		{"the step also removes a limit", queued + `
  - {at: 3s, put_group: web, node_limit: 1, shared_limit: 2, id: first}
  - {at: 4s, end: first}
  - {at: 5s, put_group: web, by: role, shared_limit: none, expect: 200}
expect: [state.m1.groups.web.shared_limit == 0, state.m1.groups.web.by == "role"]`, []string{late}},
		{"the step sets the default, which its profile must name", `
profile: reviewed
groups: {web: {}}
steps:
  - {at: 1s, link: [d1, rest], loss: 1, for: 3s}
  - {at: 2s, put_group: web, node_limit: 1, by: role, via: d1, id: first}
  - {at: 2500ms, end: first}
  - {at: 3s, put_group: web, by: group, via: m1, expect: 200}
expect: [state.m1.groups.web.node_limit == 1, state.m1.groups.web.by == "group"]`, []string{late}},
		{"the creation is on a paused node", `
steps:
  - {at: 1s, pause: d1, for: 3s}
  - {at: 2s, put_group: web, node_limit: 1, via: d1}
  - {at: 3s, put_group: web, by: role, via: m1, expect: 200}
expect: [state.m1.groups.web.node_limit == 1, state.m1.groups.web.by == "role"]`, []string{late}},
		{"another write has passed the limit", `
groups: {web: {}, other: {}}
steps:
  - {at: 1s, link: [d1, m1], latency: 5s, one_way: true, for: 2s}
  - {at: 1500ms, put_group: web, node_limit: 1, via: d1, id: first}
  - {at: 1800ms, end: first}
  - {at: 2s, put_group: web, shared_limit: none, via: m1}
  - {at: 4s, put_group: web, by: role, via: m1, expect: 200}
expect: [state.m1.groups.web.node_limit == 1, state.m1.groups.web.by == "role"]`, []string{overtaken, late}},
		{"the limit is lost", `
groups: {web: {}}
steps:
  - {at: 1s, pause: d1, for: 3s}
  - {at: 2s, put_group: web, node_limit: 1, via: d1, allow_no_effect: true}
  - {at: 2500ms, crash: d1}
  - {at: 3s, put_group: web, by: role, via: m1, expect: 400}
  - {at: 4s, put_group: web, node_limit: 2, via: m1, expect: 200}
expect: [state.m1.groups.web.node_limit == 2]`, []string{late, "put_group web got status 400: " + stuck, late}},
	} {
		t.Run(row.name, func(t *testing.T) {
			r := passesWithSeeds(t, "cluster: {managers: 1, data: 1}"+row.text)
			require.Equal(t, row.notes, notesOnWrites(r))
			require.Empty(t, r.Warnings)
		})
	}
}

// Guards against a wait for a write that cannot take a key from the step. The steps behind it would be a minute late.
func TestStepDoesNotWaitForALostWriteThatSetsNoLimit(t *testing.T) {
	for _, row := range []struct{ name, head, lost, step string }{
		{"another key", "groups: {web: {}}", "put_group: web, resiliency_mode: soft", "by: role"},
		{"a creation", "groups: {}", "put_group: web", "by: role"},
		{"a deletion", "groups: {web: {}}", "delete_group: web", "by: role"},
		{"a limit that the step does not remove", "profile: reviewed\ngroups: {web: {}}", "put_group: web, node_limit: 1", "node_limit: 2, shared_limit: none"},
	} {
		t.Run(row.name, func(t *testing.T) {
			holds(t, run(t, row.head+`
cluster: {managers: 1, data: 1}
steps:
  - {at: 1s, pause: d1, for: 3s}
  - {at: 2s, `+row.lost+`, via: d1, allow_no_effect: true}
  - {at: 2500ms, crash: d1}
  - {at: 10s, put_group: web, `+row.step+`, via: m1, expect: [200, took < 5s]}`))
		})
	}
}

func TestFileFailsIfItReliesOnALostBy(t *testing.T) {
	r := run(t, `
cluster: {managers: 1, data: 1}
groups: {web: {}, other: {}}
steps:
  - {at: 1s, delay: applier.received, node: d1, for: 10s}
  - {at: 2s, put_group: other, node_limit: 4}
  - {at: 3s, put_group: web, node_limit: 1, id: first}
  - {at: 4s, end: first}
  - {at: 5s, put_group: web, by: username, expect: 200}
  - {at: 15s, search: one, group: web, user: u1, takes: 3s, expect: 200}
  - {at: 16s, search: two, group: web, user: u2, expect: 429}`)
	require.Equal(t, check.Failed, r.Verdict)
	require.Contains(t, r.Summary, "status is 200, expected 429")
}
