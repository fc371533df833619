package rest

// simulatorAPIs returns the routes under /_wlmsim, which OpenSearch does not have.
func simulatorAPIs() []api {
	return []api{
		{
			patterns: []string{"/_wlmsim/state"},
			handlers: methods{"GET": {adminOnly, (*call).state}},
		},
		{
			patterns: []string{"/_wlmsim/ui"},
			handlers: methods{
				"GET":  {adminOnly, (*call).redirectToPage},
				"HEAD": {adminOnly, (*call).redirectToPage},
			},
		},
		{
			patterns: []string{"/_wlmsim/metrics"},
			handlers: methods{"GET": {adminOnly, (*call).showMetrics}},
		},
		{
			patterns: []string{"/_wlmsim/throttle", "/_wlmsim/refuse"},
			handlers: methods{
				"GET":    {adminOnly, (*call).getInjectedFailure},
				"PUT":    {adminOnly, (*call).putInjectedFailure},
				"DELETE": {adminOnly, (*call).endInjectedFailure},
			},
			anyContentType: true,
		},
		{
			patterns: []string{"/_wlmsim/holds"},
			handlers: methods{"GET": {adminOnly, (*call).listHolds}},
		},
		{
			patterns: []string{"/_wlmsim/holds/{step}"},
			handlers: methods{
				"GET":    {adminOnly, (*call).getHold},
				"PUT":    {adminOnly, (*call).hold},
				"DELETE": {adminOnly, (*call).release},
			},
		},
	}
}
