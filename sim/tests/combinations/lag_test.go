package combinations

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/cluster"
	"github.com/wlmsim/wlmsim/internal/goruntime/exact"
	"github.com/wlmsim/wlmsim/internal/testenv"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/internal/world"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/wlm"
)

// A lagging node changes when writes take effect, but not the state in which they leave the cluster.
//
// The exceptions follow from OpenSearch's behaviour, so they are not generated:
//
//   - A write of a group soon after a change of wlm.workload_group.mode. The node that receives the write
//     checks the mode in its own state, which may not have the change yet.
//   - A rule for a new group. Rules bypass the leader's queue, and so overtake the group's creation.
//   - A lag of over 30 s. Changes other than creating or updating a group then expire in the queue.
//   - A paused or replaced leader. The writes that waited for it reach the queue in any order.
func TestLagLeavesTheFinalStateUnchanged(t *testing.T) {
	testenv.Slow(t)
	if !exact.Enabled {
		t.Skip("make test-full runs this")
	}
	seeds := testenv.Iterations(4, 100)
	for seed := range uint64(seeds) {
		// Only 3.10 has shared limits. The other writes must give the same state under all profiles.
		shared := seed%4 == 3
		g := writeGenerator{random: rand.New(rand.NewPCG(seed, 0)), shared: shared, exists: map[string]bool{}}
		steps := g.steps()
		want := finalState(t, variant{wlm.Profile310, "fast"}, seed, steps)
		for _, v := range allVariants() {
			if shared && v.profile != wlm.Profile310 {
				continue
			}
			lagged := g.lag() + steps
			t.Run(fmt.Sprintf("seed %d,%s", seed, v), func(t *testing.T) {
				require.Equal(t, want, finalState(t, v, seed, lagged), lagged)
			})
		}
	}
}

// lastWrite is the latest second at which a write is sent. It is within the longest lag, since a later
// write could repair a wrong state.
const lastWrite = 20

// writeGenerator generates steps that are valid if they take effect in order.
type writeGenerator struct {
	random *rand.Rand
	shared bool            // Groups may get a shared limit.
	exists map[string]bool // The keys are names of groups and indices.
	via    string
}

func (g *writeGenerator) oneOf(texts ...string) string { return texts[g.random.IntN(len(texts))] }

func (g *writeGenerator) node() string { return g.oneOf("m1", "m2", "m3", "d1", "d2", "c1") }

// lag favours the node that receives the writes.
func (g *writeGenerator) lag() string {
	return fmt.Sprintf("  - {at: %dms, delay: applier.%s, node: %s, for: %ds}\n",
		500+g.random.IntN(6000), g.oneOf("received", "published", "notified"),
		g.oneOf(g.via, g.node(), g.node()), 10+g.random.IntN(11))
}

func (g *writeGenerator) steps() string {
	g.via = g.node()
	var text strings.Builder
	for at := 1; at <= lastWrite; at += 1 + g.random.IntN(2) {
		fmt.Fprintf(&text, "  - {at: %ds, %s, via: %s, expect: 200}\n", at, g.write(), g.via)
	}
	return text.String()
}

func (g *writeGenerator) write() string {
	switch g.random.IntN(6) {
	case 0:
		return fmt.Sprintf("put_settings: {%s: %d}, transient: %s",
			g.oneOf(cluster.SettingDuressStreak, cluster.SettingMaxScrolls), 3+g.random.IntN(9), g.oneOf("true", "false"))
	case 1:
		return g.indexWrite(g.oneOf("tmp-a", "tmp-b"))
	}
	return g.groupWrite(g.oneOf("web", "batch"))
}

func (g *writeGenerator) indexWrite(name string) string {
	g.exists[name] = !g.exists[name]
	if g.exists[name] {
		return fmt.Sprintf("create_index: %s, shards: %d", name, 1+g.random.IntN(4))
	}
	return "delete_index: " + name
}

func (g *writeGenerator) groupWrite(name string) string {
	if g.exists[name] && g.random.IntN(6) == 0 {
		g.exists[name] = false
		return "delete_group: " + name
	}
	n := 1 + g.random.IntN(9)
	by := "by: " + g.oneOf("username", "role", "group")
	changes := []string{
		fmt.Sprintf("node_limit: %d", n),
		fmt.Sprintf("node_limit: %d, %s", n, by),
		"node_limit: none",
		g.oneOf(
			"resiliency_mode: "+g.oneOf("soft", "enforced", "monitor"),
			fmt.Sprintf("resource_limits: {%s: 0.0%d}", g.oneOf("cpu", "memory"), n),
			fmt.Sprintf("settings: {search.default_search_timeout: %ds}", n)),
	}
	if g.exists[name] {
		changes = append(changes, by)
	}
	if g.shared {
		changes = append(changes,
			fmt.Sprintf("shared_limit: %d", n),
			fmt.Sprintf("shared_limit: %d, node_limit: none", n),
			fmt.Sprintf("shared_limit: none, node_limit: %d", n))
	}
	g.exists[name] = true
	return "put_group: " + name + ", " + g.oneOf(changes...)
}

// finalState runs steps, and describes the state of each node after all of them have ended. No command
// prints a simulated cluster's state, so the run is in this process.
func finalState(t *testing.T, v variant, seed uint64, steps string) map[string]map[string]string {
	t.Helper()
	const head = `profile: %q
cluster: {data: 2, coordinators: 1, failure_detection: %s, settings: {cluster.publish.timeout: %s}}
steps:
`
	// With the short timeout, a write returns while the lagging node still lacks it.
	timeout := []string{"30s", "30s", "3s"}[seed%3]
	text := fmt.Sprintf(head, v.profile, v.detection, timeout) + steps
	f, err := scenario.Parse("test.yaml", []byte(text))
	require.NoError(t, err, text)
	states := map[string]map[string]string{}
	r, err := world.Drive(f, world.Options{Seed: &seed}, func(c *world.Cluster) {
		time.Sleep(30 * time.Second) // This is simulated time.
		for _, name := range c.Nodes() {
			n, err := c.Node(name)
			if err != nil {
				t.Error(err)
				return
			}
			states[name] = describeByName(n.State())
		}
	})
	require.NoError(t, err, text)
	require.Equal(t, check.Passed, r.Verdict, "%s\n%s", r.Summary, text)
	return states
}

// describeByName leaves out IDs and timestamps, and the profile's spelling of a limit.
func describeByName(s *cluster.State) map[string]string {
	all := map[string]string{"settings": fmt.Sprint(s.Settings())}
	for _, g := range s.Groups() {
		text := fmt.Sprint(g.ResiliencyMode, g.ResourceLimits, g.Settings)
		if g.Throttling != nil {
			node, shared := g.Throttling.Limits()
			text += fmt.Sprintf(" node_limit=%d shared_limit=%d by=%s", node, shared, g.Throttling.Dimension())
		}
		all["group "+g.Name] = text
	}
	for _, x := range s.Indices() {
		all["index "+x.Name] = fmt.Sprint(x.ShardNodes, x.ReplicaNodes)
	}
	return all
}
