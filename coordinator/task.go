package coordinator

import (
	"context"

	"github.com/wlmsim/wlmsim/cluster/task"
)

// These are OpenSearch's action names, which the tasks API shows. As in OpenSearch, a _count request has
// the action of a search.
const (
	ActionSearch      = "indices:data/read/search"
	ActionMultiSearch = "indices:data/read/msearch"
	ActionScroll      = "indices:data/read/scroll"
	ActionClearScroll = "indices:data/read/scroll/clear"
	ActionOpenPoint   = "indices:data/read/point_in_time/create"
	ActionFreePoints  = "indices:data/read/point_in_time/delete"
	ActionListPoints  = "indices:data/read/point_in_time/readall"
)

// beginTask registers the search in the task registry, as a child of the task in ctx unless [search.isOrphan]. It is
// called only once the search is admitted or queued, so that a throttled search does not pay for a registry entry.
// Until then, the search has started no work that a client could cancel.
func (s *search) beginTask(ctx context.Context) context.Context {
	spec := task.Spec{Action: ActionSearch, Parent: task.From(ctx), OpaqueID: s.request.OpaqueID, Describe: s.describe}
	if s.request.ScrollID != "" {
		spec.Action = ActionScroll
	}
	if s.isOrphan() {
		spec.Parent = task.ID{}
	}
	ctx, s.task = s.coordinator.config.Tasks.Begin(ctx, spec)
	return ctx
}

// maxDescription is how many bytes of a query or ID are shown in a task's description or an error message.
const maxDescription = 1024

func (s *search) describe(int) string {
	if s.request.ScrollID != "" {
		return "scrollId[" + shorten(s.request.ScrollID) + "]"
	}
	query := shorten(string(s.request.Query))
	return "indices[" + s.request.Index + "], search_type[QUERY_THEN_FETCH], source[{\"query\":" + query + "}]"
}

func shorten(text string) string {
	if len(text) > maxDescription {
		return text[:maxDescription] + "..."
	}
	return text
}
