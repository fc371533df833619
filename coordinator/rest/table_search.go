package rest

import "slices"

var (
	// selectParams are the query parameters that select a search's indices, plus source and
	// source_content_type, with which a client sends the search body in the URL.
	selectParams = slices.Concat(indexParams, []string{"index", "source", "source_content_type"})
	countParams  = slices.Concat(selectParams, []string{
		"q", "preference", "routing", "analyze_wildcard", "analyzer", "default_operator", "df",
		"lenient", "min_score", "terminate_after",
	})
	taskParams = []string{"actions", "nodes", "parent_task_id", "group_by", "timeout", "wait_for_completion"}
)

// searchAPIs returns the routes of searches, scrolls and points in time.
func searchAPIs() []api {
	return []api{
		{
			patterns: []string{"/_search", "/{index}/_search"},
			handlers: methods{
				"GET":  {anyUser, (*call).runSearch},
				"POST": {anyUser, (*call).runSearch},
			},
			// wlmsim ignores the parameters in skippedParams, so they would normally go in the field
			// skipped below, which warns automatically. They are in params because the search handler
			// warns about them itself, along with the ignored fields of the body.
			params: slices.Concat(selectParams, sourceParams, skippedParams, []string{
				"ccs_minimize_roundtrips", "q", "from", "size", "timeout", "allow_partial_search_results",
				"track_total_hits", "rest_total_hits_as_int", "typed_keys", "scroll", "preference",
				"routing", "search_type", "cancel_after_time_interval", "max_concurrent_shard_requests",
				"batched_reduce_size", "sort", "track_scores", "version", "seq_no_primary_term",
			}),
			skipped: []unsimulatedParam{
				{name: "request_cache", unless: []string{"false"}},
				{name: "pre_filter_shard_size"},
			},
			onlyReads:           true,
			rejectsMinimizedPIT: true,
		},
		{
			patterns: []string{"/_count", "/{index}/_count"},
			handlers: methods{
				"GET":  {anyUser, (*call).runCount},
				"POST": {anyUser, (*call).runCount},
			},
			params:    countParams,
			onlyReads: true,
		},
		{
			patterns: []string{"/_msearch", "/{index}/_msearch"},
			handlers: methods{
				"GET":  {anyUser, (*call).runMultiSearch},
				"POST": {anyUser, (*call).runMultiSearch},
			},
			params: slices.Concat(selectParams, []string{
				"max_concurrent_searches", "max_concurrent_shard_requests", "search_type", "routing",
				"cancel_after_time_interval", "ccs_minimize_roundtrips", "rest_total_hits_as_int",
				"typed_keys",
			}),
			skipped:   []unsimulatedParam{{name: "pre_filter_shard_size"}, {name: "allow_partial_results"}},
			onlyReads: true,
		},
		{
			patterns: []string{"/_search/scroll", "/_search/scroll/{scroll_id}"},
			handlers: methods{
				"GET":    {anyUser, (*call).nextPage},
				"POST":   {anyUser, (*call).nextPage},
				"DELETE": {anyUser, (*call).clearScroll},
			},
			params: []string{"scroll", "scroll_id", "rest_total_hits_as_int", "source", "source_content_type"},
		},
		{
			patterns: []string{"/{index}/_search/point_in_time"},
			handlers: methods{"POST": {anyUser, (*call).openPoint}},
			params: slices.Concat(indexParams, []string{
				"keep_alive", "allow_partial_pit_creation", "preference", "routing",
			}),
			onlyReads: true,
		},
		{
			patterns: []string{"/_search/point_in_time"},
			handlers: methods{"DELETE": {anyUser, (*call).freePoints}},
			params:   []string{"source", "source_content_type"},
		},
		{
			patterns: []string{"/_search/point_in_time/_all"},
			handlers: methods{
				"GET":    {adminOnly, (*call).listPoints},
				"DELETE": {adminOnly, (*call).freeEveryPoint},
			},
		},
	}
}

// taskAPIs returns the routes that list and cancel running searches.
func taskAPIs() []api {
	return []api{
		{
			patterns: []string{"/_tasks"},
			handlers: methods{"GET": {anyUser, (*call).listTasks}},
			params:   slices.Concat(taskParams, []string{"detailed"}),
		},
		{
			patterns: []string{"/_tasks/_cancel"},
			handlers: methods{"POST": {adminOnly, (*call).cancelTasks}},
			params:   taskParams,
		},
		{
			patterns: []string{"/_tasks/{task}"},
			handlers: methods{"GET": {anyUser, (*call).getTask}},
			params:   []string{"wait_for_completion", "timeout"},
		},
		{
			patterns: []string{"/_tasks/{task}/_cancel"},
			handlers: methods{"POST": {adminOnly, (*call).cancelTask}},
			params:   taskParams,
		},
	}
}
