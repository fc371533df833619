package fuzz

import "time"

// writeCalmCluster writes an idle cluster in which one thing happens at a time. The checks therefore cannot blame a
// leaked shared permit on an unrelated fault, and the test can expect an exact number of throttled searches.
func (g *generator) writeCalmCluster() {
	t := &episodeWriter{generator: g}
	limit := 1 + g.IntN(3)
	g.printf("cluster: {managers: 1, data: 1, coordinators: 1, failure_detection: fast}")
	g.printf("groups:\n  fits: {node_limit: 4, shared_limit: 1}\n  moves: {shared_limit: %d, by: username}", limit)
	g.printf("expect: [stats.fits.total_throttled == 0]\nsteps:")

	// Send a multi-search whose concurrency equals the sum of the group's node limit and shared limit, so nothing
	// may be throttled. The update before it changes only the node limit, and must keep the shared limit. The
	// search goes through d1, the owner of the shared bucket, where releasing a permit takes no time.
	t.step(0, "put_group: fits, node_limit: %d", limit)
	t.step(time.Second, "search: multi, group: fits, via: d1, searches: 6, max_concurrent: %d, takes: 100ms", limit+1)

	// A node joins, so that buckets can move to it while their permits are held.
	for user := range 4 {
		t.step(2*time.Second, "search: %s, user: user%d, group: moves, via: %s, takes: 8s",
			g.newID(), user, pick(g, "m1", "d1"))
	}
	t.step(2*time.Second+t.upTo(time.Second), "join: d4")

	// A coordinator crashes, and leaves a shared permit behind on its owner.
	t.step(40*time.Second, "search: orphan%s, via: c1, takes: 5s", g.hotBucket("moves"))
	t.step(41*time.Second, "crash: c1, for: %v", t.upTo(time.Second))
}
