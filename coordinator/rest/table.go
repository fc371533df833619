package rest

import (
	"slices"
	"sync"
)

// api declares a route, or several that differ only in their path. The files table_*.go have one
// literal for each.
type api struct {
	// patterns are the paths. A segment in braces is a variable.
	patterns []string
	// reserved are words that no variable matches, because OpenSearch has another API at that path.
	reserved []string
	handlers methods

	// A request may have the query parameters of these four lists, and [commonParams].
	params   []string           // These are left to the handlers.
	inert    []string           // These cannot change the response of a simulated cluster.
	skipped  []unsimulatedParam // These get a warning.
	rejected []unsimulatedParam // These get an error: ignoring them would change more than the client asked for.

	// onlyReads says that not even a POST changes the indices in the path.
	onlyReads bool
	// listsIndices says that a GET describes indices or shards, and so must reserve memory for each.
	listsIndices bool
	// anyContentType accepts a body that is not declared as JSON, as curl -d sends it.
	anyContentType bool
	// rejectsMinimizedPIT makes ccs_minimize_roundtrips=true invalid for a search in a point in time.
	rejectsMinimizedPIT bool
	// catTable is the name under which cat_columns.txt lists OpenSearch's columns. It is empty
	// if wlmsim has all of them.
	catTable string
	// noteOnWrite is the warning for a PUT or POST that OpenSearch supports here and wlmsim does not.
	noteOnWrite string
}

var (
	// indexParams say how an index expression is resolved. Among them, ignore_throttled has no
	// effect, since no index is search-throttled.
	indexParams = []string{"ignore_unavailable", "allow_no_indices", "expand_wildcards", "ignore_throttled"}
	// changeParams are the timeouts of a change to the cluster state.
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

// routesOf returns the routes, which all nodes share; alias adds those of workload groups
// under their old name.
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
