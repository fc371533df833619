package fuzz

import (
	"fmt"
	"slices"
	"time"
)

const (
	// livenessDeadline is how long a majority of the nodes may take, after its faults have ended, to have a leader
	// and to know each other as members.
	livenessDeadline = 10 * time.Second
	// leaderChecks is how long the followers wait for a silent leader before they replace it, under OpenSearch's
	// failure detection.
	leaderChecks = 33 * time.Second
)

// healMajority ends the faults of a cluster with three managers as TigerBeetle's liveness mode does:
// one manager, the outsider, stays away, and the other nodes, the core, must recover within seconds.
// If everything healed, the outsider could hide a node that is stuck, by winning the election itself.
//
// Before that, the core gets one last fault. It makes one of the core's two managers miss a write, so that only the
// other one can win the election.
func (w *episodeWriter) healMajority(outsider string) {
	isOutsider := func(node string) bool { return node == outsider }
	core := slices.DeleteFunc(slices.Clone(w.nodes), isOutsider)
	voters := slices.DeleteFunc(slices.Sorted(slices.Values(w.managers)), isOutsider)

	w.now = max(w.now, w.faultsEnd) + 5*time.Second
	w.step(0, "lead: %s", pick(w.generator, outsider, outsider, outsider, voters[0], voters[1]))
	w.now += 2 * time.Second
	healed := 4*time.Second + w.upTo(pick(w.generator, 12*time.Second, 12*time.Second, 45*time.Second))
	behind := pick(w.generator, voters...)
	w.step(0, "%s, for: %v", w.outage(behind), healed)
	if other := pick(w.generator, core...); other != behind && w.chance(50) {
		w.step(2*time.Second, "%s, for: %v", w.outage(other), healed-2*time.Second)
	}
	// Send a write while the manager "behind" has its outage, so that this manager misses the write. The setting and
	// its value are arbitrary.
	w.step(time.Second, "put_settings: {search.max_keep_alive: 1h}, via: %s", outsider)

	loss, deadline := "crash: "+outsider, healed+livenessDeadline
	if w.chance(40) {
		loss = pick(w.generator, "pause: "+outsider, "link: ["+outsider+", rest], loss: 1")
		// OpenSearch's failure detection replaces a silent leader only after several failed checks. Count their time
		// from the healing, because a paused follower begins its checks only when it resumes.
		if w.openSearchDetection {
			deadline += leaderChecks
		}
	}
	lost := 2*time.Second + w.upTo(time.Second)
	w.step(lost, "%s, for: %v", loss, deadline+2*time.Second-lost)

	// Expect each node of the core to have a leader and to respond. Require only a minimum number of members,
	// because a node may not have heard yet that the outsider is gone. Send a read and not a write, because a write
	// may wait in the leader's queue for a silent outsider.
	w.printf("  # Only %s is still away. All other faults ended %v earlier.", outsider, deadline-healed)
	for _, node := range core {
		hasLeader := fmt.Sprintf("state.%s.leader in [%q, %q]", node, voters[0], voters[1])
		w.step(deadline, "expect: ['%s', state.%s.members >= %d]", hasLeader, node, len(core))
		w.step(deadline, "get_groups: %s, via: %s, expect: [200, took < 2s]", w.newID(), node)
	}
	w.now += deadline + 2*time.Second
}

// outage returns a fault that keeps a node from taking part in an election in time.
func (w *episodeWriter) outage(node string) string {
	link := "link: [" + node + ", rest], "
	pause, partition := "pause: "+node, link+"loss: 1"
	return pick(w.generator, pause, pause, partition, partition, link+"latency: 1s", "crash: "+node)
}
