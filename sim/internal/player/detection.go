package player

import "github.com/wlmsim/wlmsim/sim/node"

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
		p.changes.addVerdict(text, p.Now())
	}
}
