package fuzz

import (
	"fmt"
	"slices"
	"time"
)

// sparseFault is a fault of a sparse cluster. All faults of a test are generated before its requests, so that
// requests can be placed around them.
type sparseFault struct {
	node, action  string
	start, length time.Duration
	effect        faultEffect
}

// faultEffect is the worst that a fault can cause, which the test's expectations must allow for. The values are
// ordered by severity.
type faultEffect int

const (
	separates faultEffect = iota // Two nodes cannot reach each other, but both stay members.
	isolates                     // Nodes can take each other for dead.
	slows                        // Besides what isolates allows, a node that responds can be slow.
	restarts                     // The node loses all that it had in memory.
)

// sparseStart is the time from which requests and faults may begin. By then, the scroll and the points in time of
// [sparse.openContexts] are open.
const sparseStart = time.Second

// longestFault outlasts all [timeScales] but [wlm.SharedTTL], the five minutes after which an owner checks whether
// a shared permit is still in use. Faults are not made longer than this, because even an idle cluster costs CPU
// time.
const longestFault = 80 * time.Second

// drawFaults generates two or three random faults, and repeats each a little more than s.scale later. A timeout that
// began in the first fault then expires around the second, so that the node's attempt to recover fails too.
func (s *sparse) drawFaults() {
	kinds := subset(s.generator, s.partitionNode, s.partitionNode, s.partitionNode, s.partitionPair,
		s.slowLink, s.pause, s.crash, s.slowNode)
	// Sometimes use only partitions that normally remove no node from the cluster, especially at the time scale of the
	// permits' TTL. A removal would clean up the permits before they could reach their TTL.
	if s.chance(10) || (s.scale > longestFault && s.chance(45)) {
		kinds = []func(string) sparseFault{s.partitionPair}
	}
	favorite := s.data[0]
	if len(s.managers) > 1 {
		// Aim more faults at m1, because it is the first leader and another manager can replace it.
		favorite = "m1"
	}
	for range 2 + s.IntN(2) {
		f := pick(s.generator, kinds...)(pick(s.generator, s.anyNode(), s.anyNode(), favorite))
		f.start = sparseStart + 50*ms + s.upTo(min(2*s.scale, longestFault))
		for range 2 {
			f.length = min(s.duration(), longestFault/2+s.upTo(longestFault/2))
			s.faultsEnd = max(s.faultsEnd, f.start+f.length)
			s.faults = append(s.faults, f)
			f.start += s.scale + s.upTo(f.length/4)
		}
	}
}

func (s *sparse) partitionNode(node string) sparseFault {
	action := s.linkOf(node) + ", loss: 1" + s.maybe(30, ", one_way: true")
	return sparseFault{node: node, action: action, effect: isolates}
}

// partitionPair separates the coordinating-only node c1 from one data node. The aim is to lose messages without the
// removal of a node, which would clean up whatever the lost messages have left behind. If the managers are the data
// nodes, however, the partition can separate c1 from the leader, and c1 can then be removed.
func (s *sparse) partitionPair(string) sparseFault {
	return sparseFault{node: "c1", action: "link: [c1, " + pick(s.generator, s.data...) + "], loss: 1", effect: separates}
}

func (s *sparse) slowLink(node string) sparseFault {
	action := fmt.Sprintf("%s, latency: %v", s.linkOf(node), min(s.duration(), s.upTo(6*time.Second)))
	return sparseFault{node: node, action: action, effect: slows}
}

func (s *sparse) pause(node string) sparseFault {
	return sparseFault{node: node, action: "pause: " + node, effect: slows}
}

func (s *sparse) crash(node string) sparseFault {
	return sparseFault{node: node, action: "crash: " + node, effect: restarts}
}

// slowNode disturbs one part of a node. A delay that begins near the end of the fault continues after it. Each
// delay is therefore kept well below the time that the checks allow for recovery.
func (s *sparse) slowNode(node string) sparseFault {
	if s.chance(20) {
		return sparseFault{node: node, action: "fail: disk, node: " + node, effect: restarts}
	}
	step := fmt.Sprintf("%s, by: %v", pick(s.generator, s.steps()...), min(s.duration(), 35*time.Second))
	action := fmt.Sprintf("delay: %s, node: %s", pick(s.generator, step, step, "gossip"), node)
	return sparseFault{node: node, action: action, effect: slows}
}

// hasFault reports whether one of the nodes has a fault with at least the given effect.
func (s *sparse) hasFault(least faultEffect, nodes ...string) bool {
	return slices.ContainsFunc(s.faults, func(f sparseFault) bool {
		return f.effect >= least && slices.Contains(nodes, f.node)
	})
}

// before returns a random time at which to send a request before the fault f. Sometimes the time is so close to the
// fault that the request's first messages are still in flight when the fault begins.
func (s *sparse) before(f sparseFault) time.Duration {
	if s.chance(25) {
		return f.start - time.Duration(s.IntN(3000))*time.Microsecond
	}
	return max(sparseStart, f.start-s.duration())
}

func (s *sparse) during(f sparseFault) time.Duration { return f.start + s.upTo(f.length) }

// faultyOrAnyNode returns the node of a fault half of the time, and otherwise any node.
func (s *sparse) faultyOrAnyNode(f sparseFault) string { return pick(s.generator, f.node, s.anyNode()) }
