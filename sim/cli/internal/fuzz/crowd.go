package fuzz

import (
	"fmt"
	"time"
)

// writeCrowd writes a cluster with large numbers and no faults: a limit above ten, hundreds of
// users who hold permits at once and come back, and dozens of groups.
func (g *generator) writeCrowd() {
	t := &episodeWriter{generator: g, nodes: []string{"m1", "d1", "d2"}}
	// The limit is a little above a power of two or ten.
	capacity := pick(g, 11, 17, 33, 65, 101, 129, 257) + g.IntN(10)
	users, groups := pick(g, 200, 400, 400, 800, 1600), pick(g, 20, 40, 80)
	perUser := "node_limit: %d"
	if g.shared && g.chance(50) {
		perUser = "shared_limit: %d"
	}

	// Group a has the large limit, and group crowd has a bucket per user. The dozens of groups are g0, g1 and so on.
	g.printf("cluster: {managers: 1, data: 2, workers: 5000, failure_detection: fast, indices: {logs: {}, %s}, %s}", otherIndices, aliases)
	g.printf("groups:\n  a: {%s}\n  b: {}\n  crowd: {"+perUser+", by: username}",
		g.limitsOf(capacity), pick(g, 1, 1, 2))
	for i := range groups {
		limits, _ := g.limits()
		g.printf("  g%d: {%s}", i, limits)
	}

	g.printf("steps:")
	g.initial = g.limitsOf(capacity)
	t.group = "a"
	t.step(time.Second, "search: multi%s, via: %s, searches: %d, takes: 100ms",
		g.hotBucket("a"), t.anyNode(), 11+g.IntN(30))
	for t.now = 2 * time.Second; t.now < 4*time.Second; t.now += time.Second {
		t.step(t.upTo(time.Second), "put_group: g%d, %s", g.IntN(groups), g.initial)
	}
	t.change()
	t.now += 10 * time.Second // The loads end meanwhile.
	t.writeProbes(false)

	const load = "  %s: {via: %s, index: logs, size: 0, %s}"
	g.printf("load:")
	g.printf(load, "full", t.anyNode(),
		fmt.Sprintf("burst: %d, every: 2s, for: 5s, takes: {mean: 1s}%s", capacity+3, g.hotBucket("a")))
	// In its 5 s, this load sends two searches per user on average.
	g.printf(load, "crowd", t.anyNode(),
		fmt.Sprintf("users: %d, group: crowd, rate: %d/s, for: 5s, takes: 4s", users, users*2/5))
	via := t.anyNode()
	for i := range groups {
		name := fmt.Sprintf("g%d", i)
		g.printf(load, name, via,
			fmt.Sprintf("from: %v, burst: 2, every: 1s, for: 3s, takes: 2500ms%s", t.upTo(time.Second), g.hotBucket(name)))
	}
}
