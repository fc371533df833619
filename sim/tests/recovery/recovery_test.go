package recovery_test

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// The invariants accept a permit that is released late. These tests guard against the 429s that follow.

// Each file runs as a scenario, and under a Go test, whose nodes send every message in a stream of its own.
func TestRestartCases(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	paths, err := filepath.Glob("../../internal/world/testdata/restarts/*.yaml")
	require.NoError(t, err)
	require.NotEmpty(t, paths)
	for _, path := range paths {
		for _, detection := range []string{"fast", "opensearch"} {
			t.Run(filepath.Base(path)+"/"+detection, func(t *testing.T) {
				set := []string{"cluster.failure_detection=" + detection}
				if detection == "opensearch" && filepath.Base(path) == "owner-returns-too-early.yaml" {
					// A queued update is published just before the node's return, and takes it another 5 s.
					set = append(set, "expect=[load.web.throttled <= 11]")
				}
				f, err := scenario.Read(path, set...)
				require.NoError(t, err)
				r, err := world.Run(f, world.Options{})
				require.NoError(t, err)
				holds(t, r)
				r, err = world.Drive(f, world.Options{}, func(*world.Cluster) {})
				require.NoError(t, err)
				holds(t, r)
			})
		}
	}
}

// victim is the node that a fault hits, with what it does for the load.
type victim struct {
	node string
	via  string // the load's coordinator
	owns bool   // whether node owns the load's shared bucket
	// combined means that all three nodes are managers and data nodes, and that node leads them.
	combined bool
}

const combinedLayout = "nodes: 3, indices: {logs: {shards: 3, replicas: 1}}"

// combinedVictims are leaders that also own the bucket, coordinate the load, or both.
var combinedVictims = []victim{
	{node: "m1", via: "m1", owns: true, combined: true},
	{node: "m1", via: "m2", owns: true, combined: true},
	{node: "m2", via: "m2", combined: true},
}

func (v victim) coordinates() bool { return v.node == v.via }

// losesReleaseInLongSilence reports whether a pause or a partition of over 30 s can cause "A release is lost" in
// docs/findings.md: the owner misses releases, or grants a request for which the coordinator no longer waits.
// A paused coordinator's removal frees such a permit, but a leader is not removed that soon.
func (v victim) losesReleaseInLongSilence(fault string) bool {
	if v.owns {
		return !v.coordinates()
	}
	return v.coordinates() && (fault == "partition" || v.combined)
}

// firstSteps makes a combined victim the leader, and checks who leads and who owns the bucket.
func (v victim) firstSteps(shared bool) string {
	leader, steps := "m1", ""
	if v.combined && v.node != leader {
		leader, steps = v.node, "\n  - {at: 0s, lead: "+v.node+"}"
	}
	steps += fmt.Sprintf("\n  - {at: 900ms, expect: state.m1.leader == %q}", leader)
	if shared {
		steps += fmt.Sprintf("\n  - {at: 900ms, expect: (permits.%s.g.shared > 0) == %t}", v.node, v.owns)
	}
	return steps
}

// recoveryCase is one fault under a load that needs all three permits of its group.
type recoveryCase struct {
	detection string
	limit     string // node_limit or shared_limit
	fault     string
	victim
	long bool // long enough for the node's removal
}

func recoveryCases() (all []recoveryCase) {
	victims := append([]victim{
		{node: "c1", via: "c1"},
		{node: "d1", via: "c1"},
		{node: "d2", via: "c1", owns: true},
		{node: "m1", via: "c1"},
	}, combinedVictims...)

	for _, detection := range []string{"fast", "opensearch"} {
		for _, limit := range []string{"node_limit", "shared_limit"} {
			for _, fault := range []string{"crash", "leave", "pause", "partition"} {
				for _, v := range victims {
					all = append(all, recoveryCase{detection, limit, fault, v, false}, recoveryCase{detection, limit, fault, v, true})
				}
			}
		}
	}
	return all
}

func (c recoveryCase) length() time.Duration {
	switch {
	case !c.long:
		return 2 * time.Second
	case c.detection == "fast":
		return 14 * time.Second
	}
	return 40 * time.Second
}

// mayLoseRelease reports whether the case can meet "A release is lost" in docs/findings.md.
func (c recoveryCase) mayLoseRelease() bool {
	silent := c.fault == "pause" || c.fault == "partition"
	switch {
	case c.limit != "shared_limit" || !silent:
		return false
	case c.length() > 30*time.Second:
		return c.losesReleaseInLongSilence(c.fault)
	case c.detection == "opensearch":
		return false
	}
	// The dial for a release times out, and both nodes stay in the cluster.
	return c.fault == "partition" && !c.long && c.coordinates() != c.owns
}

// scenario begins the fault while a message of a search is in flight. From five seconds after its end, it
// expects every search to be served in full.
func (c recoveryCase) scenario() string {
	const start = 2007 * time.Millisecond
	recovered := start + c.length() + 5*time.Second
	fault := c.fault + ": " + c.node
	if c.fault == "partition" {
		fault = "link: [" + c.node + ", rest], loss: 1"
	}
	layout := "data: 2, coordinators: 1, indices: {logs: {shards: 2, replicas: 1}}"
	if c.combined {
		layout = combinedLayout
	}

	return fmt.Sprintf(`
cluster: {failure_detection: %s, latency: 5ms, %s}
groups: {g: {%s: 3}}
load: {web: {group: g, via: [%s], every: 200ms, takes: 500ms, for: %v}}
steps:%s
  - {at: %v, %s, for: %v}
expect:
  - load.web.until(1400ms).throttled == 0
  - load.web.from(%[10]v).served == 15 and load.web.from(%[10]v).partial == 0`,
		c.detection, layout, c.limit, c.via, recovered+3*time.Second,
		c.firstSteps(c.limit == "shared_limit"), start, fault, c.length(), recovered)
}

// hasLeakedPermit reports whether the invariants have traced a leak to a known bug.
func hasLeakedPermit(r *result.Result) bool {
	return slices.ContainsFunc(r.Checks, func(c result.Check) bool {
		return c.Name == string(scenario.PermitsReturn) && c.Verdict == check.ExpectedFailure
	})
}

func TestLoadRecoversWithinFiveSeconds(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	for _, c := range recoveryCases() {
		t.Run(fmt.Sprintf("%s/%s/%s of %s via %s for %v", c.detection, c.limit, c.fault, c.node, c.via, c.length()), func(t *testing.T) {
			r := run(t, c.scenario())
			if !c.mayLoseRelease() || !hasLeakedPermit(r) {
				holds(t, r)
				return
			}
			for _, one := range r.Checks {
				if !strings.HasPrefix(one.Name, "expect load.web.from") {
					require.NotContains(t, []check.Verdict{check.Failed, check.Inconclusive}, one.Verdict, one.Message)
				}
			}
		})
	}
}

// Neither pause is long enough to lose a message, but the two together are.
func TestOverlappingPausesKeepNoPermit(t *testing.T) {
	holds(t, run(t, `
cluster: {failure_detection: fast, managers: 1, data: 1, coordinators: 1, latency: 5ms}
groups: {g: {node_limit: 1}}
steps:
  - {at: 500ms, search: warm, group: g}
  - {at: 1s, search: caught, group: g, takes: 100ms, expect: took < 16s}
  - {at: 1007ms, pause: c1, for: 7s}
  - {at: 7s, pause: c1, for: 6s}
  - {at: 20s, search: later, group: g, expect: 200}`))
}

// The leave cannot end while the only manager is paused, and that pause lasts until the client is disconnected.
func TestLeaveDisconnectsClientsBeforeItNeedsALeader(t *testing.T) {
	testenv.Slow(t)
	f, err := scenario.Parse("test.yaml", []byte(`
cluster: {failure_detection: opensearch, managers: 1, data: 1, coordinators: 1}
steps:
  - {at: 0s, pause: m1, id: paused}
  - {at: 0s, search: running, via: c1, takes: 1m, expect: [status == 0, took < 25s]}
  - {at: 200ms, leave: c1}
  - {after: running, end: paused}`))
	require.NoError(t, err)
	simulated, err := world.Run(f, world.Options{})
	require.NoError(t, err)
	holds(t, simulated)
	live, err := world.RunLive(t.Context(), f, world.Options{})
	require.NoError(t, err)
	holds(t, live)
}
