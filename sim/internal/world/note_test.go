package world_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/result"
)

// requireNote runs a file, and requires that it has a note with a text if and only if want is set.
func requireNote(t *testing.T, file, text string, want bool) {
	t.Helper()
	r := passesWithSeeds(t, file)
	found := slices.ContainsFunc(r.Notes, func(note result.Warning) bool { return strings.Contains(note.Message, text) })
	require.Equal(t, want, found, "%s\n%v", file, r.Notes)
	require.Empty(t, r.Warnings, file)
}

func TestNoteWhenASearchGivesUpOnASilentNode(t *testing.T) {
	const pause = "{at: 5s, pause: d1, for: 900ms}"
	for _, row := range []struct {
		detection, load, steps string
		want                   bool
	}{
		{"fast", "timeout: 100ms", pause, true},
		{"fast", "cancel_after: 100ms", pause, true},
		{"fast", "size: 0", pause, false},
		{"fast", "timeout: 100ms, takes: 1s", "", false},
		{"fast", "cancel_after: 100ms, takes: 1s", "", false},
		{"opensearch", "timeout: 100ms", pause, false},
		{"opensearch", "cancel_after: 100ms", pause, false},
	} {
		requireNote(t, fmt.Sprintf(`
cluster: {failure_detection: %s, managers: 1, data: 1, workers: 1}
load: {web: {via: m1, burst: 3, from: 5100ms, allow_no_effect: true, %s}}
steps: [%s]`, row.detection, row.load, row.steps), "stopped waiting for a node that did not respond", row.want)
	}
}

func TestNoteWhenOpenSearchWouldRemoveALaggingNode(t *testing.T) {
	testenv.Slow(t)
	for _, row := range []struct {
		faults string
		want   bool
	}{
		{"{at: 1s, delay: applier.apply, node: d1, for: 125s}", true},
		{"{at: 1s, delay: applier.published, node: d1}, {at: 125s, search: last, via: m1}", true},
		{"{at: 1s, delay: applier.apply, node: d1, for: 115s}", false},
		{"{at: 1s, delay: applier.apply, node: m1, for: 125s}", false},
		{"{at: 1s, delay: applier.apply, node: d1, for: 5s}, {at: 3s, pause: d1, for: 125s}", false},
	} {
		requireNote(t, `
cluster: {managers: 1, data: 1}
steps: [`+row.faults+`, {at: 2s, put_group: g, via: m1, expect: status > 0}]`, "OpenSearch would remove it", row.want)
	}
}

// The deposed leader waits for over 120 s, but no member lags for that long.
func TestLeaderThatIsCutOffIsNoLaggingNode(t *testing.T) {
	testenv.Slow(t)
	requireNote(t, `
cluster: {managers: 3, data: 1, settings: {cluster.publish.timeout: 3m}}
steps:
  - {at: 500ms, lead: m1}
  - {at: 5s, delay: applier.received, node: d1, for: 10s}
  - {at: 5s, put_group: g, node_limit: 1, via: m2, expect: 503}
  - {at: 8s, link: [m1, rest], loss: 1, for: 125s}
  - {at: 150s, expect: state.m1.groups.g.node_limit == 1}`, "OpenSearch would remove it", false)
}

func TestNoteWhenOpenSearchWouldRebuildACopy(t *testing.T) {
	testenv.Slow(t)
	for _, row := range []struct {
		data   int
		faults string
		want   bool
	}{
		{3, "{at: 1s, leave: d1}, {at: 70s, leave: d2}", true},
		{3, "{at: 1s, crash: d1}, {at: 70s, crash: d2}", true},
		{3, "{at: 1s, leave: d1}", false},
		{3, "{at: 1s, leave: d1}, {at: 30s, leave: d2}", false},
		{3, "{at: 1s, crash: d1, for: 20s}, {at: 60s, crash: d1}, {at: 70s, crash: d2}", false},
		{2, "{at: 1s, leave: d1}, {at: 70s, leave: d2}", false},
	} {
		requireNote(t, fmt.Sprintf(`
cluster: {managers: 1, data: %d, indices: {logs: {shards: 3, replicas: 1}}}
steps: [%s, {at: 75s, search: late, via: m1}]`, row.data, row.faults), "rebuild", row.want)
	}
}
