package world_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
)

func TestFastDetectionBugsNeedSomethingGivenUp(t *testing.T) {
	testenv.Slow(t)
	const (
		twoOwners   = "the previous owner's permits"
		cutOff      = "the permits of a removed node"
		leak        = "release is sent only once"
		unreleased  = "until its release has reached the owner"
		silentOwner = "does not respond within 200 ms"

		long  = "via: [c1, m1], every: 2s, takes: 50s, for: 44s"
		quick = "via: c1, every: 500ms, takes: 400ms, for: 8s"

		shortPartition = "{at: 1100ms, link: [c1, owner of g], loss: 1, for: 3s}"
		pause          = "{at: 1s, pause: c1, for: 20s}"
		crashInLag     = "{at: 31s, delay: applier.received, node: d2, for: 5s}, {at: 31s, crash: c1}"
	)
	rows := []struct {
		name, detection, load, steps, bug string
		provoked                          bool
	}{
		{"paused owner", "fast", long, "{at: 1s, pause: owner of g, for: 20s}", twoOwners, true},
		{"partitioned coordinator", "fast", long, "{at: 1s, link: [c1, rest], loss: 1, for: 20s}", cutOff, true},
		{"lost release", "fast", quick, shortPartition, leak, true},
		{"429s after a lost release", "fast", quick, shortPartition, unreleased, true},
		{"silent owner", "fast", quick, shortPartition, silentOwner, false},
		{"restarted owner", "fast", long, "{at: 1s, crash: owner of g, for: 5s}", twoOwners, false},
		{"crash before a pause", "fast", long, "{at: 1s, crash: owner of g}, {at: 45s, pause: c1, for: 20s}", twoOwners, false},
		{"crash after a pause", "fast", "from: 30s, " + long, pause + ", {at: 31s, crash: owner of g}", twoOwners, false},
		{"coordinator's crash after a pause", "fast", "from: 30s, " + long, pause + ", " + crashInLag, unreleased, false},
		{"patient detection", "opensearch", long, "{at: 1s, pause: owner of g, for: 40s}", twoOwners, false},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			r := run(t, fmt.Sprintf(`
cluster: {failure_detection: %s, managers: 1, data: 2, coordinators: 1}
groups: {g: {shared_limit: 1}}
load: {web: {group: g, %s}}
steps: [%s]`, row.detection, row.load, row.steps))

			var known, provoked []string
			for _, c := range r.Checks {
				known = append(known, c.KnownBugs.Items()...)
				provoked = append(provoked, c.FastDetectionBugs.Items()...)
			}
			isBug := func(why string) bool { return strings.Contains(why, row.bug) }
			holds(t, r)
			require.True(t, slices.ContainsFunc(known, isBug), "%q", known)
			require.Equal(t, row.provoked, slices.ContainsFunc(provoked, isBug), "%q", provoked)
			require.Subset(t, known, provoked)
		})
	}
}

// With OpenSearch's failure detection, the first release arrives, and the last search is admitted.
func TestCrashDoesNotExplainAPermitThatFastDetectionHasLeaked(t *testing.T) {
	testenv.Slow(t)
	r := run(t, `
cluster: {failure_detection: fast, managers: 1, data: 2, coordinators: 2}
groups: {g: {shared_limit: 2}}
steps:
  - {at: 900ms, search: leaked, group: g, via: c1, takes: 300ms}
  - {at: 1100ms, link: [c1, owner of g], loss: 1, for: 3s}
  - {at: 30s, search: orphaned, group: g, via: c2, takes: 50s}
  - {at: 31s, delay: applier.received, node: d2, for: 5s}
  - {at: 31s, crash: c2}
  - {at: 32s, search: late, group: g, via: m1, expect: 429}`)

	holds(t, r)
	for _, c := range r.Checks {
		require.Equal(t, c.KnownBugs.Items(), c.FastDetectionBugs.Items(), c.Name)
	}
}

func TestNoteWhenAShortPartitionLosesARequest(t *testing.T) {
	testenv.Slow(t)
	const (
		searchDuring = ", {at: 1100ms, search: s, via: c1}"
		permitBefore = ", {at: 900ms, search: s, via: c1, group: g, takes: 300ms}"
		permitDuring = ", {at: 1100ms, search: s, via: c1, group: g}"
	)
	// d1 has the only shard, and d2 owns the bucket.
	rows := []struct {
		name, detection, steps string
		want                   bool
	}{
		{"shard request", "fast", "{at: 1s, link: [d1, rest], loss: 1, for: 3s}" + searchDuring, true},
		{"release", "fast", "{at: 1s, link: [c1, d2], loss: 1, for: 3s}" + permitBefore, true},
		{"only two nodes are separated", "fast", "{at: 1s, link: [c1, d1], loss: 1, for: 20s}" + searchDuring, true},
		{"no permit to release", "fast", "{at: 1s, link: [c1, d2], loss: 1, for: 8s}" + permitDuring, false},
		{"healed in time", "fast", "{at: 1s, link: [d1, rest], loss: 1, for: 300ms}" + searchDuring, false},
		{"declared dead", "fast", "{at: 1s, link: [d1, rest], loss: 1, for: 30s}" + searchDuring, false},
		{"crashed", "fast", "{at: 1s, link: [d1, rest], loss: 1, for: 3s}, {at: 1500ms, crash: d1}" + searchDuring, false},
		{"patient detection", "opensearch", "{at: 1s, link: [d1, rest], loss: 1, for: 3s}" + searchDuring, false},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			requireNote(t, fmt.Sprintf(`
cluster: {failure_detection: %s, managers: 1, data: 2, coordinators: 1}
groups: {g: {shared_limit: 1}}
steps: [%s, {at: 35s, search: last, group: g}]`, row.detection, row.steps), "was lost in a partition", row.want)
		})
	}
}
