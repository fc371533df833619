package explore

// WithLargeSearch returns options under which a search takes its shortcuts after that many schedules.
func WithLargeSearch(o Options, schedules int) Options {
	o.largeAfter = &schedules
	return o
}
