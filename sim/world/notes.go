package world

import (
	"context"

	"github.com/wlmsim/wlmsim/coordinator"
	"github.com/wlmsim/wlmsim/coordinator/rest"
)

// The files note_*.go watch a run for known differences from OpenSearch, and add a note for each that
// it meets. Looking at a run must not change it, so they start no goroutine or timer, and never wait.

// takesNotes reports whether this node is watched for such differences. An explored one is not,
// because each read of its state would be another point of preemption.
func (inc *incarnation) takesNotes() bool {
	w := inc.m.w
	return !w.mode.scheduled && !w.mode.standalone && inc.m.current.Load() == inc
}

// searchWithNotes runs a search on this node, and notes the differences that it meets.
func (inc *incarnation) searchWithNotes(ctx context.Context, s rest.Searcher, r coordinator.Request) (*coordinator.Response, error) {
	if !inc.takesNotes() {
		return s.Search(ctx, r)
	}
	inc.noteOtherMatcher(ctx, &r)
	response, err := s.Search(ctx, r)
	inc.noteLostShards(response, err)
	return response, err
}
