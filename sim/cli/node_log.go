package cli

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"strings"
	"sync"
	"time"
)

// repeatWindow is how long the repeats of a warning stay out of the log of live nodes.
const repeatWindow = time.Minute

// omitRepeats returns a handler that logs the same warning at most twice per [repeatWindow]. The second time, it
// adds a note that further repeats are omitted. A node can log the same warning for every task of every search,
// which would bury the rest of the log. Warnings that differ in any attribute count as different warnings.
func omitRepeats(next slog.Handler) slog.Handler {
	return &repeatFilter{Handler: next, recent: &recentWarnings{byText: map[string]repeats{}}}
}

type repeatFilter struct {
	slog.Handler
	scope  string          // the handler's own attributes and groups, such as the node's name
	recent *recentWarnings // shared with the handlers that WithAttrs and WithGroup return
}

func (f *repeatFilter) WithAttrs(attrs []slog.Attr) slog.Handler {
	return &repeatFilter{f.Handler.WithAttrs(attrs), f.scope + fmt.Sprint(attrs), f.recent}
}

func (f *repeatFilter) WithGroup(name string) slog.Handler {
	return &repeatFilter{f.Handler.WithGroup(name), f.scope + name + ".", f.recent}
}

func (f *repeatFilter) Handle(ctx context.Context, r slog.Record) error {
	if r.Level != slog.LevelWarn {
		return f.Handler.Handle(ctx, r)
	}
	var text strings.Builder
	text.WriteString(f.scope + r.Message)
	for attr := range r.Attrs {
		text.WriteString(" " + attr.String())
	}
	switch f.recent.count(text.String(), r.Time) {
	case 1:
		return f.Handler.Handle(ctx, r)
	case 2:
		r = r.Clone()
		r.Add("note", "further repeats are omitted for a minute; --verbose logs them all")
		return f.Handler.Handle(ctx, r)
	}
	return nil
}

// recentWarnings counts how often each warning has occurred in its window, which begins at its first occurrence and
// lasts for [repeatWindow]. It is safe for concurrent use.
type recentWarnings struct {
	mu     sync.Mutex
	byText map[string]repeats
	swept  time.Time // when the expired entries were last deleted
}

type repeats struct {
	first time.Time
	count int
}

// count records a warning, and returns how often it has occurred in its window.
func (w *recentWarnings) count(text string, now time.Time) int {
	w.mu.Lock()
	defer w.mu.Unlock()
	expired := func(since time.Time) bool { return now.Sub(since) >= repeatWindow }
	if expired(w.swept) {
		maps.DeleteFunc(w.byText, func(_ string, r repeats) bool { return expired(r.first) })
		w.swept = now
	}
	r := w.byText[text]
	if expired(r.first) {
		r = repeats{first: now}
	}
	r.count++
	w.byText[text] = r
	return r.count
}
