package explore

// WithLargeSearch returns options under which a search counts as large after that many schedules.
func WithLargeSearch(o Options, schedules int) Options {
	o.largeAfter = &schedules
	return o
}

const DefaultDrawn = defaultDrawn
