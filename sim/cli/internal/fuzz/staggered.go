package fuzz

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/wlmsim/wlmsim/cluster/probe"
)

// isStaggered reports whether a seed's ordinary cluster is a staggered one. Like [combinesRoles], it uses no random
// number, so that the tests of the other seeds do not depend on it.
func isStaggered(seed uint64) bool { return seed%4000/1000 == 1 && seed%10 != 0 }

// writeStaggeredCluster writes a cluster that looks for false alarms: its conditions are at the edge of what the checks
// accept as the cause of an error. The load runs from time 0, for 20 s or a minute. The latency can be nearly high
// enough for requests for shared permits to time out. Applying a cluster state can take longer than the checks allow
// for a node to join. Since any request may fail, the test has no expectations.
func (g *generator) writeStaggeredCluster() {
	g.combined = g.chance(50)
	t := &episodeWriter{generator: g, managers: []string{"m1", "m2", "m3"}, data: []string{"d1", "d2"}}
	if !g.combined {
		t.managers = t.managers[:pick(g, 1, 3)]
	}
	g.printf("cluster:\n  %s%s", t.addNodes(), t.drawDetection())
	g.printf("  indices: {logs: {%s}}", t.layout())
	if g.chance(50) {
		g.printf("  latency: %s", t.borderlineLatency())
	}
	if g.chance(60) {
		step := pick(g, probe.ApplierPublished, probe.ApplierPublished, probe.ApplierReceived, probe.ApplierNotified, probe.ClusterProposed)
		g.printf("  delays: {%s: %s%v}", step, g.maybe(30, "0s.."), t.upTo(pick(g, time.Second, 5*time.Second, 15*time.Second)))
	}
	limits := g.initial
	if g.released {
		limits = fmt.Sprintf("shared_limit: %d, by: username", pick(g, 1, 2, 4))
	}
	g.printf("groups:\n  a: {%s}\nsteps:", limits)

	t.now = t.upTo(8 * time.Second)
	if g.chance(70) {
		t.staggerLinkFaults()
	}
	t.step(t.upTo(20*time.Second), "%s", pick(g,
		"join: d4",
		fmt.Sprintf("crash: %s, for: %v", t.anyNode(), t.upTo(10*time.Second)),
		"put_group: b, node_limit: 1, every: 3s, times: 5"))
	g.printf("load:\n  open: {group: a, users: 8, via: [%s], rate: 3/s, takes: {mean: 3s}, size: 0, for: %v}",
		strings.Join(t.nodes, ", "), pick(g, 20*time.Second, time.Minute))
}

// borderlineLatency returns a network latency between 20 and 60 ms, as a single value or as a range.
func (w *episodeWriter) borderlineLatency() string {
	return w.maybe(30, "20ms..") + (20*ms + w.upTo(40*ms)).String()
}

// staggerLinkFaults writes faults on the links of one node. They overlap, and each has its own end.
func (w *episodeWriter) staggerLinkFaults() {
	node := w.anyNode()
	for _, other := range slices.DeleteFunc(slices.Clone(w.nodes), func(n string) bool { return n == node }) {
		fault := pick(w.generator, "loss: 1", "loss: 1", "loss: 1", "loss: 1, one_way: true", "latency: "+w.borderlineLatency())
		w.step(w.upTo(2*time.Second), "link: [%s, %s], %s, for: %v", node, other, fault, 2*time.Second+w.upTo(28*time.Second))
	}
}
