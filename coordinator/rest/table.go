package rest

import (
	"net/http"
	"slices"
	"sync"
)

type methods = map[string]func(*call) error

// routesOf returns the routes, which all nodes share; alias adds those of workload groups
// under their old name.
func routesOf(alias bool) []*route {
	if alias {
		return aliasRoutes()
	}
	return plainRoutes()
}

var (
	plainRoutes = sync.OnceValue(func() []*route { return numbered(newTable()) })
	aliasRoutes = sync.OnceValue(func() []*route { return numbered(append(oldRoutes(), newTable()...)) })
)

func numbered(routes []*route) []*route {
	for i, r := range routes {
		r.number = i
	}
	return routes
}

// table returns the routes. The first match is used.
func newTable() []*route {
	searching := methods{http.MethodGet: (*call).runSearch, http.MethodPost: (*call).runSearch}
	counting := methods{http.MethodGet: (*call).runCount, http.MethodPost: (*call).runCount}
	stats, listing := methods{http.MethodGet: (*call).groupStats}, methods{http.MethodGet: (*call).listStats}
	nodes, nodeStats := methods{http.MethodGet: (*call).nodes}, methods{http.MethodGet: (*call).nodeStats}
	indexStats := methods{http.MethodGet: (*call).searchesOf}
	indices, shards, managers := methods{http.MethodGet: (*call).catIndices}, methods{http.MethodGet: (*call).catShards}, methods{http.MethodGet: (*call).catManager}
	listParams := append([]string{"v"}, statsParams...)
	clusterState := methods{http.MethodGet: (*call).clusterState}
	countParams := append([]string{"q", "preference", "routing", "analyze_wildcard", "analyzer", "default_operator", "df", "lenient", "min_score", "terminate_after"}, selectParams...)
	stateParams := append([]string{"local", "flat_settings", "cluster_manager_timeout", "master_timeout"}, indexParams...)
	pointParams := append([]string{"keep_alive", "allow_partial_pit_creation", "preference", "routing"}, indexParams...)
	searchParams := append([]string{"ccs_minimize_roundtrips",
		"q", "from", "size", "timeout", "allow_partial_search_results", "track_total_hits", "rest_total_hits_as_int", "typed_keys",
		"scroll", "preference", "routing", "search_type", "cancel_after_time_interval", "max_concurrent_shard_requests", "batched_reduce_size"}, selectParams...)
	searchParams = slices.Concat(searchParams, sourceParams, skippedParams, []string{"sort", "track_scores", "version", "seq_no_primary_term"})
	multi := methods{http.MethodGet: (*call).runMultiSearch, http.MethodPost: (*call).runMultiSearch}
	multiParams := append([]string{"max_concurrent_searches", "max_concurrent_shard_requests", "search_type", "routing", "cancel_after_time_interval",
		"ccs_minimize_roundtrips", "rest_total_hits_as_int", "typed_keys"}, selectParams...)
	scrolling := methods{http.MethodGet: (*call).nextPage, http.MethodPost: (*call).nextPage, http.MethodDelete: (*call).clearScroll}
	scrollParams := []string{"scroll", "scroll_id", "rest_total_hits_as_int", "source", "source_content_type"}
	taskParams := []string{"actions", "nodes", "parent_task_id", "group_by", "timeout"}
	health, healthParams := methods{http.MethodGet: (*call).health}, []string{"level", "wait_for_status", "wait_for_nodes", "wait_for_active_shards", "index", "timeout", "local",
		"cluster_manager_timeout", "master_timeout", "wait_for_events", "wait_for_no_initializing_shards", "wait_for_no_relocating_shards"} // shards never move
	indexStatsParams := append([]string{"index", "timeout"}, indexParams...)
	catIndicesParams := slices.Concat([]string{"index", "health"}, catParams, indexParams)
	pools, counts := methods{http.MethodGet: (*call).catPools}, methods{http.MethodGet: (*call).catCount}
	injecting := methods{http.MethodGet: (*call).getTrouble, http.MethodPut: (*call).putTrouble, http.MethodDelete: (*call).endTrouble}
	return append([]*route{
		on("/", methods{http.MethodGet: (*call).info, http.MethodHead: (*call).info}),
		on("/_search", searching, searchParams...),
		on("/{index}/_search", searching, searchParams...),
		on("/_count", counting, countParams...),
		on("/{index}/_count", counting, countParams...),
		on("/_msearch", multi, multiParams...),
		on("/{index}/_msearch", multi, multiParams...),
		on("/_search/scroll", scrolling, scrollParams...),
		on("/_search/scroll/{scroll_id}", scrolling, scrollParams...),
		on("/{index}/_search/point_in_time", methods{http.MethodPost: (*call).openPoint}, pointParams...),
		on("/_search/point_in_time", methods{http.MethodDelete: (*call).freePoints}, "source", "source_content_type"),
		on("/_search/point_in_time/_all", methods{http.MethodGet: (*call).listPoints, http.MethodDelete: (*call).freeEveryPoint}),
		on("/_tasks", methods{http.MethodGet: (*call).listTasks}, append([]string{"detailed", "wait_for_completion"}, taskParams...)...),
		on("/_tasks/_cancel", methods{http.MethodPost: (*call).cancelTasks}, append([]string{"wait_for_completion"}, taskParams...)...),
		on("/_tasks/{task}", methods{http.MethodGet: (*call).getTask}, "wait_for_completion", "timeout"),
		on("/_tasks/{task}/_cancel", methods{http.MethodPost: (*call).cancelTask}, append([]string{"wait_for_completion"}, taskParams...)...),
		on("/_wlm/workload_group", methods{http.MethodGet: (*call).listGroups, http.MethodPut: (*call).createGroup, http.MethodPost: (*call).createGroup}, groupParams...),
		on("/_wlm/workload_group/{name}", methods{
			http.MethodGet: (*call).getGroup, http.MethodPut: (*call).updateGroup,
			http.MethodPost: (*call).updateGroup, http.MethodDelete: (*call).deleteGroup,
		}, groupParams...),
		on("/_wlm/stats", stats, statsParams...),
		on("/_wlm/stats/{group}", stats, statsParams...),
		on("/_wlm/{node}/stats", stats, statsParams...),
		on("/_wlm/{node}/stats/{group}", stats, statsParams...),
		on("/_list/wlm_stats", listing, listParams...),
		on("/_list/wlm_stats/stats/{group}", listing, listParams...),
		on("/_list/wlm_stats/{node}/stats", listing, listParams...),
		on("/_list/wlm_stats/{node}/stats/{group}", listing, listParams...),
		on("/_rules/workload_group", methods{http.MethodGet: (*call).listRules, http.MethodPut: (*call).createRule},
			"search_after", "workload_group", attributeIndex, attributeUsername, attributeRole),
		on("/_rules/workload_group/{id}", methods{http.MethodGet: (*call).getRule, http.MethodPut: (*call).updateRule, http.MethodDelete: (*call).deleteRule}),
		on("/_cluster/health", health, healthParams...),
		on("/_cluster/health/{index}", health, healthParams...),
		on("/_cluster/state", clusterState, stateParams...),
		on("/_cluster/state/{metric}", clusterState, stateParams...),
		on("/_cluster/state/{metric}/{index}", clusterState, stateParams...),
		on("/_remote/info", methods{http.MethodGet: (*call).remoteInfo}),
		on("/_cluster/settings", methods{http.MethodGet: (*call).getSettings, http.MethodPut: (*call).putSettings}, "flat_settings", "include_defaults", "timeout", "cluster_manager_timeout", "master_timeout", "local"),
		on("/_nodes", nodes, "flat_settings", "timeout"),
		on("/_nodes/stats", nodeStats, "timeout"),
		on("/_nodes/{node}", nodes, "flat_settings", "timeout"),
		on("/_nodes/stats/{metric}", nodeStats, "timeout"),
		on("/_nodes/{node}/stats", nodeStats, "timeout"),
		on("/_nodes/{node}/{metric}", nodes, "flat_settings", "timeout"),
		on("/_nodes/{node}/stats/{metric}", nodeStats, "timeout"),
		on("/_nodes/stats/{metric}/{index_metric}", nodeStats, "timeout"),
		on("/_nodes/{node}/stats/{metric}/{index_metric}", nodeStats, "timeout"),
		on("/_stats", indexStats, indexStatsParams...),
		on("/_stats/{metric}", indexStats, indexStatsParams...),
		on("/{index}/_stats", indexStats, indexStatsParams...),
		on("/{index}/_stats/{metric}", indexStats, indexStatsParams...),
		on("/_cat/nodes", methods{http.MethodGet: (*call).catNodes}, append([]string{"full_id"}, catParams...)...),
		on("/_cat/indices", indices, catIndicesParams...),
		on("/_cat/indices/{index}", indices, catIndicesParams...),
		on("/_cat/shards", shards, append([]string{"index"}, catParams...)...),
		on("/_cat/shards/{index}", shards, catParams...),
		on("/_cat/health", methods{http.MethodGet: (*call).catHealth}, catParams...),
		on("/_cat/tasks", methods{http.MethodGet: (*call).catTasks}, slices.Concat([]string{"detailed", "actions", "nodes", "parent_task_id", "timeout"}, catParams)...),
		on("/_cat/thread_pool", pools, catParams...),
		on("/_cat/thread_pool/{pool}", pools, catParams...),
		on("/_cat/count", counts, slices.Concat(catParams, countParams)...),
		on("/_cat/count/{index}", counts, slices.Concat(catParams, countParams)...),
		on("/_cat/cluster_manager", managers, catParams...),
		on("/_cat/master", managers, catParams...),
		on("/_wlmsim/state", methods{http.MethodGet: (*call).state}),
		on("/_wlmsim/ui", methods{http.MethodGet: (*call).redirectToPage, http.MethodHead: (*call).redirectToPage}),
		on("/_wlmsim/metrics", methods{http.MethodGet: (*call).showMetrics}),
		on(throttlePath, injecting),
		on(refusePath, injecting),
		on("/_wlmsim/holds", methods{http.MethodGet: (*call).listHolds}),
		on("/_wlmsim/holds/{step}", methods{http.MethodGet: (*call).getHold, http.MethodPut: (*call).hold, http.MethodDelete: (*call).release}),
	}, slices.Concat(indexRoutes(), documentRoutes())...)
}

var (
	// ignore_throttled has no effect, since no index is search-throttled.
	indexParams  = []string{"ignore_unavailable", "allow_no_indices", "expand_wildcards", "ignore_throttled"}
	selectParams = append([]string{"index", "source", "source_content_type"}, indexParams...)
	changeParams = []string{"timeout", "cluster_manager_timeout", "master_timeout"}
	groupParams  = append([]string{"local"}, changeParams...)
)

// onAll returns a route for the indices in the path, and one for all indices.
func onAll(pattern string, handlers methods, params ...string) []*route {
	return []*route{on(pattern, handlers, append([]string{"index"}, params...)...), on("/{index}"+pattern, handlers, params...)}
}

func indexRoutes() []*route {
	params := slices.Concat(indexParams, changeParams, []string{"index", "local", "flat_settings", "include_defaults", "wait_for_active_shards"})
	refresh, putMapping, get, change := stored((*call).refresh), stored((*call).putMapping), (*call).getAliases, (*call).changeAlias
	return slices.Concat(
		onAll("/_settings", methods{"GET": describing("settings"), "PUT": (*call).putIndexSettings}, params...),
		onAll("/_settings/{name}", methods{"GET": describing("settings")}, params...),
		onAll("/_refresh", methods{"GET": refresh, "POST": refresh}, indexParams...),
		onAll("/_flush", methods{"GET": refresh, "POST": refresh}, append([]string{"force", "wait_if_ongoing"}, indexParams...)...),
		onAll("/_forcemerge", methods{"POST": refresh}, append([]string{"flush", "max_num_segments", "only_expunge_deletes"}, indexParams...)...),
		onAll("/_alias", methods{"GET": get}, params...),
		[]*route{
			on("/{index}", methods{"GET": describing("aliases", "mappings", "settings"), "HEAD": (*call).headIndex, "PUT": (*call).createIndex, "DELETE": (*call).deleteIndex}, params...),
			on("/_mapping", methods{"GET": describing("mappings")}, params...),
			on("/{index}/_mapping", methods{"GET": describing("mappings"), "PUT": putMapping, "POST": putMapping}, params...),
			on("/_aliases", methods{"GET": get, "POST": (*call).changeAliases}, params...),
			on("/_alias/{name}", methods{"GET": get, "HEAD": get}, params...),
			on("/{index}/_alias/{name}", methods{"GET": get, "HEAD": get, "PUT": change, "POST": change, "DELETE": change}, params...),
			on("/{index}/_aliases/{name}", methods{"PUT": change, "POST": change, "DELETE": change}, changeParams...),
			on("/_cat/aliases", methods{"GET": (*call).catAliases}, slices.Concat(catParams, indexParams)...),
			on("/_cat/aliases/{name}", methods{"GET": (*call).catAliases}, slices.Concat(catParams, indexParams)...),
			on("/_index_template/{name}", ignored("index template"), append([]string{"create"}, changeParams...)...),
			on("/_component_template/{name}", ignored("component template"), append([]string{"create"}, changeParams...)...),
			on("/_template/{name}", ignored("template"), append([]string{"create"}, changeParams...)...),
			on("/_ingest/pipeline/{name}", ignored("pipeline"), changeParams...),
		})
}

func documentRoutes() []*route {
	reads := append([]string{"routing", "refresh", "preference", "realtime", "stored_fields"}, sourceParams...)
	bulks := append([]string{"routing", "refresh", "timeout", "wait_for_active_shards", "pipeline", "require_alias"}, sourceParams...)
	writes := append([]string{"if_seq_no", "if_primary_term", "version", "version_type"}, bulks...)
	byQuery := append([]string{"refresh", "conflicts", "timeout", "wait_for_completion"}, indexParams...)
	get, source, many, bulk := stored((*call).getDocument), stored((*call).getSource), stored((*call).getDocuments), stored((*call).bulk)
	return slices.Concat(
		onAll("/_bulk", methods{"POST": bulk, "PUT": bulk}, bulks...),
		onAll("/_mget", methods{"GET": many, "POST": many}, append([]string{"source", "source_content_type"}, reads...)...),
		[]*route{
			on("/{index}/_doc", methods{"POST": writing("index")}, append([]string{"op_type"}, writes...)...),
			on("/{index}/_doc/{id}", methods{"GET": get, "HEAD": get, "PUT": writing("index"), "POST": writing("index"), "DELETE": writing("delete")},
				append([]string{"op_type", "preference", "realtime", "stored_fields"}, writes...)...),
			on("/{index}/_create/{id}", methods{"PUT": writing("create"), "POST": writing("create")}, writes...),
			on("/{index}/_update/{id}", methods{"POST": writing("update")}, append([]string{"retry_on_conflict"}, writes...)...),
			on("/{index}/_source/{id}", methods{"GET": source, "HEAD": source}, reads...),
			on("/{index}/_delete_by_query", methods{"POST": stored((*call).deleteByQuery)}, byQuery...),
			on("/{index}/_update_by_query", methods{"POST": stored((*call).updateByQuery)}, byQuery...),
		})
}
