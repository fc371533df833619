package scenario

// Cached returns an Env that asks each node only once for the counters and permits of a group. Use it to evaluate an
// expression several times, since a request to a live node is slow, and its counters move. The result is not safe for
// concurrent use.
func (e Env) Cached() Env {
	e.Stats, e.Outcomes, e.Permits = once(e.Stats), once(e.Outcomes), once(e.Permits)
	return e
}

// once returns a function that calls read only once for each node and group.
func once[T any](read func(node, group string) (T, error)) func(node, group string) (T, error) {
	type result struct {
		value T
		err   error
	}
	results := map[[2]string]result{}
	return func(node, group string) (T, error) {
		r, known := results[[2]string{node, group}]
		if !known {
			r.value, r.err = read(node, group)
			results[[2]string{node, group}] = r
		}
		return r.value, r.err
	}
}
