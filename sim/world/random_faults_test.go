package world_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/scenario"
	"github.com/wlmsim/wlmsim/sim/world"
)

// lookalikes are the names of different users that are easy to confuse.
var lookalikes = []string{"bob", "Bob", "ｂｏｂ", "bob ", "bob,ann", "ren\u00e9", "rene\u0301"}

// randomFaults returns a scenario of random faults, writes and searches under load.
func randomFaults(seed uint64) string {
	r := rand.New(rand.NewPCG(seed, 0))
	user := func() string { return strconv.QuoteToASCII(lookalikes[r.IntN(len(lookalikes))]) }
	// At most one manager loses its disk, perhaps repeatedly. If two of three did,
	// acknowledged writes would be lost.
	loser := []string{"m1", "m2", "m3"}[r.IntN(3)]
	nodes := []string{"m1", "m2", "m3", "d1", "d2", "d3"}
	node := func() string { return nodes[r.IntN(len(nodes))] }
	seconds := func(most int) string { return fmt.Sprintf("%dms", 1+r.IntN(most*1000)) }
	group := func() string { return []string{"a", "b", "c"}[r.IntN(3)] }
	limits := func() string {
		return []string{"node_limit: %d", "shared_limit: %d", "node_limit: %d, shared_limit: 2"}[r.IntN(3)]
	}
	ids := 0
	id := func() string { ids++; return fmt.Sprintf("r%d", ids) }
	actions := []func() string{
		func() string {
			return fmt.Sprintf("put_group: %s, "+limits()+", by: %s, via: %s", group(), 1+r.IntN(3), []string{"group", "username", "role"}[r.IntN(3)], node())
		},
		func() string { return fmt.Sprintf("put_group: %s, resiliency_mode: soft, via: %s", group(), node()) },
		func() string { return fmt.Sprintf("delete_group: %s, via: %s", group(), node()) },
		func() string { return fmt.Sprintf("get_groups: %s, via: %s", id(), node()) },
		func() string {
			return fmt.Sprintf("search: %s, user: %s, group: %s, via: %s, takes: %s", id(), user(), group(), node(), seconds(5))
		},
		func() string {
			return fmt.Sprintf("crash: %s, for: %s, new_address: %t", node(), seconds(20), r.IntN(3) == 0)
		},
		func() string {
			return fmt.Sprintf("crash: %s, disk: lost, for: %s", []string{loser, "d1", "d2", "d3"}[r.IntN(4)], seconds(20))
		},
		func() string { return fmt.Sprintf("crash: all, for: %s", seconds(10)) },
		func() string {
			return fmt.Sprintf("link: [%s, rest], loss: 1, one_way: %t, for: %s", node(), r.IntN(2) == 0, seconds(30))
		},
		func() string {
			return fmt.Sprintf("link: [%s, rest], latency: 1ms..2s, loss: 0.3, for: %s", node(), seconds(20))
		},
		func() string {
			return fmt.Sprintf("delay: disk, node: %s, by: 0s..300ms, for: %s", node(), seconds(20))
		},
		func() string { return fmt.Sprintf("fail: disk, node: %s, for: %s", node(), seconds(10)) },
		func() string {
			return fmt.Sprintf("delay: applier.notify, node: %s, by: 0s..2s, for: %s", node(), seconds(20))
		},
		func() string { return fmt.Sprintf("delay: gossip, node: %s, for: %s", node(), seconds(15)) },
		func() string { return "lead: any" },
		func() string { return fmt.Sprintf("fail: counts, node: %s, for: %s", node(), seconds(20)) },
	}
	var b strings.Builder
	fmt.Fprintf(&b, `seed: %d
cluster: {storage: %s, snapshot_threshold: %d, indices: {logs: {shards: 3, takes: {mean: 30ms}}}}
users:
  alice: [analyst]
`, seed, []string{"memory", "memory", "memory", "bolt"}[r.IntN(4)], []int{4, 20, 100, 8192}[r.IntN(4)])
	for _, name := range lookalikes {
		fmt.Fprintf(&b, "  %s: [%[1]s]\n", strconv.QuoteToASCII(name))
	}
	// Rules with names are sent to all nodes, so that a leaked name can only be found
	// without them.
	rules, header := "rules: {analysts: {group: a, roles: [analyst]}}\n", ""
	if seed%2 == 1 {
		rules, header = "", ", group: a"
	}
	fmt.Fprintf(&b, `groups:
  a: {%s, by: username}
  b: {%s, by: %s}
  c: {}
%sload:
  ruled: {user: alice%s, rate: 100/s, for: 1m, retry: {statuses: [429, 503], attempts: 3, wait: 50ms, factor: 2, jitter: full}}
  sent: {user: %s, group: b, via: random, clients: 5, think: 100ms, for: 1m, cancel_after: 2s}
  alike: {user: %s, group: b, via: random, clients: 5, think: 100ms, for: 1m, cancel_after: 2s}
steps:
  - {at: 0s, delay: wlm.acquire_begin, node: all, by: 0s..2ms}
  - {at: 0s, delay: datanode.answer, node: all, by: 0s..2ms}
`, fmt.Sprintf(limits(), 2), fmt.Sprintf(limits(), 2), []string{"username", "role"}[r.IntN(2)], rules, header, user(), user())
	for range 15 {
		fmt.Fprintf(&b, "  - {at: %dms, %s}\n", r.IntN(60_000), actions[r.IntN(len(actions))]())
	}
	return b.String()
}

// make faults runs more of these scenarios.
func TestRandomFaultsBreakNoInvariant(t *testing.T) {
	rounds := uint64(2)
	if os.Getenv("WLMSIM_SOAK") != "" {
		rounds = 500
	}
	for seed := range rounds {
		text := randomFaults(seed)
		f, err := scenario.Parse("faults.yaml", []byte(text))
		require.NoError(t, err)
		r, err := world.Run(f, world.Options{Seed: &seed})
		repeat := fmt.Sprintf("to repeat it: make faults COUNT=1 SEED=%d", seed)
		require.NoError(t, err, repeat)
		for _, c := range r.Checks {
			require.NotEqual(t, check.NotChecked, c.Verdict, "%+v; %s", c, repeat)
			require.NotContains(t, []check.Verdict{check.Failed, check.Inconclusive}, c.Verdict, "%+v; %s", c, repeat)
		}
	}
}

// TestWriteRandomFaults writes the scenarios for make faults. WLMSIM_FAULTS has the
// first seed and their number. Otherwise it checks that a scenario can be read.
func TestWriteRandomFaults(t *testing.T) {
	var first, count uint64 = 1, 1
	dir := t.TempDir()
	if seeds := os.Getenv("WLMSIM_FAULTS"); seeds != "" {
		_, err := fmt.Sscan(seeds, &first, &count)
		require.NoError(t, err)
		dir = filepath.Join("..", "..", "bin", "faults")
		require.NoError(t, os.RemoveAll(dir))
		require.NoError(t, os.MkdirAll(dir, 0o755))
	}
	for seed := first; seed < first+count; seed++ {
		file := filepath.Join(dir, fmt.Sprintf("%d.yaml", seed))
		require.NoError(t, os.WriteFile(file, []byte(randomFaults(seed)), 0o644))
		_, err := scenario.Read(file)
		require.NoError(t, err)
	}
}
