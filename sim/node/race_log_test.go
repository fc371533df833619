package node_test

import (
	"context"
	"fmt"
	"log/slog"

	"github.com/stretchr/testify/assert"
)

// privateLog is a [slog.Handler] that fails an execution if a node logs the name of a user, at any level. It does
// not wrap one of slog's handlers, because their locks would order the goroutines and so hide data races.
type privateLog struct {
	x     *execution
	added string // added has the attributes and groups from [slog.Logger.With] and [slog.Logger.WithGroup].
}

func (privateLog) Enabled(context.Context, slog.Level) bool { return true }

func (l privateLog) WithAttrs(attrs []slog.Attr) slog.Handler {
	return privateLog{l.x, fmt.Sprint(l.added, attrs)}
}

func (l privateLog) WithGroup(name string) slog.Handler { return privateLog{l.x, l.added + name} }

func (l privateLog) Handle(_ context.Context, r slog.Record) error {
	line := r.Message + " " + l.added
	r.Attrs(func(a slog.Attr) bool {
		line += fmt.Sprint(" ", a.Key, "=", a.Value.Resolve())
		return true
	})
	l.x.journal.add(func() { assert.NotRegexp(l.x.t, "alice|bob", line, "a node has logged the name of a user") })
	return nil
}
