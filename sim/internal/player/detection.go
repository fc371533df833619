package player

import (
	"time"

	"github.com/wlmsim/wlmsim/sim/node"
)

// These notes tell the user that wlmsim's default failure detection, which is faster than
// OpenSearch's, gave up on a node that was still running. They name neither the node nor the time, so
// that a report on many seeds can show each note only once.
const (
	takenForDeadNote = "a running node was taken for dead" + fastDetectionAdvice
	deposedNote      = "a running leader was deposed" + fastDetectionAdvice

	fastDetectionAdvice = " by fast failure detection; OpenSearch waits about 33 s, as does cluster: {failure_detection: opensearch}"
)

// SawVerdict records that failure detection has declared a running node dead, or has deposed a running
// leader. The backend must call it for each such decision. Only the leader's decisions appear in the
// timeline, because a partitioned node considers all other nodes dead.
func (p *Player) SawVerdict(v node.Verdict, detection node.FailureDetection) {
	if !p.playing.Load() {
		return
	}
	text, note := v.Node+" removed", takenForDeadNote
	if v.Deposed {
		text, note = v.Node+" deposed", deposedNote
	}
	if detection != node.DetectOpenSearch {
		text += " (fast detection)"
		p.NoteDifference(note)
	}
	if v.OfLeader {
		p.changes.addVerdict(v.Node, text, p.Now())
	}
}

// longestRemoval returns how much longer than usual a search may wait for a silent node to be removed.
// With OpenSearch's failure detection, the cluster may first have to replace a silent leader, then
// finish a publication, and then check the node three times, and each takes about half a minute.
func (p *Player) longestRemoval() time.Duration {
	if node.FailureDetection(p.script.file.Cluster.FailureDetection) != node.DetectOpenSearch {
		return 0
	}
	return 2 * time.Minute
}
