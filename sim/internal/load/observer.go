package load

import "context"

// Observer sees each search of a run of the fast model when it ends, with the names of its load
// and its group. The group is "" for the default group.
type Observer func(load, group string, r *Request)

type observerKey struct{}

// WithObserver returns a context under which the fast model reports its searches to o.
func WithObserver(ctx context.Context, o Observer) context.Context {
	return context.WithValue(ctx, observerKey{}, o)
}

// ObserverIn returns the observer of a context, or nil.
func ObserverIn(ctx context.Context) Observer {
	o, _ := ctx.Value(observerKey{}).(Observer)
	return o
}
