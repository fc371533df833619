package campaign

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/wlmsim/wlmsim/internal/goruntime/exact"
	"github.com/wlmsim/wlmsim/sim/check"
	"github.com/wlmsim/wlmsim/sim/history"
	"github.com/wlmsim/wlmsim/sim/internal/campaign/outfile"
	"github.com/wlmsim/wlmsim/sim/result"
)

// twice does a run twice, each time in a process of its own, and compares the histories.
func (c *campaign) twice(ctx context.Context, b batch) (*result.Result, error) {
	temp, err := os.MkdirTemp("", "wlmsim-twice-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(temp)

	// Find this file's permissions now, because saving the first run removes it.
	var secondHistory outfile.Destination
	if b.Out != "" {
		secondHistory = outfile.At(filepath.Join(Folder(b.Out, b.blank(b.first)), SecondHistoryFile))
	}

	var runs [2]*result.Result
	var histories [2]string
	for i, out := range []string{cmp.Or(b.Out, filepath.Join(temp, "1")), filepath.Join(temp, "2")} {
		r, end := c.alone(ctx, b, out, "")
		if r == nil {
			r, err = c.again(ctx, b, out, end)
		}
		if r == nil || r.Incomplete {
			r = notCompared(runs[0], r)
			if r != nil {
				r.Repeat = b.twiceCommand()
			}
			if r != nil && b.Out != "" {
				err = errors.Join(err, KeepResult(Folder(b.Out, r), r))
			}
			return r, err
		}

		runs[i] = r
		histories[i] = filepath.Join(Folder(out, r), HistoryFile)
	}

	r := runs[0]
	savedVerdict := r.Verdict
	if check.Worst(r.Verdict, runs[1].Verdict) != r.Verdict {
		r = runs[1]
	}
	r.Repeat = b.twiceCommand()

	found := result.Check{Name: TwiceCheck, Verdict: check.Passed}
	switch {
	case runs[0].TraceHash == "" || runs[1].TraceHash == "":
		found.Verdict, found.Message = check.Inconclusive, "a run without a history cannot be compared"
	case runs[0].TraceHash != runs[1].TraceHash:
		found.Message = "two runs with the same seed differ\n" + difference(histories)
		for id, name := range r.Names {
			found.Message = strings.ReplaceAll(found.Message, id, name)
		}
		if exact.Enabled {
			found.Verdict = check.Failed
		}
	}
	r.Add(found)

	if b.Out != "" && runs[1].TraceHash != "" {
		open := func(path string) (io.ReadCloser, error) { return os.Open(path) }
		err = copyFile(open, histories[1], secondHistory.NoWiderThan(InputsOf(r.File, b.File)...))
	}
	// The first run has saved its own result, which must not keep a better verdict than the two runs have together.
	if b.Out != "" && r.Verdict != savedVerdict {
		err = errors.Join(err, KeepResult(Folder(b.Out, r), r))
	}
	return r, err
}

// twiceCommand returns the command that does the first run of a batch twice.
func (b batch) twiceCommand() string {
	command := b.command(b.first)
	command.Twice = true
	return command.String()
}

// notCompared returns the result of a seed whose two runs cannot be compared, because one of them was stopped.
// first is the result of the first run if that has finished. stopped is what the stopped run had found. Either can
// be nil. If both are nil, so is the result.
func notCompared(first, stopped *result.Result) *result.Result {
	if first == nil {
		return stopped
	}
	r := first
	r.Incomplete = true
	r.Add(result.Check{Name: TwiceCheck, Verdict: check.Inconclusive, Message: "the second run was stopped before its end"})
	if stopped == nil {
		return r
	}
	for _, c := range stopped.Checks {
		if c.Name == ProcessCheck || (c.Verdict == check.Failed && r.Verdict != check.Failed) {
			r.Add(c)
		}
	}
	return r
}

// difference describes the first event that differs between two files.
func difference(files [2]string) string {
	var events [2][]history.Event
	for i, name := range files {
		f, err := os.Open(name)
		if err != nil {
			return err.Error()
		}
		_, events[i], err = history.Read(f)
		f.Close()
		if err != nil {
			return fmt.Sprintf("%s: %v", name, err)
		}
	}
	d := history.FirstDifference(events[0], events[1])
	if d == nil {
		return fmt.Sprintf("the histories differ after the first %d events; later ones were not kept", len(events[0]))
	}
	return d.String()
}
