package rest

import "slices"

var (
	// groupParams are the parameters of the routes of groups. Each is valid only with some methods, so the
	// handlers reject the others.
	groupParams = []string{"timeout", "cluster_manager_timeout", "local"}
	// ruleParams are the parameters with which rules are read.
	ruleParams = []string{"search_after", attributeIndex, attributePrincipal, attributeUsername, attributeRole}
)

// wlmAPIs returns the routes of workload groups, their statistics and their rules.
func wlmAPIs() []api {
	return []api{
		{
			patterns: []string{"/_wlm/workload_group"},
			handlers: methods{
				"GET":  {anyUser, (*call).listGroups},
				"PUT":  {adminOnly, (*call).createGroup},
				"POST": {adminOnly, (*call).createGroup},
			},
			params: groupParams,
		},
		{
			patterns: []string{"/_wlm/workload_group/{name}"},
			handlers: methods{
				"GET":    {anyUser, (*call).getGroup},
				"PUT":    {adminOnly, (*call).updateGroup},
				"POST":   {adminOnly, (*call).updateGroup},
				"DELETE": {adminOnly, (*call).deleteGroup},
			},
			params: groupParams,
		},
		{
			patterns: []string{"/_wlm/stats", "/_wlm/stats/{group}", "/_wlm/{node}/stats", "/_wlm/{node}/stats/{group}"},
			handlers: methods{"GET": {anyUser, (*call).groupStats}},
			params:   statsParams,
		},
		{
			patterns: []string{
				"/_list/wlm_stats", "/_list/wlm_stats/stats/{group}", "/_list/wlm_stats/{node}/stats",
				"/_list/wlm_stats/{node}/stats/{group}",
			},
			handlers: methods{"GET": {anyUser, (*call).listStats}},
			params:   slices.Concat(statsParams, []string{"v"}),
		},
		{
			patterns: []string{"/_rules/workload_group"},
			handlers: methods{
				"GET": {anyUser, (*call).listRules},
				"PUT": {adminOnly, (*call).createRule},
			},
			params:      ruleParams,
			paramPrefix: attributePrincipal + ".",
		},
		{
			patterns: []string{"/_rules/workload_group/{id}"},
			handlers: methods{
				"GET":    {anyUser, (*call).getRule},
				"PUT":    {adminOnly, (*call).updateRule},
				"DELETE": {adminOnly, (*call).deleteRule},
			},
			params:      ruleParams,
			paramPrefix: attributePrincipal + ".",
		},
	}
}

// queryGroupAPIs returns the routes of workload groups under their name before OpenSearch 3.0.
func queryGroupAPIs() []api {
	return []api{
		{
			patterns: []string{"/_wlm/query_group"},
			handlers: methods{
				"GET":  {anyUser, withOldKey((*call).listGroups)},
				"PUT":  {adminOnly, (*call).createGroup},
				"POST": {adminOnly, (*call).createGroup},
			},
			params: groupParams,
		},
		{
			patterns: []string{"/_wlm/query_group/{name}"},
			handlers: methods{
				"GET":    {anyUser, withOldKey((*call).getGroup)},
				"PUT":    {adminOnly, (*call).updateGroup},
				"POST":   {adminOnly, (*call).updateGroup},
				"DELETE": {adminOnly, (*call).deleteGroup},
			},
			params: groupParams,
		},
	}
}
