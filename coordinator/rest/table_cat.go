package rest

import "slices"

// catLimitParam is the query parameter "limit", which every _cat API accepts since OpenSearch 3.10.
// wlmsim ignores it with a warning.
var catLimitParam = unsimulatedParam{name: "limit"}

// catAPIs returns the routes under /_cat, which respond with tables.
func catAPIs() []api {
	return []api{
		{
			patterns: []string{"/_cat/nodes"},
			handlers: methods{"GET": {anyUser, (*call).catNodes}},
			params:   slices.Concat(catParams, []string{"full_id"}),
			skipped:  []unsimulatedParam{catLimitParam},
			catTable: "nodes",
		},
		{
			patterns:     []string{"/_cat/indices", "/_cat/indices/{index}"},
			handlers:     methods{"GET": {anyUser, (*call).catIndices}},
			params:       slices.Concat(catParams, indexParams, []string{"index", "health"}),
			inert:        []string{"include_unloaded_segments"},
			skipped:      []unsimulatedParam{catLimitParam},
			catTable:     "indices",
			listsIndices: true,
		},
		{
			patterns:     []string{"/_cat/shards", "/_cat/shards/{index}"},
			handlers:     methods{"GET": {anyUser, (*call).catShards}},
			params:       slices.Concat(catParams, []string{"index"}),
			inert:        []string{"cancel_after_time_interval"},
			skipped:      []unsimulatedParam{catLimitParam},
			catTable:     "shards",
			listsIndices: true,
		},
		{
			patterns:     []string{"/_cat/aliases", "/_cat/aliases/{name}"},
			handlers:     methods{"GET": {anyUser, (*call).catAliases}},
			params:       slices.Concat(catParams, indexParams),
			skipped:      []unsimulatedParam{catLimitParam},
			catTable:     "aliases",
			listsIndices: true,
		},
		{
			patterns: []string{"/_cat/health"},
			handlers: methods{"GET": {anyUser, (*call).catHealth}},
			params:   catParams,
			skipped:  []unsimulatedParam{catLimitParam},
		},
		{
			patterns: []string{"/_cat/tasks"},
			handlers: methods{"GET": {anyUser, (*call).catTasks}},
			params:   slices.Concat(catParams, []string{"detailed", "actions", "nodes", "parent_task_id"}),
			skipped: []unsimulatedParam{
				{name: "time"},
				{name: "wait_for_completion", unless: []string{"false"}},
				catLimitParam,
			},
			catTable:        "tasks",
			bypassesManager: true,
		},
		{
			patterns: []string{"/_cat/thread_pool", "/_cat/thread_pool/{pool}"},
			handlers: methods{"GET": {anyUser, (*call).catPools}},
			params:   catParams,
			skipped:  []unsimulatedParam{{name: "size"}, catLimitParam},
			catTable: "thread_pool",
		},
		{
			patterns:        []string{"/_cat/count", "/_cat/count/{index}"},
			handlers:        methods{"GET": {anyUser, (*call).catCount}},
			params:          slices.Concat(catParams, countParams),
			skipped:         []unsimulatedParam{catLimitParam},
			bypassesManager: true,
		},
		{
			patterns: []string{"/_cat/cluster_manager", "/_cat/master"},
			handlers: methods{"GET": {anyUser, (*call).catManager}},
			params:   catParams,
			skipped:  []unsimulatedParam{catLimitParam},
		},
	}
}
