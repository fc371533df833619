package gossip

import (
	"bytes"
	"context"
	"io"
	"log"
	"log/slog"
)

// libraryLog returns a logger for memberlist. Its warnings and errors are normal when members come and
// go, so they are logged at level info, and everything else at level debug. If level info is disabled,
// the returned logger discards all lines without formatting them.
func libraryLog(to *slog.Logger) *log.Logger {
	if !to.Enabled(context.Background(), slog.LevelInfo) {
		return log.New(io.Discard, "", 0)
	}
	return log.New(lineWriter{to}, "", 0)
}

type lineWriter struct{ to *slog.Logger }

// Write logs one line of the form "[LEVEL] memberlist: text".
func (w lineWriter) Write(line []byte) (int, error) {
	level := slog.LevelDebug
	if bytes.HasPrefix(line, []byte("[WARN]")) || bytes.HasPrefix(line, []byte("[ERR")) {
		level = slog.LevelInfo
	}
	text := bytes.TrimSpace(line)
	if i := bytes.IndexByte(text, ']'); i >= 0 && bytes.HasPrefix(text, []byte("[")) {
		text = bytes.TrimSpace(text[i+1:])
	}
	w.to.Log(context.Background(), level, string(text))
	return len(line), nil
}
