package observer

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/wlmsim/wlmsim/sim/result"
	"github.com/wlmsim/wlmsim/sim/scenario"
)

// NoteStep adds a note about a step to the result. The note consists of the step's description, followed by text.
func (o *Observer) NoteStep(a *scenario.Action, text string) {
	o.addNote(result.Warning{Line: o.ledger.lineOf(o.script.Paths[a]), Message: a.String() + " " + text})
}

func (o *Observer) addNote(note result.Warning) {
	o.verdicts.mu.Lock()
	defer o.verdicts.mu.Unlock()
	if !slices.Contains(o.verdicts.notes, note) {
		o.verdicts.notes = append(o.verdicts.notes, note)
	}
}

// stepNotes returns the notes about steps, sorted by line.
func (rep *Reporter) stepNotes() []result.Warning {
	for _, a := range rep.writeOrder.overtaken() {
		rep.NoteStep(a, "may have been overtaken: a write that was sent later may have been applied before it")
	}
	notes := rep.repetitionNotes()
	rep.verdicts.mu.Lock()
	defer rep.verdicts.mu.Unlock()
	notes = append(notes, rep.verdicts.notes...)
	slices.SortStableFunc(notes, func(a, b result.Warning) int { return cmp.Compare(a.Line, b.Line) })
	return summarizeRepeats(notes)
}

// maxRepeats is the most steps for which the same note is listed once per step. With more steps,
// [summarizeRepeats] lists the note only once.
const maxRepeats = 10

// summarizeRepeats shortens a list of notes. If more than [maxRepeats] notes have the same message, it keeps only
// the first, and appends their number to its message.
func summarizeRepeats(notes []result.Warning) (kept []result.Warning) {
	counts := map[string]int{}
	for _, note := range notes {
		counts[note.Message]++
	}
	for _, note := range notes {
		count := counts[note.Message]
		if count > maxRepeats {
			delete(counts, note.Message)
			note.Message += fmt.Sprintf(" (the first of %d such steps)", count)
		}
		if count > 0 {
			kept = append(kept, note)
		}
	}
	return kept
}
