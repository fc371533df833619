package fuzz

import (
	"fmt"
	"time"
)

// writeRemote declares a remote cluster whose rule assigns searches to a small bucket.
func (w *episodeWriter) writeRemote() {
	g := w.generator
	g.printf("remotes:\n  far:\n    skip_unavailable: %t\n    latency: %s", g.chance(50), pick(g, "1ms", "5ms..30ms"))
	g.printf("    cluster: {data: %d, indices: {logs: {shards: 2}}%s}",
		pick(g, 1, 1, 2), g.maybe(20, ", workers: 1, queue: 2"))
	g.printf("    groups: {a: {node_limit: 1}}\n    rules: {first: {group: a, indices: [logs]}}")
}

// remoteSearch is a cross-cluster search. The remote cluster's limit applies to it only if the search names no
// group.
func (w *episodeWriter) remoteSearch(at time.Duration) {
	g := w.generator
	fields := fmt.Sprintf("index: %q, takes: %v%s", pick(g, "far:logs", "logs,far:logs", "*:l*"), w.upTo(400*ms),
		g.maybe(25, ", ccs_minimize_roundtrips: false")+g.maybe(20, ", scroll: 1s")+g.options())
	if g.chance(30) {
		w.step(at, `search: %s, via: %s, index: "far:logs", searches: 3`, w.newID(), w.anyNode())
	}
	id := w.newID()
	w.searchAs(id, at, fields)
	if g.chance(20) {
		w.step(at+w.upTo(100*ms), "end: %s", id)
	}
}

func (w *episodeWriter) disturbRemote() { w.fault(w.remoteFault()) }

func (g *generator) remoteFault() string {
	return pick(g, "link: [far, rest], loss: 1", "link: [far, rest], latency: 100ms..500ms", "crash: far", "crash: far-d1")
}
