package player

import (
	"github.com/wlmsim/wlmsim/sim/node"
	"github.com/wlmsim/wlmsim/sim/result"
)

// The notes of a run in which fast failure detection has decided something. They name neither
// node nor time, so that a campaign shows each once.
const (
	takenForDeadNote = "a running node was taken for dead" + fastDetectionAdvice
	deposedNote      = "a running leader was deposed" + fastDetectionAdvice

	fastDetectionAdvice = " by fast failure detection; OpenSearch waits about 33 s, as does cluster: {failure_detection: opensearch}"
)

// SawVerdict must be called when failure detection decides against a node that is running. The
// timeline gets only the leader's verdicts, since a node that is cut off takes all others for dead.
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
		p.detectionNotes.Store(note, true)
	}
	if v.OfLeader {
		p.changes.addVerdict(text, p.Now())
	}
}

func (p *Player) notesOfDetection() (notes []result.Warning) {
	for _, note := range []string{deposedNote, takenForDeadNote} {
		if _, found := p.detectionNotes.Load(note); found {
			notes = append(notes, result.Warning{Message: note})
		}
	}
	return notes
}
