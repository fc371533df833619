package world_test

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"os"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster/probe"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/node"
	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// buggyConn plants bugs for searches with certain names. It fails the messages of "broken…", and holds up the request
// for the shared permit of "slow…" beyond the timeout.
type buggyConn struct{ net.Conn }

func (c buggyConn) Write(b []byte) (int, error) {
	if bytes.Contains(b, []byte("broken_")) {
		return 0, syscall.EPIPE
	}
	if bytes.Contains(b, []byte("slow_")) && bytes.Contains(b, []byte(`n{"bucket_key"`)) {
		time.Sleep(300 * time.Millisecond)
	}
	return c.Conn.Write(b)
}

func plantBugs(config *node.Config) {
	n := &config.Gossip.Network
	dial := n.Dial
	n.Kept = nil
	n.Dial = func(ctx context.Context, address string) (net.Conn, error) {
		c, err := dial(ctx, address)
		if err != nil {
			return nil, err
		}
		return buggyConn{c}, nil
	}
}

// runWithBugs runs the steps, and meets three bugs from the given second on: an owner that is unavailable, one
// that is slow, and a lost connection.
func runWithBugs(t *testing.T, cluster string, steps []string, body func(*world.Cluster), second int) *result.Result {
	t.Helper()
	steps = append(slices.Clone(steps),
		fmt.Sprintf("at: %ds, search: broken_owner, group: g, via: c1, expect: 429", second),
		fmt.Sprintf("at: %ds, search: slow_owner, group: g, via: c1, expect: 429", second+2),
		fmt.Sprintf("at: %ds, search: broken_shard, via: c1", second+4),
		// The end of a run can stop a replaced node, which excuses the second before it.
		fmt.Sprintf("at: %ds, search: last, via: c1", second+7))
	text := fmt.Sprintf("cluster: {data: 2, coordinators: 2, indices: {logs: {shards: 2}}, %s}\n"+
		"groups: {g: {shared_limit: 1}, h: {node_limit: 1}}\nsteps: [{%s}]", cluster, strings.Join(steps, "}, {"))
	f, err := scenario.Parse("test.yaml", []byte(text))
	require.NoError(t, err)
	r, err := world.RunTampered(f, world.Options{Keep: 1 << 16}, body, plantBugs)
	require.NoError(t, err)
	return r
}

// requireCaught requires that both bugs of the owner have failed the run, and so has the lost connection.
func requireCaught(t *testing.T, r *result.Result) {
	t.Helper()
	failures := map[scenario.Invariant]string{}
	for _, c := range r.Checks {
		if c.Verdict == check.Failed || c.Verdict == check.Inconclusive {
			failures[scenario.Invariant(c.Name)] = c.Message
		}
	}
	require.Regexp(t, "broken_owner.*; the run had 1 more such violation", failures[scenario.RejectionJustified])
	require.Contains(t, failures[scenario.ClientsIsolated], "broken_shard")
	require.Len(t, failures, 2)
}

func TestCalmRunExcusesNothingFromItsFirstInstant(t *testing.T) {
	for _, cluster := range testenv.Sample([]string{
		"managers: 1",
		"managers: 3, failure_detection: opensearch",
		"managers: 1, latency: 0s",
		"managers: 1, latency: 45ms",
		"managers: 3, delays: {applier.published: 2s}",
		"managers: 1, storage: bolt",
	}) {
		t.Run(cluster, func(t *testing.T) { requireCaught(t, runWithBugs(t, cluster, nil, nil, 0)) })
	}
}

// A pastCause is something that begins at 10 s, and is over by 30 s.
type pastCause struct {
	name     string
	kind     history.FaultKind // kind is "" if no fault is injected.
	managers int
	steps    []string
}

func pastCauses() []pastCause {
	const update = "at: 11s, put_group: h, node_limit: 2"
	causes := []pastCause{
		{"refused manager", "", 1, []string{"at: 10s, join: m1, expect: 409"}},
		{"late refusal", history.NodePaused, 1, []string{"at: 10s, pause: d2, for: 2s", "at: 10100ms, join: d2"}},
		{"two lost disks", history.NodeDown, 3, []string{"at: 10s, crash: m2, disk: lost, for: 1s", "at: 20s, crash: m3, disk: lost, for: 1s"}},
		{"new manager", history.NodeStalled, 1, []string{"at: 10s, join: m2", "at: 16s, leave: m1"}},
		{"data node leaves", history.NodeStalled, 1, []string{"at: 10s, leave: d2"}},
		{"held node crashes", history.NodeDown, 1, []string{"at: 10s, delay: applier.published, node: c2", update, "at: 12s, crash: c2, for: 2s"}},
		{"hold outlasts its node", history.NodeStalled, 1, []string{"at: 10s, delay: wlm.shared_grant, node: c2, for: 140s", "at: 12s, leave: c2, for: 2s"}},
		{"harmless fault ends later", history.ShardsFault, 1, []string{"at: 10s, crash: d2, for: 5s", "at: 10s, delay: shards, node: d1, by: 1ms, for: 140s"}},
		{"join", "", 1, []string{"at: 10s, join: d3"}},
		{"replaced node", history.NodeDown, 3, []string{"at: 10s, crash: m2", "at: 18s, join: m2"}},
		{"full restart", history.NodeDown, 3, []string{"at: 10s, crash: all, for: 5s"}},
		{"partition", history.LinkLoss, 1, []string{"at: 10s, link: [d2, rest], loss: 1, for: 15s"}},
		{"slow link", history.LinkChange, 1, []string{"at: 10s, link: [c1, rest], latency: 300ms, for: 5s"}},
		{"new leader", history.LeaderChange, 3, []string{"at: 10s, lead: m2"}},
		{"full disk", history.DiskFault, 1, []string{"at: 10s, fail: disk, node: d2, for: 5s", update}},
		{"gossip", history.GossipFault, 1, []string{"at: 10s, delay: gossip, node: d2, for: 8s"}},
		{"counts", history.CountsFault, 1, []string{"at: 10s, fail: counts, node: c1, for: 5s"}},
	}
	for _, step := range probe.Steps() {
		delay := fmt.Sprintf("at: 10s, delay: %s, node: all, by: 1s, for: 5s", step)
		causes = append(causes, pastCause{string(step), history.FaultKind(step), 1, []string{delay, update}})
	}
	return causes
}

func TestEachKindOfFaultHasAPastCause(t *testing.T) {
	source, err := os.ReadFile("../../history/fault.go")
	require.NoError(t, err)
	kinds := regexp.MustCompile(`FaultKind += "(.+?)"`).FindAllStringSubmatch(string(source), -1)
	require.NotEmpty(t, kinds)
	for _, kind := range kinds {
		hasKind := func(c pastCause) bool { return string(c.kind) == kind[1] }
		require.True(t, slices.ContainsFunc(pastCauses(), hasKind), "add a row for %s to pastCauses", kind[1])
	}
}

func TestExcuseBeginsWithItsCauseAndEnds(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	const subtleCauses = 8 // These come first. The others, and the second failure detection, need a soak.
	causes := pastCauses()
	for _, cause := range causes[:testenv.Iterations(subtleCauses, len(causes))] {
		for _, detection := range []string{"fast", "opensearch"}[:testenv.Iterations(1, 2)] {
			t.Run(cause.name+"/"+detection, func(t *testing.T) {
				cluster := fmt.Sprintf("managers: %d, failure_detection: %s", cause.managers, detection)
				requireCaught(t, runWithBugs(t, cluster, cause.steps, nil, 1))

				after := runWithBugs(t, cluster, cause.steps, nil, 155)
				requireCaught(t, after)
				injects := func(e history.Event) bool { return e.Fault.Kind == cause.kind }
				require.True(t, slices.ContainsFunc(after.History.Events(), injects), "the row has another kind of fault")
			})
		}
	}
}

func TestFaultOnAnotherNodeExcusesNothing(t *testing.T) {
	for _, fault := range testenv.Sample([]string{"pause: c2", "crash: c2", "link: [c2, rest], loss: 1", "delay: disk, node: d1, by: 1ms"}) {
		for _, detection := range []string{"fast", "opensearch"} {
			t.Run(fault+"/"+detection, func(t *testing.T) {
				steps := []string{"at: 1s, " + fault, "at: 2s, put_group: h, node_limit: 2"}
				requireCaught(t, runWithBugs(t, "managers: 1, failure_detection: "+detection, steps, nil, 3))
			})
		}
	}
}

func TestLaterLagDoesNotReviveAnExcuse(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	t.Run("steady updates after a join", func(t *testing.T) {
		steps := []string{"at: 1s, join: d3", "at: 5s, put_group: h, node_limit: 2, every: 500ms, times: 90"}
		requireCaught(t, runWithBugs(t, "managers: 1, delays: {applier.published: 500ms}", steps, nil, 40))
	})
	t.Run("a delay long after a crash", func(t *testing.T) {
		steps := []string{"at: 1s, crash: d2, for: 1s", "at: 130s, delay: applier.published, node: d2, by: 1ms, for: 1s"}
		requireCaught(t, runWithBugs(t, "managers: 1", steps, nil, 200))
	})
}

func TestGoTestsHoldExcusesNothingOnceItIsOver(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	const step = probe.SharedGrant
	for _, row := range []struct {
		name string
		end  func(*world.Cluster) error
	}{
		{"crash", func(c *world.Cluster) error {
			_, err := c.Begin("{crash: d2, for: 1s}")
			return err
		}},
		{"one release of two holds", func(c *world.Cluster) error {
			assert.NoError(t, c.Hold("d2", step, probe.Filter{Search: "other"}))
			assert.Error(t, c.Hold("d2", step, probe.Filter{}), "it is held already")
			return c.Release("d2", step)
		}},
	} {
		t.Run(row.name, func(t *testing.T) {
			body := func(c *world.Cluster) {
				assert.NoError(t, c.Hold("d2", step, probe.Filter{}))
				assert.NoError(t, row.end(c))
			}
			requireCaught(t, runWithBugs(t, "managers: 1", nil, body, 130))
		})
	}
}

// Each of these files guards against a false alarm, which its "about" describes.
func TestCorrectClustersPass(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	forEachCase(t, "testdata/correct", func(t *testing.T, f *scenario.File) {
		seeds := []uint64{f.Seed}
		for i := range testenv.Iterations[uint64](0, 20) {
			seeds = append(seeds, testenv.Seed(t)+i)
		}
		for _, seed := range seeds {
			r, err := world.Run(f, world.Options{Seed: &seed})
			require.NoError(t, err)
			holds(t, r)
		}
	})
}

func TestDelayThatStandsForAHangNeverPasses(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	const text = "cluster: {managers: 1, data: 1, delays: {%s: 5m}%s}\ngroups: {g: {node_limit: 1}}\nsteps: [{at: 0s, search: s}]"
	f, err := scenario.Parse("test.yaml", fmt.Appendf(nil, text, probe.MapWriteBegin, ""))
	require.NoError(t, err)
	_, err = world.Run(f, world.Options{})
	require.ErrorContains(t, err, "counts as a hang")

	// With fast detection, the creation of the group returns although the leader's listener hangs.
	r := run(t, fmt.Sprintf(text, probe.MapWriteBegin, ", failure_detection: fast"))
	unsettled := func(c result.Check) bool { return c.Name == string(scenario.Settles) && c.Verdict == check.Failed }
	require.True(t, slices.ContainsFunc(r.Checks, unsettled))
}
