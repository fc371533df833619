package rest

import (
	"slices"
	"sync"
)

// api declares one HTTP API: its URL paths, which share the same handlers and query parameters. The files
// table_*.go have an api literal for each API.
type api struct {
	// patterns are the API's URL paths. A segment in braces, such as {index}, is a variable.
	patterns []string
	// reserved lists words that a path variable must not match, because they name another OpenSearch
	// API, as hot_threads does in /_nodes/hot_threads.
	reserved []string
	handlers methods

	// A query parameter is unknown, and gets a 400, unless it is in one of these four lists, is in
	// [commonParams], or names a path variable.
	params  []string           // params are left for the handler to interpret.
	inert   []string           // inert parameters are ignored silently: they cannot matter in a simulation.
	skipped []unsimulatedParam // skipped parameters are ignored with a warning.
	// rejected parameters fail the request, because ignoring one, such as max_docs of a delete by query,
	// could change data in a way that the client did not ask for.
	rejected []unsimulatedParam
	// paramPrefix, unless it is empty, also leaves every parameter that begins with it to the handler.
	paramPrefix string

	// onlyReads marks an API, such as _search, that changes no index even when it is called with POST.
	onlyReads bool
	// bypassesManager marks an API that OpenSearch serves without a cluster manager, although it accepts
	// cluster_manager_timeout.
	bypassesManager bool
	// documents says which documents the API reads or writes without asking the nodes of their shards.
	documents documentScope
	// listsIndices marks an API whose GET response has an entry per index or shard. Circuit breaker
	// memory is reserved for those entries before the handler runs.
	listsIndices bool
	// anyContentType disables the Content-Type check, so that a plain curl -d works.
	anyContentType bool
	// rejectsMinimizedPIT makes ccs_minimize_roundtrips=true invalid for a search in a point in time.
	rejectsMinimizedPIT bool
	// catTable is the name of this _cat table in cat_columns.txt, which lists OpenSearch's columns. It
	// is empty if wlmsim implements all of the table's columns.
	catTable string
	// noteOnWrite is a warning to send with the 405 for a PUT or POST. It is set where OpenSearch
	// supports those methods and wlmsim does not.
	noteOnWrite string
}

// documentScope says in which indices a request may read or write documents.
type documentScope int

const (
	noDocuments     documentScope = iota
	documentsOfPath               // The URL names the indices.
	documentsOfBody               // The body may name any index.
)

var (
	// indexParams are the query parameters that control how an index expression, such as logs-*, is
	// resolved. ignore_throttled has no effect: it refers to OpenSearch's index setting search.throttled,
	// which wlmsim does not simulate, and not to workload group throttling.
	indexParams = []string{"ignore_unavailable", "allow_no_indices", "expand_wildcards", "ignore_throttled"}
	// changeParams are the timeout parameters of a request that updates the cluster state.
	changeParams = []string{"timeout", "cluster_manager_timeout", "master_timeout"}

	activeShardsParam = unsimulatedParam{name: "wait_for_active_shards", unless: []string{"0", "1"}}
)

// currentAPIs returns the table of routes. A request takes the first route that matches its path.
func currentAPIs() []api {
	return slices.Concat(
		searchAPIs(), taskAPIs(), wlmAPIs(), clusterAPIs(), catAPIs(), simulatorAPIs(),
		indexAPIs(), aliasAPIs(), templateAPIs(), documentAPIs(),
	)
}

// routesOf returns the route table, which is built once and shared by all nodes of the process. If alias
// is set, it includes the /_wlm/query_group routes from before OpenSearch 3.0.
func routesOf(alias bool) []*route {
	if alias {
		return routesWithQueryGroups()
	}
	return plainRoutes()
}

var (
	plainRoutes           = sync.OnceValue(func() []*route { return newRoutes(currentAPIs()) })
	routesWithQueryGroups = sync.OnceValue(func() []*route {
		return newRoutes(slices.Concat(queryGroupAPIs(), currentAPIs()))
	})
)
