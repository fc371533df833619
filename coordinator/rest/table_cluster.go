package rest

import "slices"

var statsDetailParams = []unsimulatedParam{
	{name: "completion_fields"},
	{name: "fielddata_fields"},
	{name: "fields"},
	{name: "groups"},
	{name: "include_segment_file_sizes", unless: []string{"false"}},
	{name: "include_unloaded_segments", unless: []string{"false"}},
}

// clusterAPIs returns the routes that describe the cluster and its nodes, or change its settings.
func clusterAPIs() []api {
	return []api{
		{
			patterns: []string{"/"},
			handlers: methods{
				"GET":  {anyUser, (*call).info},
				"HEAD": {anyUser, (*call).info},
			},
		},
		{
			patterns: []string{"/_cluster/health", "/_cluster/health/{index}"},
			handlers: methods{"GET": {anyUser, (*call).health}},
			params: slices.Concat(changeParams, []string{
				"level", "wait_for_status", "wait_for_nodes", "wait_for_active_shards", "index", "local",
				"wait_for_events", // See handleInCondition.
			}),
			// These parameters are silently ignored. Simulated shards never relocate or initialize, so
			// the wait_for_* parameters among them have nothing to wait for.
			inert: []string{"ignore_throttled", "wait_for_no_initializing_shards", "wait_for_no_relocating_shards"},
			skipped: []unsimulatedParam{
				{name: "awareness_attribute"},
				{name: "ensure_node_weighed_in", unless: []string{"false"}},
				{name: "level", unless: []string{"cluster", "indices", "shards"}},
				{name: "expand_wildcards", unless: []string{"open", "all"}},
				{name: "ignore_unavailable", unless: []string{"false"}},
				{name: "allow_no_indices", unless: []string{"true"}},
			},
		},
		{
			patterns: []string{"/_cluster/state", "/_cluster/state/{metric}", "/_cluster/state/{metric}/{index}"},
			handlers: methods{"GET": {anyUser, (*call).clusterState}},
			params: slices.Concat(indexParams, []string{
				"local", "flat_settings", "cluster_manager_timeout", "master_timeout",
			}),
			skipped:      []unsimulatedParam{{name: "wait_for_metadata_version"}, {name: "wait_for_timeout"}},
			listsIndices: true,
		},
		{
			patterns: []string{"/_remote/info"},
			handlers: methods{"GET": {anyUser, (*call).remoteInfo}},
		},
		{
			patterns: []string{"/_cluster/settings"},
			handlers: methods{
				"GET": {anyUser, (*call).getSettings},
				"PUT": {adminOnly, (*call).putSettings},
			},
			params: slices.Concat(changeParams, []string{"flat_settings", "include_defaults", "local"}),
		},
		// /_nodes/stats must precede /_nodes/{node}, which would otherwise match "stats" as a node name.
		{
			patterns: []string{
				"/_nodes/stats", "/_nodes/stats/{metric}", "/_nodes/{node}/stats",
				"/_nodes/{node}/stats/{metric}", "/_nodes/stats/{metric}/{index_metric}",
				"/_nodes/{node}/stats/{metric}/{index_metric}",
			},
			handlers: methods{"GET": {anyUser, (*call).nodeStats}},
			params:   []string{"timeout"},
			skipped: slices.Concat(statsDetailParams, []unsimulatedParam{
				{name: "level", unless: []string{"node"}},
				{name: "types"},
				{name: "detailed", unless: []string{"false"}},
			}),
		},
		{
			patterns: []string{"/_nodes", "/_nodes/{node}", "/_nodes/{node}/{metric}"},
			handlers: methods{"GET": {anyUser, (*call).nodes}},
			params:   []string{"flat_settings", "timeout"},
			reserved: missingAPIs,
		},
		{
			patterns: []string{"/_stats", "/_stats/{metric}", "/{index}/_stats", "/{index}/_stats/{metric}"},
			handlers: methods{"GET": {anyUser, (*call).showIndexStats}},
			params:   slices.Concat(indexParams, []string{"index", "timeout"}),
			inert:    []string{"forbid_closed_indices"},
			skipped: slices.Concat(statsDetailParams, []unsimulatedParam{
				{name: "level", unless: []string{"cluster", "indices"}},
			}),
			listsIndices: true,
		},
	}
}
