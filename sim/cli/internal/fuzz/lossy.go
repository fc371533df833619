package fuzz

import "time"

// writeLossyCluster writes a cluster whose network loses packets throughout the run, so that messages
// are lost and members are dropped without any injected fault. Since any request may fail, the test has
// no expectations, and no search uses a scroll or point in time that an earlier step must have opened.
func (g *generator) writeLossyCluster() {
	t := &episodeWriter{generator: g, now: time.Second}
	t.writeNodes()
	loss := pick(g, 0.02, 0.1, 0.25, 0.4)
	if len(t.managers) > 1 {
		loss = min(loss, 0.05) // With more loss, no leader may last long enough to create the groups.
	}
	g.printf("  loss: %v", loss)
	g.writeGroups()
	g.printf("steps:")
	for range episodes {
		t.fillBucket()
		pick(g, t.change, t.lowerLimit, t.cancelHolder, t.lagApplier, func() { t.partition(t.biasedNode()) })()
		for range 6 {
			pick(g, t.plainSearch, t.multiSearch, t.abandonedSearch)(t.upTo(900 * ms))
		}
		t.now += 4 * time.Second
	}
	t.writeLoad(t.now)
}
