package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync/atomic"

	"github.com/spf13/cobra"

	"github.com/wlmsim/wlmsim/sim/internal/report/ciformat"
)

// errorReporter prints the error that ends a command. No command prints its own, so that every error is free of
// passwords and reaches a CI service.
type errorReporter struct {
	out *watchedOutput
	err io.Writer
	// args is the command line, which may contain passwords.
	args []string
}

// watchedOutput is a standard output that knows whether the command has written to it.
type watchedOutput struct {
	io.Writer
	used atomic.Bool
}

func (w *watchedOutput) Write(text []byte) (int, error) {
	w.used.Store(true)
	return w.Writer.Write(text)
}

// report prints the error of command c to standard error. Under --format junit or github, it also writes the error
// to standard output in that format.
func (r errorReporter) report(c *cobra.Command, err error) {
	logins := loginsIn(r.args, c)
	printable := func(text string) string { return harmless(logins.Replace(text)) }

	// Drop the suffix ": context canceled". The error of an interrupt wraps context.Canceled only to select the
	// exit code, and its own text already says what happened.
	text := strings.TrimSuffix(err.Error(), ": "+context.Canceled.Error())
	fmt.Fprintln(fitted(r.err), "wlmsim:", printable(text))

	format, _ := c.Flags().GetString("format") // A command without this flag has no report for CI.
	if f := c.Flags().Lookup("format"); f != nil && !f.Changed {
		format = os.Getenv("WLMSIM_FORMAT") // An error in the arguments comes before the variables are read.
	}
	if r.out.used.Load() {
		// The command's own report already has its verdict, or says that it was interrupted. A later error, as in
		// writing --out, can still become an annotation. Nothing may follow an XML document, though.
		inReport := errors.As(err, new(verdictError)) || errors.Is(err, context.Canceled)
		if inReport || format != "github" {
			return
		}
	}
	failure := ciformat.Failure{Command: c.CommandPath(), Message: text, Printable: printable}
	if invalid, ok := errors.AsType[invalidFilesError](err); ok {
		failure.Files = invalid.files
	}
	_ = failure.Write(r.out, format) // The error is on standard error, so nothing is lost if this write fails.
}
