package world

import (
	"context"
	"time"

	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/coordinator/rest"
	"github.com/wlmsim/wlmsim/sim/result"
)

// The files note_*.go watch a run for situations in which OpenSearch is known to behave differently
// from wlmsim, and add a note to the result for each that occurs. Watching a run must not change it,
// so they start no goroutine or timer, and never wait.

// takesNotes reports whether this node is watched for differences from OpenSearch. A node in an [Exploration] is
// not, because each read of its cluster state would be another point at which the explorer can switch goroutines.
// Neither is the node of [StartAlone], or an instance that is not running.
func (inc *incarnation) takesNotes() bool {
	w := inc.m.w
	return !w.mode.scheduled && !w.mode.standalone && inc.m.current.Load() == inc
}

// searchWithNotes runs a search on this node, and adds a note if OpenSearch would have treated it
// differently.
func (inc *incarnation) searchWithNotes(ctx context.Context, s rest.Searcher, r coordinator.Request) (*coordinator.Response, error) {
	if !inc.takesNotes() {
		return s.Search(ctx, r)
	}
	if inc.node.CaughtUp() { // Ignore a search on a node that has not caught up, which responds with 503 and applies no limit.
		inc.m.cluster.lags.SawHeader(inc.m.name, r.GroupHeader)
	}
	response, err := s.Search(ctx, r)
	if !inc.hasEnded() {
		inc.m.w.holders.SearchEnded(inc.m.name, r.ID)
	}
	inc.noteLostShards(&r, response, err)
	inc.noteErasedShards(&r, response)
	return response, err
}

// lagNotes returns the notes about outdated limits and miscounted 429s.
func (w *world) lagNotes() (notes []result.Warning) {
	zero := time.Now().Add(-w.player.Now())
	names := w.player.IDs.GroupNames()
	// Find out whether every search has a row in the report's table of steps, because a report omits a note that
	// only repeats that table. The searches of loads have no rows. It is not enough that the table exists, since a
	// test of wlmsim fuzz has both the table and loads.
	inRows := w.observer.StepLog != nil && !w.mode.unscripted && len(w.file.Load) == 0
	for _, sc := range w.clusters() {
		notes = append(notes, sc.lags.Notes(zero, names, inRows)...)
	}
	return notes
}
